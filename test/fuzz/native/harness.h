/*
 * Shared by the libFuzzer harnesses. Each one includes the C file that it tests, so that it can call static functions, and
 * replaces with macros the calls that would end the process, start a thread or block.
 */
#ifndef MUSTER_HARNESS_H
#define MUSTER_HARNESS_H

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* An empty tmpfs below the working directory, visible only to this process. */
#define SCRATCH "scratch"

#define CHECK(condition) ((condition) ? (void)0 : fail_check(#condition, __FILE__, __LINE__))

/* The tested code jumps here with 1 + its exit code. */
static jmp_buf exited;
static int first_free_fd;

/* The harness defines this too: it runs before any report. */
static void prepare_report(void);

static void fail_check(const char *condition, const char *file, int line)
{
	int error = errno;
	prepare_report();
	fprintf(stderr, "%s:%d: check failed: %s (last error: %s)\n", file, line, condition, strerror(error));
	abort();
}

void __asan_on_error(void)
{
	prepare_report();
}

void __ubsan_on_report(void)
{
	prepare_report();
}

/* Moves the process into mount and network namespaces of its own. */
static inline void isolate(void)
{
	CHECK(unshare(CLONE_NEWNS | CLONE_NEWNET) == 0);
	CHECK(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0);
	CHECK(mkdir(SCRATCH, 0700) == 0 || errno == EEXIST);
	CHECK(mount("none", SCRATCH, "tmpfs", MS_NODEV | MS_NOSUID | MS_NOEXEC, "size=64m,nr_inodes=20000") == 0);
	signal(SIGPIPE, SIG_IGN);
}

/* The helpers leave descriptors to their exit. close_new_fds() closes all that were opened after mark_fds(). */
static inline void mark_fds(void)
{
	first_free_fd = dup(STDERR_FILENO);
	close(first_free_fd);
}

static inline void close_new_fds(void)
{
	closefrom(first_free_fd);
}

/* Replaces a descriptor with a file in memory that has these bytes. */
static inline void fill_fd(int fd, const void *bytes, size_t length)
{
	int file = memfd_create("input", 0);
	CHECK(file >= 0 && pwrite(file, bytes, length, 0) == (ssize_t)length && dup2(file, fd) == fd);
	if (file != fd)
		close(file);
}

#endif
