/* Finds the device of a ZFS volume. udev creates its link late under load, and a host without udev has no link. */
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "disk.h"

typedef char dataset_name[256];
#define ASK_NAME _IOR(0x12, 125, dataset_name)

static int print_if_named(const char *device, const char *dataset)
{
	dataset_name name = "";
	/* Skip partitions, which report the name of their disk. */
	int fd = strchr(device, 'p') == NULL ? open(device, O_RDONLY) : -1;
	if (fd < 0)
		return 0;
	int is_named = ioctl(fd, ASK_NAME, name) == 0 && strcmp(name, dataset) == 0;
	close(fd);
	if (is_named)
		puts(device);
	return is_named;
}

static int search(const char *dataset)
{
	char link[PATH_MAX], target[PATH_MAX];
	snprintf(link, sizeof link, "/dev/zvol/%s", dataset);
	if (realpath(link, target) != NULL && print_if_named(target, dataset))
		return 1;
	glob_t all;
	int is_found = 0;
	/* Unsorted, the newest come first. */
	if (glob("/dev/zd[0-9]*", GLOB_NOSORT, NULL, &all) != 0)
		return 0;
	for (size_t i = 0; i < all.gl_pathc && !is_found; i++)
		is_found = print_if_named(all.gl_pathv[i], dataset);
	globfree(&all);
	return is_found;
}

void find_zvol(const char *dataset, int seconds)
{
	for (int tries = 10 * seconds; !search(dataset) && tries > 0; tries--)
		usleep(100000);
}
