/* The agent's interface to the guest's kernel. It needs neither udev nor any other program. */
#include "guest.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/netlink.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void complain(const char *doing, int error)
{
	fprintf(stderr, "%s: %s\n", doing, strerror(error));
}

/* Returns "-" if the attribute does not exist. */
static const char *read_attribute(const char *class, const char *device, const char *name)
{
	static char value[64];
	char path[512];

	snprintf(path, sizeof path, "/sys/class/%s/%s/%s", class, device, name);
	FILE *file = fopen(path, "re");
	bool is_read = file != NULL && fscanf(file, "%63s", value) == 1;
	if (file != NULL)
		fclose(file);
	return is_read ? value : "-";
}

/* Waits for the port, whose driver may be loaded after the agent has started. */
int open_port(void)
{
	char path[300] = "";

	while (path[0] == '\0') {
		DIR *ports = opendir("/sys/class/virtio-ports");
		for (struct dirent *entry; ports != NULL && (entry = readdir(ports)) != NULL;) {
			if (strcmp(read_attribute("virtio-ports", entry->d_name, "name"), "dev.muster.agent") == 0)
				snprintf(path, sizeof path, "/dev/%s", entry->d_name);
		}
		if (ports != NULL)
			closedir(ports);
		if (path[0] == '\0')
			usleep(200000);
	}
	int opened = open(path, O_RDWR | O_CLOEXEC);
	if (opened >= 0)
		return opened;
	complain(path, errno);
	exit(EXIT_FAILURE);
}

void tell_addresses(unsigned id)
{
	char text[16384], address[INET6_ADDRSTRLEN];
	size_t length = 0;
	struct ifaddrs *all = NULL;

	getifaddrs(&all);
	for (struct ifaddrs *one = all; one != NULL && length + 256 < sizeof text; one = one->ifa_next) {
		int family = one->ifa_addr == NULL || (one->ifa_flags & IFF_LOOPBACK) ? AF_UNSPEC : one->ifa_addr->sa_family;
		if (family == AF_INET)
			inet_ntop(family, &((struct sockaddr_in *)one->ifa_addr)->sin_addr, address, sizeof address);
		else if (family == AF_INET6)
			inet_ntop(family, &((struct sockaddr_in6 *)one->ifa_addr)->sin6_addr, address, sizeof address);
		else
			continue;
		length += sprintf(text + length, "%s %s %s\n", read_attribute("net", one->ifa_name, "address"), one->ifa_name, address);
	}
	freeifaddrs(all);
	say('N', id, text, length);
}

int watch_hardware(void)
{
	struct sockaddr_nl kernel = { .nl_family = AF_NETLINK, .nl_groups = 1 };
	int events = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_KOBJECT_UEVENT);

	return bind(events, (struct sockaddr *)&kernel, sizeof kernel) == 0 ? events : -1;
}

/* Linux leaves a hotplugged CPU, and often hotplugged memory, offline until it is brought online. */
void use_new_hardware(int events)
{
	char event[256] = "", path[300];

	if (read(events, event, sizeof event - 1) <= 0 || strncmp(event, "add@/devices/system/", 20) != 0)
		return;
	snprintf(path, sizeof path, "/sys%s/online", event + 4);
	int online = open(path, O_WRONLY | O_CLOEXEC);
	if (online >= 0) {
		(void)!write(online, "1", 1);
		close(online);
	}
}
