/* Tells a slow command from a hung one. Time in user space does not count, because an endless loop has that too. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "progress.h"

/* More than the keepalives of a client that waits for its server. */
#define LEAST_BYTES (1 << 20)

static FILE *open_of(int pid, const char *name)
{
	char path[64];
	snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
	return fopen(path, "re");
}

static void add_process(int pid, pid_t session, struct progress *sum)
{
	char line[1024], name[32];
	long long own, children, count;
	int found;
	FILE *file = open_of(pid, "stat");
	if (file == NULL)
		return;
	const char *fields = fgets(line, sizeof line, file) == NULL ? NULL : strrchr(line, ')');
	fclose(file);
	/* The session, stime and cstime of proc_pid_stat(5). */
	if (fields == NULL ||
	    sscanf(fields, ") %*s %*s %*s %d %*s %*s %*s %*s %*s %*s %*s %*s %lld %*s %lld", &found, &own, &children) != 3 ||
	    found != session)
		return;
	sum->kernel_ticks += own + children;
	if ((file = open_of(pid, "io")) == NULL)
		return;
	while (fscanf(file, "%31s %lld", name, &count) == 2)
		if (strncmp(name, "sysc", 4) != 0)
			sum->bytes += count;
	fclose(file);
}

bool has_progressed(pid_t session, struct progress *last)
{
	struct progress now = { 0 };
	DIR *all = opendir("/proc");
	if (all == NULL)
		return false;
	for (struct dirent *entry; (entry = readdir(all)) != NULL;)
		add_process(atoi(entry->d_name), session, &now);
	closedir(all);
	bool is_busy = llabs(now.bytes - last->bytes) >= LEAST_BYTES ||
		       llabs(now.kernel_ticks - last->kernel_ticks) >= 3 * sysconf(_SC_CLK_TCK);
	*last = now;
	return is_busy;
}
