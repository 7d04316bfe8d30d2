#ifndef PROGRESS_H
#define PROGRESS_H

#include <stdbool.h>
#include <sys/types.h>

/* The counters of a command's processes, including those that have exited. */
struct progress {
	long long bytes, kernel_ticks;
};

/* Whether the session has done work since `last`, which is updated. */
bool has_progressed(pid_t session, struct progress *last);

#endif
