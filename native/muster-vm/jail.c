/*
 * A root file system with the host's programs and libraries, read-only; a few harmless devices; each shown file or directory
 * under its own name, read-only; and one writable directory, /disk. It has no network, no /proc, and no way to gain
 * privileges. Options add a directory as /etc, a program from elsewhere as /program, the host's network, and a /proc
 * with only the user's own processes, through which a program can open an inherited file that has no name.
 */
#include "vm.h"

#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void bind_at(const char *source, const char *name, unsigned long flags)
{
	must(mount(source, name, NULL, MS_BIND, NULL), "opening", source);
	must(mount(NULL, name, NULL, MS_REMOUNT | MS_BIND | MS_NOSUID | MS_NODEV | flags, NULL), "protecting", source);
}

static void copy_node(const char *path)
{
	struct stat node;

	must(stat(path, &node), "looking at", path);
	must(mknod(path + 1, S_IFCHR | 0666, node.st_rdev), "making", path);
}

/* From sysfs, QEMU needs only the number of the device's IOMMU group, which it finds under /ADDRESS. */
static void show_pci_device(const char *address)
{
	char path[300], group[256] = "";

	snprintf(path, sizeof path, "/sys/bus/pci/devices/%s/iommu_group", address);
	must(readlink(path, group, sizeof group - 1), "finding the IOMMU group of PCI device", address);
	must(mkdir(address, 0755), "showing", address);
	snprintf(path, sizeof path, "%s/iommu_group", address);
	must(symlink(group, path), "showing", address);
	snprintf(path, sizeof path, "/dev/vfio/%s", basename(group));
	must(access(path, F_OK), "looking for the driver vfio-pci at", address);
	if (mkdir("dev/vfio", 0755) == 0)
		copy_node("/dev/vfio/vfio");
	if (access(path + 1, F_OK) < 0)
		copy_node(path);
	/* The device may write anywhere in the guest's memory at any time. */
	must(setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){ RLIM_INFINITY, RLIM_INFINITY }), "locking memory for", address);
}

void enter_jail(const struct options *options)
{
	static const char *const system[] = { "/usr", "/bin", "/lib", "/lib64" };
	mode_t mask = umask(0);

	must(unshare(CLONE_NEWNS), "making", "a jail");
	must(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), "making", "a jail");
	/* Any directory will do as the mount point if nothing below it is needed here. */
	must(mount("jail", "/proc", "tmpfs", MS_NOSUID, "mode=755,size=64k"), "making", "a jail");
	must(chdir("/proc"), "entering", "the jail");
	for (unsigned index = 0; index < sizeof system / sizeof *system; index++) {
		if (access(system[index], F_OK) < 0)
			continue;
		must(mkdir(system[index] + 1, 0755), "making", system[index]);
		bind_at(system[index], system[index] + 1, MS_RDONLY);
	}
	must(mkdir("dev", 0755), "making", "/dev");
	copy_node("/dev/null");
	copy_node("/dev/urandom");
	if (options->has_kvm)
		copy_node("/dev/kvm");
	for (unsigned index = 0; index < options->pci_devices.count; index++)
		show_pci_device(options->pci_devices.items[index]);
	for (unsigned index = 0; index < options->shown.count; index++) {
		const char *file = options->shown.items[index];
		struct stat found;

		must(stat(file, &found), "showing", file);
		must(S_ISDIR(found.st_mode) ? mkdir(basename(file), 0755) : mknod(basename(file), S_IFREG, 0), "showing", file);
		bind_at(file, basename(file), MS_RDONLY | MS_NOEXEC);
	}
	if (options->program != NULL) {
		must(mknod("program", S_IFREG, 0), "showing", options->program);
		bind_at(options->program, "program", MS_RDONLY);
	}
	if (options->etc != NULL) {
		must(mkdir("etc", 0755), "making", "/etc");
		bind_at(options->etc, "etc", MS_RDONLY | MS_NOEXEC);
	}
	if (options->has_proc) {
		must(mkdir("proc", 0755), "making", "/proc");
		must(mount("proc", "proc", "proc", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, "subset=pid,hidepid=invisible"), "making", "/proc");
	}
	must(mkdir("disk", 0755), "making", "/disk");
	if (options->disk != NULL)
		bind_at(options->disk, "disk", MS_NOEXEC);
	if (options->has_tpm) {
		must(mkdir("var", 0755) | mkdir("var/lib", 0755) | mkdir(TPM_STATE + 1, 0755), "making", TPM_STATE);
		bind_at(options->disk, TPM_STATE + 1, MS_NOEXEC);
	}
	/* With the host's mounts detached, a VM keeps no other pool busy. */
	must(syscall(SYS_pivot_root, ".", "."), "entering", "the jail");
	must(umount2(".", MNT_DETACH), "leaving", "the mounts of the host");
	must(chdir("/disk"), "entering", "/disk");
	umask(mask);
}

/* swtpm opens its files by their paths for each write, so it needs no restart. The clone keeps the ID mapping of the mount. */
void move_tpm_state(const struct options *options)
{
	struct mount_attr protection = { .attr_set = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC };
	int qemu = must(syscall(SYS_pidfd_open, options->qemu, 0), "looking at", "QEMU");
	int tree = must(open_tree(AT_FDCWD, options->disk, OPEN_TREE_CLONE), "opening", options->disk);

	must(mount_setattr(tree, "", AT_EMPTY_PATH, &protection, sizeof protection), "protecting", options->disk);
	must(setns(qemu, CLONE_NEWNS), "entering", "the jail");
	/* A mount on top of the old directory would disappear when that is deleted. */
	umount2(TPM_STATE, MNT_DETACH);
	must(move_mount(tree, "", AT_FDCWD, TPM_STATE, MOVE_MOUNT_F_EMPTY_PATH), "mounting", TPM_STATE);
}

void run_as(uid_t user, char **words)
{
	must(unshare(CLONE_NEWNET), "leaving", "the network of the host");
	run_connected_as(user, words);
}

void become_user(uid_t user)
{
	must(unshare(CLONE_NEWIPC), "leaving", "the shared memory of the host");
	must(setgroups(0, NULL), "giving up", "root");
	must(setgid(user), "giving up", "root");
	must(setuid(user), "giving up", "root");
	must(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "giving up", "root");
	/* Set after the change of user, which would clear it. */
	must(prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0), "giving up", "root");
}

void run_connected_as(uid_t user, char **words)
{
	pid_t parent = getppid();

	become_user(user);
	clearenv();
	setenv("PATH", "/usr/bin:/bin", 1);
	if (getppid() == parent)
		must(execvp(words[0], words), "starting", words[0]);
	exit(EXIT_FAILURE);
}
