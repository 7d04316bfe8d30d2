/* Opens the host's paths without following a link that an instance may have made: see host-path.c. */
#ifndef HOST_PATH_H
#define HOST_PATH_H

#include <limits.h>
#include <stdbool.h>

/* Names the directory of the ledger. Without one, only the rules that need no record apply. */
void use_ledger(const char *directory);

/*
 * Returns an O_PATH descriptor, or -1 with errno set: ELOOP for a link that is not followed. `resolved` gets the path without
 * links, also after ENOENT.
 */
int open_host_path(const char *path, char resolved[PATH_MAX]);

/* Exits with the reason why `open_host_path` has just failed. */
_Noreturn void refuse_host_path(const char *path);

enum mount_access { READ_ONLY, AS_STRANGER, AS_ROOT };

/*
 * Opens `path` below the granted directory `base`, for a mount in an instance. No link below `base` is followed. Returns -1 if
 * it is missing and optional, and exits after any other failure.
 */
int open_for_mount(const char *base, const char *path, enum mount_access access, bool is_optional);

/* Records that instances may write to the directory. It need not exist. */
void record_grant(const char *path);

/* Keeps instances from replacing a part of the pool's path. Exits if one has, or if a new pool is within the reach of one. */
void guard_pool(const char *name, const char *path, bool is_new);

#endif
