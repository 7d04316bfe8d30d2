/* Preloaded as a mutation: dqlite appends to its log with io_submit, and here those writes only reach the page cache. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ARGUMENT_COUNT 6

/* fcntl cannot clear O_DSYNC, so the file is opened again without it and without O_DIRECT. */
static void make_buffered(struct iocb *request)
{
	char path[32];
	int plain;

	snprintf(path, sizeof path, "/proc/self/fd/%u", request->aio_fildes);
	plain = open(path, O_WRONLY | O_CLOEXEC);
	dup3(plain, (int)request->aio_fildes, O_CLOEXEC);
	close(plain);
	request->aio_rw_flags = 0;
}

long syscall(long number, ...)
{
	static long (*next)(long, ...);
	long given[ARGUMENT_COUNT];
	va_list list;

	va_start(list, number);
	for (int index = 0; index < ARGUMENT_COUNT; index++)
		given[index] = va_arg(list, long);
	va_end(list);
	for (long index = 0; number == SYS_io_submit && index < given[1]; index++)
		make_buffered(((struct iocb **)given[2])[index]);
	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "syscall");
	return next(number, given[0], given[1], given[2], given[3], given[4], given[5]);
}
