/*
 * muster-lxc: the calls of liblxc that the container driver makes.
 *
 *   muster-lxc state DIRECTORY NAME        prints the state as liblxc names it, and the id of the first process or -1
 *   muster-lxc start DIRECTORY NAME LOG    waits until the first process runs, then prints the same
 *   muster-lxc watch DIRECTORY NAME LOG    as start, and its monitor writes DIRECTORY/NAME/exit-code at the end
 *   muster-lxc halt  DIRECTORY NAME        asks it to shut down, and does not wait
 *   muster-lxc kill  DIRECTORY NAME
 *   muster-lxc allow DIRECTORY NAME RULE   lets it use a device until its next boot
 *   muster-lxc check DIRECTORY NAME        reads lines of KEY = VALUE, and prints the key of the first that liblxc refuses
 *
 * Each call gets its own process, because liblxc forks, and waits without a deadline for a container whose disk hangs. The
 * process that `start` forks stays as the container's monitor, and is as small as this program.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <lxc/lxccontainer.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static bool print_state(struct lxc_container *container)
{
	const char *state = container->state(container);
	return state != NULL && printf("%s %d\n", state, container->init_pid(container)) > 0;
}

/* liblxc reports a signal in the form of a stopped process. The kernel reports a poweroff as SIGINT. */
static int to_exit_code(int status)
{
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	int number = WIFSIGNALED(status) ? WTERMSIG(status) : WSTOPSIG(status);
	return number == SIGINT ? 0 : 128 + number;
}

static bool monitor(struct lxc_container *container)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (null < 0 || setsid() < 0 || chdir("/") < 0 || dup2(null, 0) < 0 || dup2(null, 1) < 0 || dup2(null, 2) < 0)
		return false;
	close(null);
	container->want_daemonize(container, false);
	if (!container->start(container, 0, NULL))
		return false;
	char path[PATH_MAX];
	snprintf(path, sizeof path, "%s/%s/exit-code", container->config_path, container->name);
	/* On a full disk the code stays unknown. */
	int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (file >= 0)
		dprintf(file, "%d\n", to_exit_code(container->error_num));
	return true;
}

/* liblxc's own daemon discards the exit code. The caller has the deadline for this wait. */
static bool start_watched(struct lxc_container *container)
{
	pid_t child = fork();
	if (child == 0)
		_exit(monitor(container) ? EXIT_SUCCESS : EXIT_FAILURE);
	for (int status; child > 0; usleep(10000)) {
		if (waitpid(child, &status, WNOHANG) == child)
			return status == 0;
		const char *state = container->state(container);
		if (state != NULL && strcmp(state, "RUNNING") == 0)
			return true;
	}
	return false;
}

/*
 * Values of Secrets stay out of the configuration file, which is on a disk and cannot have a line break. Each variable ends with
 * a NUL. The monitor keeps them for a reboot.
 */
static bool add_variables(struct lxc_container *container)
{
	char path[PATH_MAX], *variable = NULL;
	size_t size = 0;
	bool is_added = true;
	snprintf(path, sizeof path, "%s/%s/inputs/environment", container->config_path, container->name);
	FILE *file = fopen(path, "re");
	if (file == NULL)
		return errno == ENOENT;
	while (is_added && getdelim(&variable, &size, '\0', file) > 0)
		is_added = container->set_config_item(container, "lxc.environment", variable);
	free(variable);
	fclose(file);
	return is_added;
}

static bool start(struct lxc_container *container, const char *file, bool is_watched)
{
	/* Errors only: warnings repeat at each boot, and a container may reboot indefinitely. */
	struct lxc_log log = {
		.name = container->name,
		.lxcpath = container->config_path,
		.file = file,
		.level = "ERROR",
		.prefix = "muster-lxc",
	};
	if (lxc_log_init(&log) != 0 || !container->is_defined(container) || !add_variables(container))
		return false;
	/*
	 * Where liblxc finds newuidmap, it runs that and newgidmap, each through a shell, several times in a start. Otherwise it
	 * writes the maps itself, as root may. It still has to find apparmor_parser.
	 */
	setenv("PATH", "/usr/sbin:/sbin", 1);
	container->want_daemonize(container, true);
	container->want_close_all_fds(container, true);
	if (container->is_running(container))
		return print_state(container);
	return (is_watched ? start_watched(container) : container->start(container, 0, NULL)) && print_state(container);
}

static char *trim(char *text)
{
	text += strspn(text, " \t");
	size_t length = strlen(text);
	while (length > 0 && strchr(" \t\n", text[length - 1]) != NULL)
		text[--length] = '\0';
	/* As liblxc does when it reads a file. */
	if (length < 2 || strchr("'\"", text[0]) == NULL || text[length - 1] != text[0])
		return text;
	text[length - 1] = '\0';
	return text + 1;
}

/* Changes only the configuration in this process. */
static bool check(struct lxc_container *container)
{
	char *line = NULL;
	size_t size = 0;
	container->clear_config(container);
	while (getline(&line, &size, stdin) > 0) {
		char *value = line, *key = trim(strsep(&value, "="));
		if (value == NULL || !container->set_config_item(container, key, trim(value))) {
			puts(key);
			break;
		}
	}
	free(line);
	return true;
}

static bool run(struct lxc_container *container, const char *verb, const char *argument)
{
	if (strcmp(verb, "state") == 0)
		return print_state(container);
	if (strcmp(verb, "start") == 0 && argument != NULL)
		return start(container, argument, false);
	if (strcmp(verb, "watch") == 0 && argument != NULL)
		return start(container, argument, true);
	if (strcmp(verb, "check") == 0)
		return check(container);
	if (strcmp(verb, "halt") == 0)
		return container->shutdown(container, 0) || !container->is_running(container);
	if (strcmp(verb, "kill") == 0)
		return container->stop(container) || !container->is_running(container);
	if (strcmp(verb, "allow") == 0 && argument != NULL)
		return container->set_cgroup_item(container, "devices.allow", argument);
	return false;
}

int main(int argc, char **argv)
{
	if (argc != 4 && argc != 5) {
		fputs("usage: muster-lxc state|start|watch|halt|kill|allow|check DIRECTORY NAME [ARGUMENT]\n", stderr);
		return 2;
	}
	struct lxc_container *container = lxc_container_new(argv[3], argv[2]);
	if (container == NULL) {
		fprintf(stderr, "liblxc cannot read %s/%s/config\n", argv[2], argv[3]);
		return EXIT_FAILURE;
	}
	if (run(container, argv[1], argv[4]))
		return EXIT_SUCCESS;
	fprintf(stderr, "liblxc refused \"%s\" for container %s\n", argv[1], argv[3]);
	return EXIT_FAILURE;
}
