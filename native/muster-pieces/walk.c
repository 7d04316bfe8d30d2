/* Visits a tree in the order of its tarball. Follows no link, and changes no access time. */
#include "pieces.h"

#include <dirent.h>
#include <errno.h>
#include <linux/openat2.h>
#include <sys/resource.h>
#include <sys/syscall.h>

/* Leaves room within PATH_MAX for the directories around a piece. */
#define PATH_BYTES_MAX 3500
/* The limit of a file that Muster reads from an archive. It also keeps sums of offsets from overflowing. */
#define FILE_BYTES_MAX ((uint64_t)16 << 40)

static char path[PATH_BYTES_MAX + NAME_MAX + 2];

static int open_below(int directory, const char *name, int flags)
{
	struct open_how how = { .flags = flags | O_NOATIME | O_NONBLOCK, .resolve = RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV };
	int file = syscall(SYS_openat2, directory, name, &how, sizeof how);
	require(file >= 0, "opening a file of the snapshot");
	return file;
}

int open_file(const char *name)
{
	return open_below(source.root, name, O_RDONLY);
}

void stat_path(int directory, const char *name, struct statx *found)
{
	require(statx(directory, name, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME, found) == 0, "examining a file of the snapshot");
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void walk_entry(Visitor *visit, int parent, const char *name, size_t length)
{
	struct statx found;
	ARRAY(char *) names = { 0 };

	report_progress();
	if (length > PATH_BYTES_MAX)
		refuse("it has a path of more than 3,500 bytes");
	stat_path(parent, name, &found);
	if (found.stx_size > FILE_BYTES_MAX)
		refuse("it has a file of more than 16 TiB");
	visit(parent, path, &found);
	if (!S_ISDIR(found.stx_mode))
		return;
	DIR *directory = fdopendir(open_below(parent, name, O_DIRECTORY));
	require(directory != NULL, "listing a directory of the snapshot");
	for (struct dirent *entry; errno = 0, (entry = readdir(directory)) != NULL; report_progress())
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			*PUSH(names) = format("%s", entry->d_name);
	require(errno == 0, "listing a directory of the snapshot");
	if (names.count > 0)
		qsort(names.items, names.count, sizeof *names.items, compare_names);
	for (size_t i = 0; i < names.count; i++) {
		size_t added = snprintf(path + length, sizeof path - length, "/%s", names.items[i]);
		walk_entry(visit, dirfd(directory), names.items[i], length + added);
		free(names.items[i]);
	}
	free(names.items);
	closedir(directory);
}

void walk(Visitor *visit)
{
	struct rlimit files;
	/* Each level holds a descriptor. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	strcpy(path, ".");
	walk_entry(visit, source.root, ".", 1);
}
