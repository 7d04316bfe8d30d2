/*
 * muster-changes: reports to musterd what changes in the host's kernel. Node has no netlink.
 * `src/hostagent/drift/watch-kernel.ts` reads these lines:
 *
 *   link NAME              an interface has changed, or one of its addresses, routes, static neighbors or settings
 *   table FAMILY NAME      a transaction changes one of Muster's nftables tables
 *   chain NAME             it adds this chain to that table
 *   commit                 the transaction is complete
 *   mounts                 the mount table has changed
 *   lost                   changes may have been missed; also the first line
 *
 * We exit when standard input ends.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <linux/netconf.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COUNT(array) (sizeof array / sizeof *array)

/* The last table line of the open transaction. Each rule has a message of its own. */
static char last_table[NFT_NAME_MAXLEN + 16];

static const struct nlattr *find_attribute(const struct nlmsghdr *message, size_t header_size, int type)
{
	const struct nlattr *attribute;
	mnl_attr_for_each(attribute, message, header_size)
		if (mnl_attr_get_type(attribute) == type)
			return attribute;
	return NULL;
}

static const char *find_string(const struct nlmsghdr *message, size_t header_size, int type)
{
	const struct nlattr *attribute = find_attribute(message, header_size, type);
	return attribute == NULL ? "" : mnl_attr_get_str(attribute);
}

static void print_link(unsigned index)
{
	char name[IF_NAMESIZE];
	if (if_indextoname(index, name) != NULL)
		printf("link %s\n", name);
}

static void print_route(const struct nlmsghdr *message)
{
	const struct rtmsg *route = mnl_nlmsg_get_payload(message);
	const struct nlattr *link = find_attribute(message, sizeof *route, RTA_OIF);
	/* A routing daemon may change thousands of its own routes each second. */
	if (route->rtm_protocol == RTPROT_BIRD || route->rtm_protocol == RTPROT_BGP)
		return;
	/* The message does not say which route was replaced. */
	if ((message->nlmsg_flags & NLM_F_REPLACE) && route->rtm_protocol == RTPROT_BOOT)
		puts("link all");
	else if (link != NULL)
		print_link(mnl_attr_get_u32(link));
}

static int print_network_change(const struct nlmsghdr *message, void *unused)
{
	(void)unused;
	const struct ifaddrmsg *address = mnl_nlmsg_get_payload(message);
	const struct ndmsg *neighbor = mnl_nlmsg_get_payload(message);
	switch (message->nlmsg_type) {
	case RTM_NEWLINK:
	case RTM_DELLINK:
		printf("link %s\n", find_string(message, sizeof(struct ifinfomsg), IFLA_IFNAME));
		/* The message does not have the former name of a bridge or a tunnel that was renamed. */
		if (strncmp(find_string(message, sizeof(struct ifinfomsg), IFLA_IFALIAS), "muster", strlen("muster")) == 0)
			puts("link all");
		break;
	case RTM_NEWADDR:
	case RTM_DELADDR:
		print_link(address->ifa_index);
		break;
	case RTM_NEWROUTE:
	case RTM_DELROUTE:
		print_route(message);
		break;
	case RTM_NEWNEIGH:
	case RTM_DELNEIGH:
		if (neighbor->ndm_state & NUD_PERMANENT)
			print_link(neighbor->ndm_ifindex);
		break;
	case RTM_NEWNETCONF: {
		const struct nlattr *link = find_attribute(message, sizeof(struct netconfmsg), NETCONFA_IFINDEX);
		if (link != NULL)
			print_link(mnl_attr_get_u32(link));
	}
	}
	return MNL_CB_OK;
}

static int print_rule_change(const struct nlmsghdr *message, void *unused)
{
	(void)unused;
	const struct nfgenmsg *header = mnl_nlmsg_get_payload(message);
	int type = NFNL_MSG_TYPE(message->nlmsg_type);
	if (type == NFT_MSG_NEWGEN) {
		if (*last_table != '\0')
			puts("commit");
		*last_table = '\0';
		return MNL_CB_OK;
	}
	/* Tables, chains, rules, sets and their elements all name their table in this attribute. */
	const char *table = find_string(message, sizeof *header, NFTA_TABLE_NAME);
	if (strncmp(table, "muster", strlen("muster")) != 0)
		return MNL_CB_OK;
	char line[sizeof last_table];
	snprintf(line, sizeof line, "table %d %s", header->nfgen_family, table);
	if (strcmp(line, last_table) != 0)
		puts(strcpy(last_table, line));
	if (type == NFT_MSG_NEWCHAIN)
		printf("chain %s\n", find_string(message, sizeof *header, NFTA_CHAIN_NAME));
	return MNL_CB_OK;
}

/* Returns -1, which poll ignores, if the kernel lacks the protocol. */
static int subscribe(int protocol, int *groups, size_t count)
{
	int buffer_bytes = 4 << 20;
	struct mnl_socket *kernel = mnl_socket_open2(protocol, SOCK_NONBLOCK);
	if (kernel == NULL || mnl_socket_bind(kernel, 0, MNL_SOCKET_AUTOPID) < 0) {
		perror("muster-changes: opening netlink");
		return -1;
	}
	setsockopt(mnl_socket_get_fd(kernel), SOL_SOCKET, SO_RCVBUFFORCE, &buffer_bytes, sizeof buffer_bytes);
	for (size_t i = 0; i < count; i++)
		if (mnl_socket_setsockopt(kernel, NETLINK_ADD_MEMBERSHIP, &groups[i], sizeof *groups) < 0)
			perror("muster-changes: joining a netlink group");
	return mnl_socket_get_fd(kernel);
}

static void drain(const struct pollfd *source, mnl_cb_t print)
{
	static _Alignas(struct nlmsghdr) char buffer[65536];
	/* Bounded, so that a busy source does not starve the other. */
	for (int i = 0; source->revents != 0 && i < 256; i++) {
		ssize_t length = recv(source->fd, buffer, sizeof buffer, 0);
		if (length > 0)
			mnl_cb_run(buffer, length, 0, 0, print, NULL);
		else if (errno == ENOBUFS)
			puts("lost");
		else
			return;
	}
}

int main(void)
{
	int network[] = { RTNLGRP_LINK,	      RTNLGRP_NEIGH,	  RTNLGRP_IPV4_IFADDR,	RTNLGRP_IPV6_IFADDR,
			  RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV6_ROUTE, RTNLGRP_IPV4_NETCONF, RTNLGRP_IPV6_NETCONF };
	int rules[] = { NFNLGRP_NFTABLES };
	struct pollfd sources[] = {
		{ .fd = STDIN_FILENO, .events = POLLIN },
		{ .fd = subscribe(NETLINK_NETFILTER, rules, COUNT(rules)), .events = POLLIN },
		{ .fd = subscribe(NETLINK_ROUTE, network, COUNT(network)), .events = POLLIN },
		{ .fd = open("/proc/self/mounts", O_RDONLY), .events = POLLPRI },
	};
	puts("lost");
	while (fflush(stdout) == 0 && sources[0].revents == 0) {
		if (poll(sources, COUNT(sources), -1) < 0)
			continue;
		drain(&sources[1], print_rule_change);
		drain(&sources[2], print_network_change);
		if (sources[3].revents != 0)
			puts("mounts");
	}
	return EXIT_SUCCESS;
}
