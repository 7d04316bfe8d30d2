/*
 * A TPM for a container, for as long as the container runs:
 *
 *   muster-plug tpm   PID VOLUME STATE LOCK TARGET MANAGER   STATE is a file in the directory VOLUME
 *   muster-plug untpm PID LOCK TARGET MANAGER
 *
 * The kernel creates a device whose commands go to swtpm. A supervisor process holds LOCK as a proxy does, and exits
 * when swtpm or the container does.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <grp.h>
#include <linux/vtpm_proxy.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "container.h"

#define START_MS 20000
#define LOOK_MS 10

static const char emulator[] = "/usr/bin/swtpm";

static void refuse(const char *why)
{
	fprintf(stderr, "making a TPM: %s\n", why);
	exit(EXIT_FAILURE);
}

/* The state file gets the owner of rootfs, so that it is copied with it. The volume's directory keeps other users out. */
static int open_state(const char *volume, const char *name)
{
	struct stat rootfs;
	int folder = must(open(volume, O_PATH | O_CLOEXEC), "opening", volume);
	int state = must(openat(folder, name, O_RDWR | O_CREAT | O_NOFOLLOW, 0666), "opening", name);
	must(fstatat(folder, "rootfs", &rootfs, AT_SYMLINK_NOFOLLOW), "looking at", volume);
	must(fchown(state, rootfs.st_uid, rootfs.st_gid), "preparing", name);
	close(folder);
	return state;
}

static void emulate(uid_t user, int device, int state)
{
	char number[16], place[64];
	snprintf(number, sizeof number, "%d", device);
	snprintf(place, sizeof place, "backend-uri=file:///proc/self/fd/%d", state);
	if (unshare(CLONE_NEWNET) == 0 && setgroups(0, NULL) == 0 && setgid(user) == 0 && setuid(user) == 0 &&
	    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) == 0)
		execl(emulator, "swtpm", "chardev", "--tpm2", "--fd", number, "--tpmstate", place, "--flags", "not-need-init",
		      "--locality", "allow-set-locality", NULL);
	_exit(EXIT_FAILURE);
}

static void supervise(struct container container, const char *pid, const char *lock, int device, int state)
{
	struct pollfd ends[2] = { { .events = POLLIN }, { .events = POLLIN } };
	int held = take_lock(lock), nothing = must(open("/dev/null", O_RDWR | O_CLOEXEC), "opening", "/dev/null");
	ends[0].fd = must(syscall(SYS_pidfd_open, atoi(pid), 0), "looking at container", pid);
	must(ftruncate(held, 0), "writing", lock);
	must(dprintf(held, "%d\n", getpid()), "writing", lock);
	move_beside(pid);
	setsid();
	for (int standard = 0; standard < 3; standard++)
		dup2(nothing, standard);
	pid_t child = must(fork(), "starting", emulator);
	if (child == 0)
		emulate(container.root, device, state);
	ends[1].fd = must(syscall(SYS_pidfd_open, child, 0), "looking at", emulator);
	poll(ends, 2, -1);
	_exit(EXIT_SUCCESS);
}

/* Runs in a child process, because a process cannot leave the container again. */
static void do_inside(void (*work)(struct container, char **), struct container container, char **args)
{
	int status;
	pid_t child = must(fork(), "entering", "the container");
	if (child == 0) {
		work(container, args);
		_exit(EXIT_SUCCESS);
	}
	if (waitpid(child, &status, 0) < 0 || status != 0)
		exit(EXIT_FAILURE);
}

/* The kernel creates the device once swtpm has answered its first commands. */
static void give_node(struct container container, pid_t supervisor, const char *class, unsigned number, char *target)
{
	char path[64], major[16], minor[16];
	FILE *numbers;
	snprintf(path, sizeof path, "/sys/class/%s/%s%u/dev", class, class, number);
	for (int waited_ms = 0; (numbers = fopen(path, "re")) == NULL; waited_ms += LOOK_MS) {
		if (waitpid(supervisor, NULL, WNOHANG) != 0)
			refuse("swtpm ended at once: its state may be damaged, the disk full, or the member too busy");
		if (waited_ms > START_MS) {
			kill(supervisor, SIGKILL);
			refuse("swtpm does not answer");
		}
		usleep(LOOK_MS * 1000);
	}
	if (fscanf(numbers, "%15[0-9]:%15[0-9]", major, minor) != 2)
		fail("reading", path);
	fclose(numbers);
	do_inside(plug_node, container, (char *[]){ "c", major, minor, "660", "0", "0", target });
}

void unplug_tpm(struct container container, char **args)
{
	do_inside(unplug, container, args + 1);
	do_inside(unplug, container, args + 2);
	end_proxy(args[0]);
}

void plug_tpm(struct container container, const char *pid, char **args)
{
	struct vtpm_proxy_new_dev device = { .flags = VTPM_PROXY_FLAG_TPM2 };
	int maker = open("/dev/vtpmx", O_RDWR | O_CLOEXEC);
	if (container.users < 0)
		refuse("a privileged container cannot have one");
	if (maker < 0)
		refuse("this member has no /dev/vtpmx, and cannot load the kernel module tpm_vtpm_proxy");
	if (access(emulator, X_OK) < 0)
		refuse("this member has no swtpm; install the package of that name");
	umask(0);
	unplug_tpm(container, args + 2);
	int state = open_state(args[0], args[1]);
	must(ioctl(maker, VTPM_PROXY_IOC_NEW_DEV, &device), "making", "a TPM");
	pid_t supervisor = must(fork(), "starting", emulator);
	if (supervisor == 0)
		supervise(container, pid, args[2], device.fd, state);
	close(device.fd);
	close(state);
	give_node(container, supervisor, "tpm", device.tpm_num, args[3]);
	give_node(container, supervisor, "tpmrm", device.tpm_num, args[4]);
}
