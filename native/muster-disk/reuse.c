/*
 * Seeds the draft of a restore with hard links to the volume's files that are byte for byte equal to the snapshot's. The
 * volume is not changed, and nothing is shared with the snapshot. Unusual files and failures are left to the copy that
 * follows.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "disk.h"

/* Each thread compares a share of the files, which needs a CPU or waits for the disk. */
#define THREADS 4

static int top_snapshot, top_volume, top_draft;

/* Excludes sparse files, because a copy skips their holes. */
static bool is_plain(int folder, const char *name, struct stat *found)
{
	return fstatat(folder, name, found, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(found->st_mode) && found->st_nlink == 1 &&
	       found->st_blocks * 512 >= found->st_size;
}

static bool have_same_bytes(int one, int other, off_t left)
{
	static _Thread_local char ones[1 << 16], others[1 << 16];
	for (ssize_t length; left > 0; left -= length) {
		length = read(one, ones, sizeof ones);
		if (length <= 0 || read(other, others, length) != length || memcmp(ones, others, length) != 0)
			return false;
	}
	return true;
}

static void reuse_file(int snapshot, int volume, int draft, const char *name)
{
	struct stat was, is;
	if (!is_plain(snapshot, name, &was) || !is_plain(volume, name, &is) || was.st_size != is.st_size ||
	    was.st_mode != is.st_mode || was.st_uid != is.st_uid || was.st_gid != is.st_gid ||
	    was.st_mtim.tv_sec != is.st_mtim.tv_sec || was.st_mtim.tv_nsec != is.st_mtim.tv_nsec)
		return;
	int kept = open_in(snapshot, name, O_RDONLY), used = open_in(volume, name, O_RDONLY);
	bool is_same = flistxattr(kept, NULL, 0) == 0 && flistxattr(used, NULL, 0) == 0 && have_same_bytes(kept, used, was.st_size);
	/* Files cannot be hard-linked across quota projects, so nothing can be reused. */
	if (is_same && linkat(used, "", draft, name, AT_EMPTY_PATH) < 0 && errno == EXDEV)
		exit(0);
	close(kept);
	close(used);
}

static void reuse_folder(int snapshot, int volume, int draft, uintptr_t share, int depth)
{
	struct stat was;
	DIR *entries = fdopendir(openat(snapshot, ".", O_DIRECTORY));
	if (entries == NULL || fstat(snapshot, &was) < 0 || fchown(draft, was.st_uid, was.st_gid) < 0)
		fail("preparing", "a temporary directory");
	for (struct dirent *entry; (entry = readdir(entries)) != NULL;) {
		const char *name = entry->d_name;
		if (entry->d_type == DT_REG && entry->d_ino % THREADS == share)
			reuse_file(snapshot, volume, draft, name);
		if (!is_folder_below(entry) || depth == WALK_DEPTH_MAX)
			continue;
		int kept = open_in(snapshot, name, O_DIRECTORY), used = open_in(volume, name, O_DIRECTORY);
		if (kept >= 0 && used >= 0 && (mkdirat(draft, name, 0700) == 0 || errno == EEXIST)) {
			int made = open_in(draft, name, O_DIRECTORY);
			reuse_folder(kept, used, made, share, depth + 1);
			close(made);
		}
		close(kept);
		close(used);
	}
	closedir(entries);
}

static void *work(void *share)
{
	reuse_folder(top_snapshot, top_volume, top_draft, (uintptr_t)share, 0);
	return NULL;
}

void reuse(const char *snapshot, const char *volume, const char *draft)
{
	pthread_t threads[THREADS];
	uintptr_t count = 1;
	/* Each thread holds four descriptors for each level. */
	struct rlimit files;
	if (getrlimit(RLIMIT_NOFILE, &files) == 0)
		setrlimit(RLIMIT_NOFILE, &(struct rlimit){ files.rlim_max, files.rlim_max });
	top_snapshot = open(snapshot, O_DIRECTORY);
	top_draft = open(draft, O_DIRECTORY);
	if (top_snapshot < 0 || top_draft < 0)
		fail("opening", top_snapshot < 0 ? snapshot : draft);
	/* Where copies share blocks, as on XFS, a copy costs less than a comparison. */
	bool shares_blocks = ioctl(open(draft, O_TMPFILE | O_RDWR, 0600), FICLONE, open(draft, O_TMPFILE | O_RDWR, 0600)) == 0;
	top_volume = shares_blocks ? -1 : open(volume, O_DIRECTORY);
	while (count < THREADS && pthread_create(&threads[count], NULL, work, (void *)count) == 0)
		count++;
	work(NULL);
	while (count > 1)
		pthread_join(threads[--count], NULL);
}
