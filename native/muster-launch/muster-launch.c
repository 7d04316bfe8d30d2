/*
 * muster-launch: the first process of an application container. It does the setup of an init, and then execs the
 * application, which therefore has PID 1. It is linked statically: the image may have no library at all.
 *
 * /dev/.muster/orders/launch has words that each end with a NUL. The first letter of each gives its meaning:
 *
 *   u, g   user and group, by name or number      d   the working directory
 *   e      NAME=VALUE                             a   the next word of the command
 *   n      a NIC                                  v   where a volume is mounted
 *   h      the host name                          c   the number of a capability to drop
 *   r      the root disk is read-only             p   no new privileges
 *   G      an additional group
 *
 * All of this happens inside the container, with no more privileges than its root has. Errors go to its log.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#define OURS "/dev/.muster"
#define MOST_GROUPS 64

struct account {
	uid_t user;
	gid_t group, groups[MOST_GROUPS];
	int group_count;
	const char *name, *home;
};

static char *orders;
static size_t orders_bytes;

static _Noreturn void fail(const char *doing, const char *what, const char *why)
{
	fprintf(stderr, "muster: %s %s: %s\n", doing, what, why == NULL ? strerror(errno) : why);
	exit(EXIT_FAILURE);
}

static void read_orders(void)
{
	struct stat found;
	FILE *file = fopen(OURS "/orders/launch", "re");
	if (file == NULL || fstat(fileno(file), &found) < 0 || (orders = calloc(found.st_size + 1, 1)) == NULL)
		fail("reading", "what to start", NULL);
	orders_bytes = fread(orders, 1, found.st_size, file);
	fclose(file);
}

/* Returns the NULL-terminated list of the words of one kind, with `room` free slots before them. */
static char **list_orders(char kind, size_t room)
{
	char **words = calloc(room + orders_bytes / 2 + 1, sizeof *words);
	if (words == NULL)
		fail("reading", "what to start", NULL);
	for (char *word = orders; word < orders + orders_bytes; word += strlen(word) + 1)
		if (*word == kind)
			words[room++] = word + 1;
	return words;
}

static bool read_number(const char *text, unsigned *number)
{
	*number = strtoul(text, NULL, 10);
	return *text != '\0' && text[strspn(text, "0123456789")] == '\0' && strlen(text) < 10;
}

/* Reads /etc/passwd directly, because getpwnam would load the NSS modules that the image names. */
static struct account find_user(const char *wanted)
{
	struct account account = { .home = "/" };
	bool is_number = read_number(wanted, &account.user);
	FILE *file = fopen("/etc/passwd", "re");
	for (struct passwd *entry; file != NULL && account.name == NULL && (entry = fgetpwent(file)) != NULL;)
		if (is_number ? entry->pw_uid == account.user : strcmp(entry->pw_name, wanted) == 0)
			account = (struct account){ entry->pw_uid, entry->pw_gid, { 0 }, 0, entry->pw_name, entry->pw_dir };
	if (!is_number && account.name == NULL)
		fail("looking for user", wanted, "/etc/passwd has none of that name");
	return account;
}

/* If a group is given, the user gets none of its supplementary groups from /etc/group. */
static void find_groups(struct account *account, const char *wanted)
{
	if (wanted != NULL && read_number(wanted, &account->group))
		return;
	FILE *file = fopen("/etc/group", "re");
	for (struct group *entry; file != NULL && (entry = fgetgrent(file)) != NULL;) {
		if (wanted != NULL && strcmp(entry->gr_name, wanted) == 0) {
			account->group = entry->gr_gid;
			return;
		}
		for (char **member = entry->gr_mem; wanted == NULL && account->name != NULL && *member != NULL; member++)
			if (strcmp(*member, account->name) == 0 && account->group_count < MOST_GROUPS)
				account->groups[account->group_count++] = entry->gr_gid;
	}
	if (wanted != NULL)
		fail("looking for group", wanted, "/etc/group has none of that name");
}

static void add_groups(struct account *account)
{
	for (char **wanted = list_orders('G', 0); *wanted != NULL; wanted++) {
		struct account found = { 0 };
		find_groups(&found, *wanted);
		if (account->group_count == MOST_GROUPS)
			fail("adding group", *wanted, "the user has too many groups");
		account->groups[account->group_count++] = found.group;
	}
}

