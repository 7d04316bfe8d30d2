/*
 * muster-watch: reports to musterd the exit and the addresses of processes that are not its children.
 * Node has neither pidfds nor netlink.
 *
 * Requests are lines on standard input, with their responses on standard output;
 * `src/hostagent/exec/process-watch.ts` is the other end.
 *
 *   end PID         "ended PID" when it has ended, at once if there is none
 *   network PID     the same, and "changed PID" when its network namespace gets an address
 *   addresses PID   "addresses PID INTERFACE/ADDRESS ...": the global ones of that namespace; none if the process is gone
 *
 * The kernel allows no slash and no white space in the name of an interface. We exit when standard input ends.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A container's root can add any number of addresses, at any rate. Further changes are found by musterd's periodic check. */
#define CHANGES_MAX 16
#define ADDRESSES_MAX 4096
#define MESSAGE_BYTES 32768

struct watch {
	pid_t pid;
	int process;
	/* This keeps the namespace and its interfaces alive, so it is closed when the process exits. */
	struct mnl_socket *network;
	int changes;
};

struct listing {
	struct mnl_socket *network;
	int count;
};

static int events, own_network;

static int must(int result, const char *doing)
{
	if (result >= 0)
		return result;
	fprintf(stderr, "muster-watch: %s: %s\n", doing, strerror(errno));
	exit(EXIT_FAILURE);
}

/* Returns -1 if the process is gone. A thread may have reused its ID by then. */
static int open_process(pid_t pid)
{
	int process = syscall(SYS_pidfd_open, pid, 0);
	if (process < 0 && (errno == ESRCH || errno == EINVAL || errno == ENOENT))
		return -1;
	return must(process, "opening a process");
}

/* A socket stays in the namespace in which it was created. Returns NULL if the process is gone. */
static struct mnl_socket *open_network(int process, unsigned groups)
{
	if (setns(process, CLONE_NEWNET) < 0)
		return NULL;
	struct mnl_socket *network = mnl_socket_open2(NETLINK_ROUTE, SOCK_NONBLOCK);
	must(network == NULL ? -1 : mnl_socket_bind(network, groups, MNL_SOCKET_AUTOPID), "opening netlink");
	must(setns(own_network, CLONE_NEWNET), "leaving a network namespace");
	return network;
}

static bool is_new_global_address(const struct nlmsghdr *message)
{
	const struct ifaddrmsg *address = mnl_nlmsg_get_payload(message);
	return message->nlmsg_type == RTM_NEWADDR && mnl_nlmsg_get_payload_len(message) >= sizeof *address &&
	       address->ifa_scope == RT_SCOPE_UNIVERSE;
}

static int print_address(const struct nlmsghdr *message, void *data)
{
	struct listing *listing = data;
	const struct ifaddrmsg *address = mnl_nlmsg_get_payload(message);
	const struct nlattr *attribute, *own = NULL;
	char text[INET6_ADDRSTRLEN];
	if (++listing->count > ADDRESSES_MAX)
		return MNL_CB_STOP;
	if (!is_new_global_address(message))
		return MNL_CB_OK;
	/* Where there are both, IFA_ADDRESS is the far end of a point-to-point link. */
	mnl_attr_for_each(attribute, message, sizeof *address)
		if (mnl_attr_get_type(attribute) == IFA_LOCAL || (mnl_attr_get_type(attribute) == IFA_ADDRESS && own == NULL))
			own = attribute;
	struct ifreq link = { .ifr_ifindex = address->ifa_index };
	if (own != NULL && inet_ntop(address->ifa_family, mnl_attr_get_payload(own), text, sizeof text) != NULL &&
	    ioctl(mnl_socket_get_fd(listing->network), SIOCGIFNAME, &link) == 0)
		printf(" %s/%s", link.ifr_name, text);
	return MNL_CB_OK;
}

