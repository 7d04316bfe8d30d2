/* Helpers for walking a tree that a container's root controls, as the host's root. */
#define _GNU_SOURCE
#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "disk.h"

/* Follows no link, and enters no mount. */
int open_in(int folder, const char *name, int flags)
{
	struct open_how how = { .flags = flags | O_NONBLOCK | O_NOATIME, .resolve = RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV };
	return syscall(SYS_openat2, folder, name, &how, sizeof how);
}

int is_folder_below(const struct dirent *entry)
{
	return entry->d_type == DT_DIR && strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}
