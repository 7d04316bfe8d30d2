/* A container as seen from the host, and how to become part of it. */
#ifndef CONTAINER_H
#define CONTAINER_H

#include <sys/types.h>

struct container {
	/* -1 where it has the host's own users. */
	int users;
	int mounts;
	/* Whom root inside is on the host. */
	uid_t root;
	/* Of its first process. */
	const char *pid;
};

void fail(const char *doing, const char *what);
int must(int result, const char *doing, const char *what);

struct container find_container(const char *pid);
int open_namespace(const char *pid, const char *name);
void become_its_root(struct container container);
void enter(struct container container);

/*
 * cgroup.c: moves this process into a cgroup beside that of the container's own processes. So it goes neither with the service
 * that has started it, nor is it in the way of liblxc, which makes that of its monitor anew at each boot.
 */
void move_beside(const char *pid);

/* intercept.c */
void intercept(struct container container, char **args);

/* nic.c */
void plug_nic(const char *pid, char **args);

/* proxy.c */
void run_proxy(struct container container, const char *pid, char **args);
void end_proxy(const char *lock);
void remove_proxy_socket(char *listen);
/* Kills whoever holds it. */
int take_lock(const char *path);

/* muster-plug.c; both leave this process inside the container. */
void plug_node(struct container container, char **args);
void unplug(struct container container, char **args);

/* tpm.c */
void plug_tpm(struct container container, const char *pid, char **args);
void unplug_tpm(struct container container, char **args);

#endif
