/* The pool operations of each launch, with one process for each instead of several. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "disk.h"

void look(const char *mark_file, const char *folder)
{
	char mark[256] = "";
	FILE *file = fopen(mark_file, "r");
	/* A path that leads through a file holds no pool either. Failing here would block the pool's deletion. */
	if (file == NULL && (errno == ENOENT || errno == ENOTDIR))
		return;
	if (file == NULL || (fgets(mark, sizeof mark, file) == NULL && ferror(file)))
		fail("reading", mark_file);
	mark[strcspn(mark, "\n")] = '\0';
	if (*mark == '\0')
		return;
	puts(mark);
	DIR *entries = opendir(folder);
	if (entries == NULL)
		fail("listing", folder);
	for (struct dirent *entry; errno = 0, (entry = readdir(entries)) != NULL;)
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			puts(entry->d_name);
	/* A partial list would make volumes appear to be gone. */
	if (errno != 0 || fflush(stdout) != 0)
		fail("listing", folder);
}

void measure(const char *folder)
{
	struct statvfs room;
	char *path = realpath(folder, NULL);
	if (path == NULL || statvfs(path, &room) < 0)
		fail("measuring", folder);
	printf("%lu %llu %llu %llu\n%s\n", room.f_frsize, (unsigned long long)room.f_blocks, (unsigned long long)room.f_bfree,
	       (unsigned long long)room.f_bavail, path);
	free(path);
}

void give(const char *folder, const char *owner, const char *name)
{
	char *end;
	uid_t user = strtoul(owner, &end, 10);
	if (chown(folder, user, *end == ':' ? strtoul(end + 1, NULL, 10) : user) < 0 || chmod(folder, 0700) < 0)
		fail("setting the owner of", folder);
	if (name != NULL && rename(folder, name) < 0)
		fail("renaming", folder);
}
