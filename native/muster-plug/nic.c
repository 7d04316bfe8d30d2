/*
 *   muster-plug nic PID HOST-END BRIDGE NAME HWADDR MTU RULES [FLAGS QUEUE-LENGTH [ALTERNATIVE-NAME]]
 *
 * Creates a veth pair with one end on the bridge and the other in the container. An MTU of 0 is the kernel's default. RULES
 * is a file for nft, loaded first so that no frame passes unfiltered; if that fails, the NIC is not attached. FLAGS is i for
 * an isolated port, or "-". If BRIDGE is empty, the script RULES.up connects the host's end and brings it up.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <libmnl/libmnl.h>
#include <limits.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <netinet/ether.h>
#include <sched.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "container.h"

static _Alignas(struct nlmsghdr) char buffer[8192];

static void put_link(struct nlmsghdr *request, const char *name, unsigned flags)
{
	struct ifinfomsg *link = mnl_nlmsg_put_extra_header(request, sizeof *link);
	link->ifi_flags = link->ifi_change = flags;
	errno = ENAMETOOLONG;
	if (strlen(name) >= IFNAMSIZ)
		fail("naming interface", name);
	mnl_attr_put_strz(request, IFLA_IFNAME, name);
}

static struct nlmsghdr *begin_request(int type, const char *name, unsigned flags)
{
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	request->nlmsg_type = type;
	request->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
	put_link(request, name, flags);
	return request;
}

/* Sends the request to the current network namespace. */
static int send_request(const struct nlmsghdr *request)
{
	struct mnl_socket *kernel = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
	must(kernel == NULL ? -1 : mnl_socket_sendto(kernel, request, request->nlmsg_len), "writing to", "netlink");
	int length = must(mnl_socket_recvfrom(kernel, buffer, sizeof buffer), "reading from", "netlink");
	mnl_socket_close(kernel);
	return mnl_cb_run(buffer, length, 0, 0, NULL, NULL);
}

static void make_pair(const char *host_end, int network, const char *name, const char *hwaddr, unsigned mtu)
{
	const struct ether_addr *address = ether_aton(hwaddr);
	errno = EINVAL;
	if (address == NULL)
		fail("reading hardware address", hwaddr);
	struct nlmsghdr *request = begin_request(RTM_NEWLINK, host_end, 0);
	request->nlmsg_flags |= NLM_F_CREATE | NLM_F_EXCL;
	if (mtu != 0)
		mnl_attr_put_u32(request, IFLA_MTU, mtu);
	struct nlattr *info = mnl_attr_nest_start(request, IFLA_LINKINFO);
	mnl_attr_put_strz(request, IFLA_INFO_KIND, "veth");
	struct nlattr *data = mnl_attr_nest_start(request, IFLA_INFO_DATA);
	struct nlattr *peer = mnl_attr_nest_start(request, VETH_INFO_PEER);
	put_link(request, name, 0);
	mnl_attr_put(request, IFLA_ADDRESS, sizeof *address, address);
	mnl_attr_put_u32(request, IFLA_NET_NS_FD, network);
	if (mtu != 0)
		mnl_attr_put_u32(request, IFLA_MTU, mtu);
	mnl_attr_nest_end(request, peer);
	mnl_attr_nest_end(request, data);
	mnl_attr_nest_end(request, info);
	must(send_request(request), "making interface", name);
}

static void add_name(const char *host_end, const char *name)
{
	struct nlmsghdr *request = begin_request(RTM_NEWLINKPROP, host_end, 0);
	struct nlattr *list = mnl_attr_nest_start(request, IFLA_PROP_LIST);
	mnl_attr_put_strz(request, IFLA_ALT_IFNAME, name);
	mnl_attr_nest_end(request, list);
	if (send_request(request) >= 0)
		return;
	int cause = errno;
	send_request(begin_request(RTM_DELLINK, host_end, 0));
	errno = cause;
	fail(cause == EEXIST ? "another interface of this member is called" : "naming interface", name);
}