/* The console's output is a log, so turn off the translation of line endings. */
static void calm_console(void)
{
	struct termios settings;
	if (tcgetattr(STDOUT_FILENO, &settings) < 0)
		return;
	settings.c_oflag &= ~OPOST;
	tcsetattr(STDOUT_FILENO, TCSANOW, &settings);
}

/* A failure is not fatal: the application runs without a network, and reports that itself if it needs one. */
static void set_up_network(void)
{
	char **words = list_orders('n', 4);
	memcpy(words, (char *[]){ "busybox", "sh", OURS "/orders/network", "start" }, 4 * sizeof *words);
	pid_t child = fork();
	if (child == 0) {
		execve(OURS "/busybox", words, (char *[]){ NULL });
		fail("setting up the network with", "the member's busybox, which has to be that of busybox-static", NULL);
	}
	waitpid(child, NULL, 0);
}

/* Gives an empty volume to the application's user. A new volume belongs to root, so no other user could write to it. */
static void hand_over_if_new(const char *volume, const struct account *account)
{
	struct stat found;
	DIR *folder = opendir(volume);
	if (folder == NULL)
		return;
	bool is_new = fstat(dirfd(folder), &found) == 0 && found.st_uid == 0;
	for (struct dirent *entry; is_new && (entry = readdir(folder)) != NULL;)
		is_new = !strcmp(entry->d_name, ".") || !strcmp(entry->d_name, "..") || !strcmp(entry->d_name, "lost+found");
	if (is_new && fchown(dirfd(folder), account->user, account->group) < 0)
		fprintf(stderr, "muster: giving %s to the user: %m\n", volume);
	closedir(folder);
}

static void enter_folder(char *path)
{
	for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdir(path, 0755);
		*slash = '/';
	}
	mkdir(path, 0755);
	if (chdir(path) < 0)
		fail("entering", path, NULL);
}

/* The kernel refuses a remount that would clear a flag which the host has set. These ST_ flags equal their MS_ flags. */
static void make_root_read_only(void)
{
	struct statvfs root;
	unsigned long kept = ST_NOSUID | ST_NODEV | ST_NOEXEC;
	if (statvfs("/", &root) < 0 || mount(NULL, "/", NULL, MS_REMOUNT | MS_BIND | MS_RDONLY | (root.f_flag & kept), NULL) < 0)
		fail("making", "the root disk read-only", NULL);
}

/* The bounding set takes effect at the exec, so the user can still be changed after this. */
static void restrict_application(void)
{
	if (*list_orders('r', 0) != NULL)
		make_root_read_only();
	/* EINVAL: this kernel is older than the capability. */
	for (char **number = list_orders('c', 0); *number != NULL; number++)
		if (prctl(PR_CAPBSET_DROP, strtoul(*number, NULL, 10), 0, 0, 0) < 0 && errno != EINVAL)
			fail("dropping capability", *number, NULL);
	if (*list_orders('p', 0) != NULL && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		fail("setting", "no_new_privs", NULL);
}

int main(void)
{
	umask(022);
	calm_console();
	read_orders();
	char **command = list_orders('a', 0), *user = *list_orders('u', 0);
	struct account account = find_user(user);
	find_groups(&account, *list_orders('g', 0));
	add_groups(&account);
	/* Skipped if /dev/shm exists, because a device is already there. */
	if (mkdir("/dev/shm", 0755) == 0)
		mount("shm", "/dev/shm", "tmpfs", MS_NOSUID | MS_NODEV, "mode=1777,size=64m");
	char *hostname = *list_orders('h', 0);
	if (hostname != NULL && sethostname(hostname, strlen(hostname)) < 0)
		fail("setting the host name", hostname, NULL);
	set_up_network();
	for (char **volume = list_orders('v', 0); account.user != 0 && *volume != NULL; volume++)
		hand_over_if_new(*volume, &account);
	enter_folder(*list_orders('d', 0));
	/* Images link their log files to /dev/stdout, which the application's user must be able to reopen. */
	if (fchown(STDOUT_FILENO, account.user, -1) < 0)
		fprintf(stderr, "muster: giving the console to user %s: %m\n", user);
	restrict_application();
	if (setgroups(account.group_count, account.groups) < 0 || setgid(account.group) < 0 || setuid(account.user) < 0)
		fail("becoming user", user, errno == EINVAL ? "a container has the ids up to 65535" : NULL);
	clearenv();
	for (char **variable = list_orders('e', 0); *variable != NULL; variable++)
		putenv(*variable);
	setenv("HOME", account.home, 0);
	execvp(command[0], command);
	fail("starting", command[0], NULL);
}