/* Accepts only messages from the kernel, because the container's root can also send to this socket. */
static ssize_t receive(struct mnl_socket *network, char *buffer)
{
	struct sockaddr_nl sender;
	socklen_t size = sizeof sender;
	ssize_t length = recvfrom(mnl_socket_get_fd(network), buffer, MESSAGE_BYTES, 0, (struct sockaddr *)&sender, &size);
	return length > 0 && sender.nl_pid != 0 ? 0 : length;
}

static void print_addresses(pid_t pid)
{
	_Alignas(struct nlmsghdr) char buffer[MESSAGE_BYTES];
	int process = open_process(pid);
	struct listing listing = { .network = open_network(process, 0) };
	printf("addresses %d", pid);
	if (listing.network != NULL) {
		struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
		request->nlmsg_type = RTM_GETADDR;
		request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
		mnl_nlmsg_put_extra_header(request, sizeof(struct ifaddrmsg));
		ssize_t length = mnl_socket_sendto(listing.network, request, request->nlmsg_len);
		/* The kernel produces each part of the dump during the read of the previous one, so no read has to wait. */
		while (length > 0 && (length = receive(listing.network, buffer)) > 0 &&
		       mnl_cb_run(buffer, length, 0, 0, print_address, &listing) == MNL_CB_OK)
			;
		mnl_socket_close(listing.network);
	}
	putchar('\n');
	if (process >= 0)
		close(process);
}

static void wait_for(int fd, struct watch *watch)
{
	struct epoll_event event = { .events = EPOLLIN, .data.ptr = watch };
	must(epoll_ctl(events, EPOLL_CTL_ADD, fd, &event), "adding a watch");
}

static void begin_watch(pid_t pid, bool with_network)
{
	int process = open_process(pid);
	if (process < 0) {
		printf("ended %d\n", pid);
		return;
	}
	struct watch *watch = malloc(sizeof *watch);
	must(watch == NULL ? -1 : 0, "adding a watch");
	*watch = (struct watch){ .pid = pid, .process = process };
	wait_for(process, watch);
	if (with_network)
		watch->network = open_network(process, RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR);
	if (watch->network != NULL)
		wait_for(mnl_socket_get_fd(watch->network), watch);
}

static void close_network(struct watch *watch)
{
	if (watch->network != NULL)
		mnl_socket_close(watch->network);
	watch->network = NULL;
}

/* False when there was nothing to read. */
static bool read_change(struct watch *watch)
{
	_Alignas(struct nlmsghdr) char buffer[MESSAGE_BYTES];
	if (watch->network == NULL)
		return false;
	ssize_t length = receive(watch->network, buffer);
	if (length < 0 && errno == EAGAIN)
		return false;
	if (length > 0 && is_new_global_address((struct nlmsghdr *)buffer))
		printf("changed %d\n", watch->pid);
	if (++watch->changes == CHANGES_MAX)
		close_network(watch);
	return true;
}

static void end_watch(struct watch *watch)
{
	printf("ended %d\n", watch->pid);
	close_network(watch);
	close(watch->process);
	free(watch);
}

static void read_request(void)
{
	char line[64], verb[16];
	pid_t pid;
	if (fgets(line, sizeof line, stdin) == NULL || sscanf(line, "%15s %d", verb, &pid) != 2)
		exit(EXIT_SUCCESS);
	if (strcmp(verb, "addresses") == 0)
		print_addresses(pid);
	else
		begin_watch(pid, strcmp(verb, "network") == 0);
}

int main(void)
{
	/* Unbuffered, because a line that waited in a stdio buffer would not wake epoll. */
	setvbuf(stdin, NULL, _IONBF, 0);
	setvbuf(stdout, NULL, _IOLBF, 0);
	own_network = must(open("/proc/self/ns/net", O_RDONLY), "opening the own network namespace");
	events = must(epoll_create1(0), "making an epoll");
	wait_for(STDIN_FILENO, NULL);
	for (;;) {
		/* One event at a time, because a second one could refer to a watch that the first has freed. */
		struct epoll_event event;
		if (epoll_wait(events, &event, 1, -1) < 1)
			continue;
		if (event.data.ptr == NULL)
			read_request();
		else if (!read_change(event.data.ptr))
			end_watch(event.data.ptr);
	}
}
