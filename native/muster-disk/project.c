/*
 * Project quotas of ext4 and XFS. A directory becomes a project while it is empty, and all files created in it inherit that.
 * No process in a user namespace can move a file out of the project, so we never have to walk a tenant's files.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/dqblk_xfs.h>
#include <linux/fs.h>
#include <linux/quota.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "disk.h"

/* Our project IDs range from this to twice this, far from those that administrators put into /etc/projects. */
#define FIRST_PROJECT (1U << 30)

static int ask_quota(int folder, unsigned command, unsigned project, void *data)
{
	return syscall(SYS_quotactl_fd, folder, QCMD(command, PRJQUOTA), project, data);
}

static bool has_quotas(int folder, unsigned flag)
{
	struct fs_quota_statv state = { .qs_version = FS_QSTATV_VERSION1 };

	return ask_quota(folder, Q_XGETQSTATV, 0, &state) == 0 && (state.qs_flags & flag) != 0;
}

static int open_folder(const char *path)
{
	return open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static unsigned read_project(int folder)
{
	struct fsxattr attributes;

	return ioctl(folder, FS_IOC_FSGETXATTR, &attributes) < 0 ? 0 : attributes.fsx_projid;
}

/* Returns 0 for a directory that inherits its parent's project, whose limit we must not set. */
static unsigned read_own_project(int folder)
{
	int above = openat(folder, "..", O_RDONLY | O_CLOEXEC);
	unsigned project = read_project(folder), inherited = read_project(above);

	close(above);
	return project < FIRST_PROJECT || project == inherited ? 0 : project;
}

static int set_limit(int folder, unsigned project, unsigned long long bytes)
{
	struct if_dqblk limit = { .dqb_bhardlimit = (bytes + QIF_DQBLKSIZE - 1) / QIF_DQBLKSIZE, .dqb_valid = QIF_BLIMITS };

	return ask_quota(folder, Q_SETQUOTA, project, &limit);
}

void make_project(const char *path)
{
	struct fsxattr attributes;
	struct if_dqblk used;
	struct stat made;
	int folder;

	if (mkdir(path, 0700) < 0 || (folder = open_folder(path)) < 0 || fstat(folder, &made) < 0)
		fail("making", path);
	/* Projects do not nest. */
	if (!has_quotas(folder, FS_QUOTA_PDQ_ACCT) || ioctl(folder, FS_IOC_FSGETXATTR, &attributes) < 0 ||
	    attributes.fsx_projid != 0)
		return;
	attributes.fsx_xflags |= FS_XFLAG_PROJINHERIT;
	attributes.fsx_projid = FIRST_PROJECT + made.st_ino % FIRST_PROJECT;
	while (ask_quota(folder, Q_GETQUOTA, attributes.fsx_projid, &used) == 0 && used.dqb_curinodes > 0)
		attributes.fsx_projid++;
	/* A deleted directory may have left a limit under this project ID. */
	if (set_limit(folder, attributes.fsx_projid, 0) < 0 || ioctl(folder, FS_IOC_FSSETXATTR, &attributes) < 0)
		fail("making a project of", path);
}

void limit_project(const char *path, const char *bytes)
{
	int folder = open_folder(path);
	unsigned project;

	if (folder < 0)
		fail("opening", path);
	project = read_own_project(folder);
	if (!has_quotas(folder, FS_QUOTA_PDQ_ENFD))
		puts("no-quotas");
	else if (project == 0)
		puts("no-project");
	else if (set_limit(folder, project, strtoull(bytes, NULL, 10)) < 0)
		fail("limiting", path);
}

bool count_project(int folder, struct space *space)
{
	struct if_dqblk counted;
	unsigned project;

	if (!has_quotas(folder, FS_QUOTA_PDQ_ACCT) || (project = read_own_project(folder)) == 0 ||
	    ask_quota(folder, Q_GETQUOTA, project, &counted) < 0)
		return false;
	space->used = counted.dqb_curspace;
	space->limit = counted.dqb_bhardlimit * QIF_DQBLKSIZE;
	return true;
}
