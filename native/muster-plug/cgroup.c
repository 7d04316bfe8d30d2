/* Chooses the cgroup of a helper process that serves a container. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "container.h"

/* The name that the container's configuration gives to the cgroup of its processes. */
static const char payload[] = "/payload";

/* Matches a whole path component, because the cgroup of an instance in the namespace "payloads" has the same prefix. */
static char *find_payload(char *place)
{
	for (char *found = place; (found = strstr(found, payload)) != NULL; found++)
		if (found[strlen(payload)] == '/' || found[strlen(payload)] == '\n')
			return found;
	return NULL;
}

/* `place` is a path within a hierarchy, such as "/muster/1f/web". The mount table gives the hierarchy's location. */
static void join(char *controllers, const char *place)
{
	char line[4096], root[4096], point[4096], path[8300];
	FILE *mounts = fopen("/proc/self/mountinfo", "re");
	char *controller = strtok(controllers, ",");
	while (mounts != NULL && fgets(line, sizeof line, mounts) != NULL) {
		char *options = strstr(line, controller == NULL ? " - cgroup2 " : " - cgroup ");
		struct mntent mount = { .mnt_opts = options == NULL ? "" : strrchr(options, ' ') + 1 };
		line[strcspn(line, "\n")] = '\0';
		if (options == NULL || (controller != NULL && hasmntopt(&mount, controller) == NULL) ||
		    sscanf(line, "%*s %*s %*s %4095s %4095s", root, point) != 2)
			continue;
		size_t above = strcmp(root, "/") == 0 ? 0 : strlen(root);
		if (strncmp(place, root, above) != 0)
			continue;
		snprintf(path, sizeof path, "%s%s/helpers", point, place + above);
		mkdir(path, 0755);
		strncat(path, "/cgroup.procs", sizeof path - strlen(path) - 1);
		int processes = open(path, O_WRONLY | O_CLOEXEC);
		if (processes >= 0) {
			/* If this fails, the process stays in its cgroup and still works. */
			if (write(processes, "0", 1) < 0)
				fprintf(stderr, "entering %s: %m\n", path);
			close(processes);
		}
		break;
	}
	if (mounts != NULL)
		fclose(mounts);
}

void move_beside(const char *pid)
{
	char path[64], line[4096];
	snprintf(path, sizeof path, "/proc/%s/cgroup", pid);
	FILE *cgroups = fopen(path, "re");
	while (cgroups != NULL && fgets(line, sizeof line, cgroups) != NULL) {
		char *controllers = strchr(line, ':'), *place = controllers == NULL ? NULL : strchr(controllers + 1, ':');
		char *end = place == NULL ? NULL : find_payload(place);
		if (end == NULL)
			continue;
		*end = *place = '\0';
		join(controllers + 1, place + 1);
	}
	if (cgroups != NULL)
		fclose(cgroups);
}
