/*
 * muster-sftp: muster-session as a library that is preloaded into the host's OpenSSH sftp-server.
 *
 * A container may have no sftp-server, and the host's cannot be executed inside it, where its libraries are missing. So the
 * server is loaded on the host, muster-session runs in place of its `main`, and calls that `main` after it has entered the
 * container as it does for every other file operation. The server reads no request before then.
 */
#include "../muster-session/session.h"
#include "../muster-session/files.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

typedef int main_function(int, char **, char **);
typedef int start_function(main_function *, int, char **, void (*)(void), void (*)(void), void (*)(void), void *);

int main(int count, char **words);

static main_function *server_main;
static bool is_inside, awaits_null;

static int run_session(int count, char **words, char **environment)
{
	(void)environment;
	/* liblxc may start programs. */
	unsetenv("LD_PRELOAD");
	return main(count, words);
}

static int run_server(char **words)
{
	is_inside = awaits_null = true;
	/* muster-session has used getopt. */
	optind = 0;
	return server_main(words[3] == NULL ? 3 : 4, words, environ);
}

EXPORTED start_function __libc_start_main;
int __libc_start_main(main_function *original, int count, char **words, void (*init)(void), void (*fini)(void),
		      void (*loader_fini)(void), void *stack_end)
{
	start_function *next;
	*(void **)&next = dlsym(RTLD_NEXT, "__libc_start_main");
	server_main = original;
	loaded_sftp_server = run_server;
	return next(run_session, count, words, init, fini, loader_fini, stack_end);
}

static bool is_special(const struct stat *found)
{
	return !S_ISREG(found->st_mode) && !S_ISDIR(found->st_mode);
}

/* Opening a device can have side effects, so the type is checked before, and again in case the file was replaced. */
static int open_plain(const char *path, int flags, mode_t mode)
{
	struct stat found;
	if (stat(path, &found) < 0 || !is_special(&found)) {
		int fd = openat(AT_FDCWD, path, flags | O_NONBLOCK | O_NOCTTY, mode);
		if (fd < 0 || (fstat(fd, &found) == 0 && !is_special(&found)))
			return fd;
		close(fd);
	}
	errno = EACCES;
	return -1;
}

/* The server begins by opening /dev/null as a spare descriptor, and a stopped container has no /dev/null. */
EXPORTED int open_file(const char *path, int flags, ...) __asm__("open");
int open_file(const char *path, int flags, ...)
{
	mode_t mode = 0;
	if (awaits_null && strcmp(path, "/dev/null") == 0) {
		awaits_null = false;
		return dup(2);
	}
	if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE) {
		va_list rest;
		va_start(rest, flags);
		mode = va_arg(rest, mode_t);
		va_end(rest);
	}
	return is_inside ? open_plain(path, flags, mode) : openat(AT_FDCWD, path, flags, mode);
}

/* libc would load the NSS modules that the container names. The server needs only its own account, and shows other IDs as numbers. */
EXPORTED struct passwd *getpwuid(uid_t user)
{
	static struct passwd root = {.pw_name = "root", .pw_passwd = "", .pw_gecos = "", .pw_dir = "/", .pw_shell = ""};
	return user == 0 ? &root : NULL;
}

EXPORTED struct passwd *getpwnam(const char *name)
{
	return strcmp(name, "root") == 0 ? getpwuid(0) : NULL;
}

EXPORTED struct group *getgrgid(gid_t group)
{
	(void)group;
	return NULL;
}