/* On failure, prints the reason and leaves no unconnected NIC in the container. */
static void run_for(const char *host_end, char **words)
{
	pid_t pid;
	int status;
	errno = posix_spawnp(&pid, words[0], NULL, NULL, words, environ);
	if (errno != 0)
		fail("starting", words[0]);
	must(waitpid(pid, &status, 0), "waiting for", words[0]);
	if (status == 0)
		return;
	send_request(begin_request(RTM_DELLINK, host_end, 0));
	exit(EXIT_FAILURE);
}

/* Call it while the interface is still down. */
static void isolate(const char *host_end, unsigned master)
{
	struct nlmsghdr *request = begin_request(RTM_SETLINK, host_end, 0);
	mnl_attr_put_u32(request, IFLA_MASTER, master);
	must(send_request(request), "isolating", host_end);
	request = begin_request(RTM_NEWLINK, host_end, 0);
	struct nlattr *info = mnl_attr_nest_start(request, IFLA_LINKINFO);
	struct nlattr *data = mnl_attr_nest_start(request, IFLA_INFO_SLAVE_DATA);
	mnl_attr_put_u8(request, IFLA_BRPORT_ISOLATED, 1);
	mnl_attr_nest_end(request, data);
	mnl_attr_nest_end(request, info);
	must(send_request(request), "isolating", host_end);
}

static struct nlmsghdr *begin_raising(const char *name, unsigned queue_length)
{
	struct nlmsghdr *request = begin_request(RTM_SETLINK, name, IFF_UP);
	if (queue_length != 0)
		mnl_attr_put_u32(request, IFLA_TXQLEN, queue_length);
	return request;
}

static void connect_by_script(const char *pid, int network, char **args, unsigned queue_length)
{
	char script[PATH_MAX];
	snprintf(script, sizeof script, "%s.up", args[5]);
	if (queue_length != 0) {
		struct nlmsghdr *request = begin_request(RTM_SETLINK, args[0], 0);
		mnl_attr_put_u32(request, IFLA_TXQLEN, queue_length);
		must(send_request(request), "setting the queue of", args[0]);
	}
	int host = open_namespace("self", "net");
	must(setns(network, CLONE_NEWNET), "entering", "the container");
	must(send_request(begin_raising(args[2], queue_length)), "bringing up", args[2]);
	must(setns(host, CLONE_NEWNET), "leaving", "the container");
	run_for(args[0], (char *[]){ "sh", script, (char *)pid, NULL });
}

void plug_nic(const char *pid, char **args)
{
	const char *host_end = args[0], *bridge = args[1], *name = args[2];
	int network = open_namespace(pid, "net");
	unsigned master = if_nametoindex(bridge);
	if (master == 0 && *bridge != '\0')
		fail("looking for bridge", bridge);
	/* Remove the interface of an earlier boot, which the kernel deletes only after a delay. */
	if (send_request(begin_request(RTM_DELLINK, host_end, 0)) < 0 && errno != ENODEV)
		fail("removing interface", host_end);
	make_pair(host_end, network, name, args[3], strtoul(args[4], NULL, 10));
	if (args[6] != NULL && args[8] != NULL)
		add_name(host_end, args[8]);
	run_for(host_end, (char *[]){ "nft", "-f", args[5], NULL });
	unsigned queue_length = args[6] == NULL ? 0 : strtoul(args[7], NULL, 10);
	if (master == 0) {
		connect_by_script(pid, network, args, queue_length);
		return;
	}
	if (args[6] != NULL && strchr(args[6], 'i') != NULL)
		isolate(host_end, master);
	struct nlmsghdr *request = begin_raising(host_end, queue_length);
	mnl_attr_put_u32(request, IFLA_MASTER, master);
	must(send_request(request), "attaching to bridge", bridge);
	must(setns(network, CLONE_NEWNET), "entering", "the container");
	must(send_request(begin_raising(name, queue_length)), "bringing up", name);
}
