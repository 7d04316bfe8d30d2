/* Removing a file is mostly waiting for the disk, above all where freed blocks are discarded. So several threads share the files of a tree. */
#define _GNU_SOURCE
#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <unistd.h>

#include "disk.h"

#define THREADS 8

static const char *top;

/* Closes the directory. The last thread to finish a directory finds it empty, and removes it. */
static void remove_share(int folder, uintptr_t share, int depth)
{
	DIR *entries = fdopendir(folder);
	if (entries == NULL)
		return;
	for (struct dirent *entry; (entry = readdir(entries)) != NULL;) {
		if (entry->d_type != DT_DIR && entry->d_ino % THREADS == share)
			unlinkat(folder, entry->d_name, 0);
		if (is_folder_below(entry) && depth < WALK_DEPTH_MAX) {
			remove_share(open_in(folder, entry->d_name, O_DIRECTORY), share, depth + 1);
			unlinkat(folder, entry->d_name, AT_REMOVEDIR);
		}
	}
	closedir(entries);
}

static void *work(void *share)
{
	remove_share(open(top, O_DIRECTORY | O_NOFOLLOW), (uintptr_t)share, 0);
	return NULL;
}

void remove_tree(const char *path)
{
	pthread_t threads[THREADS];
	uintptr_t count = 0;
	top = path;
	while (count < THREADS && pthread_create(&threads[count], NULL, work, (void *)count) == 0)
		count++;
	while (count > 0)
		pthread_join(threads[--count], NULL);
	if (rmdir(path) == 0)
		return;
	clear_flags(path);
	/* Fall back to rm, which handles any depth and reports what it cannot remove. */
	execlp("rm", "rm", "-rf", "--one-file-system", "--", path, NULL);
	fail("starting", "rm");
}
