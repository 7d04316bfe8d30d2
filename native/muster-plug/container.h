/* A container as seen from the host, and the functions to enter it. */
#ifndef CONTAINER_H
#define CONTAINER_H

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/types.h>

struct container {
	/* The user namespace, or -1 if it shares the host's. */
	int users;
	int mounts;
	/* The host UID of the container's root. */
	uid_t root;
	/* The PID of its init process. */
	const char *pid;
};

void fail(const char *doing, const char *what);
int must(int result, const char *doing, const char *what);

struct container find_container(const char *pid);
int open_namespace(const char *pid, const char *name);
void become_its_root(struct container container);
void enter(struct container container);

/*
 * cgroup.c: moves this process into a sibling of the cgroup of the container's processes. There it is not killed with the
 * service that started it, and does not obstruct liblxc, which recreates its monitor's cgroup at each boot.
 */
void move_beside(const char *pid);

/* intercept.c */
void intercept(struct container container, char **args);

/* nested.c: the paths are the mount points of the other devices, outermost first. */
void keep_nested(char **paths, int count);
/* Unmounts those at and below `target`, and holds their clones. */
void lift_nested(const char *target);
/* Returns the first path at which no mount point can be created, with errno set, or NULL. */
const char *make_nested_targets(void);
void restore_nested(void);
/* Prints those below `target` that are not mounted, one on each line. */
void print_lost_nested(const char *target);
bool is_mount_point(const char *path);

/* nic.c */
void plug_nic(const char *pid, char **args);

/* proxy.c */
void run_proxy(struct container container, const char *pid, char **args);
void end_proxy(const char *lock);
void remove_proxy_socket(char *listen, bool is_on_host);
/* Kills the current holder of the lock. */
int take_lock(const char *path);

/* muster-plug.c: creates a mount point, unless it exists. Returns -1 with errno set on failure. */
int make_target(const char *target, bool is_directory);

/* muster-plug.c; both leave this process inside the container. */
void plug_node(struct container container, char **args);
void unplug(struct container container, char **args);

/* stand-in.c: as connect(), to a port of the current network namespace's own address, from an address that is not its own. */
int connect_as_stand_in(int client, in_port_t port);

/* tpm.c */
void plug_tpm(struct container container, const char *pid, char **args);
void unplug_tpm(struct container container, char **args);

#endif
