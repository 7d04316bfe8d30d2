/* Shared declarations of muster-vm, which `main.c` describes. */
#ifndef MUSTER_VM_H
#define MUSTER_VM_H

#define _GNU_SOURCE
#include <stdbool.h>
#include <sys/types.h>

#define LIST_MAX 32
#define FIRST_DESCRIPTOR 100
#define TAPS_MAX 8
#define QUEUES_MAX 4
/* For each queue, one of the tap and one of vhost-net. */
#define TAP_DESCRIPTORS_MAX (2 * QUEUES_MAX)
/* In the jail, a second mount of /disk. Ubuntu's AppArmor profile lets swtpm write here, and not in /disk. */
#define TPM_STATE "/var/lib/swtpm"

struct list {
	unsigned count;
	/* NULL-terminated. */
	char *items[LIST_MAX + 1];
};

struct options {
	uid_t user;
	const char *disk, *home, *peer, *name, *flags, *below, *file, *rules, *etc, *program;
	pid_t qemu;
	unsigned queues;
	bool has_kvm, has_vhost, has_tpm, has_network, has_proc;
	struct list shown, cgroups, sockets, taps, pci_devices, fuse, relays;
};

/* Exits with an error message if the result is negative. */
int must(int result, const char *doing, const char *what);
bool has_flag(const struct options *options, char letter);

/* jail.c */
void enter_jail(const struct options *options);
void move_tpm_state(const struct options *options);
void become_user(uid_t user);
_Noreturn void run_as(uid_t user, char **words);
_Noreturn void run_connected_as(uid_t user, char **words);

/* relays.c */
void open_relays(const struct options *options);

/* descriptors.c */
int listen_at(const char *name);
int connect_to(const char *name);
unsigned open_tap(const struct options *options, const char *name, int *descriptors);
void hand_over_tap(const struct options *options, const char *name);
void hand_over(int descriptor, const char *name);
int open_device(const struct options *options);
void lend(int descriptor, const char *set, const char *command);

/* taps.c */
void protect_taps(void);

/* supervise.c */
void start_machine(const struct options *options, char **words);
int open_own(const char *name, int flags);
int end_holders(const char *name);
void join_cgroup(const char *folder);
int make_pair(int *other);

/* helper.c */
#define HELPERS_LOCK "helpers.lock"
void start_helper(const struct options *options, char **words);
void end_helper(const char *name);

/* folder.c */
pid_t serve_folder(const struct options *options, char **words, int complaints);
int open_fuse_server(const struct options *options);

#endif
