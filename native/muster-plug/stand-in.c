/*
 * A proxy connects from inside the container, where every address of an interface counts as the container itself, and many servers
 * ask such a client for no password. So the clients of a published port get a stand-in address, which a route makes local and
 * no interface has. It is from 192.0.0.0/29, which RFC 7335 sets aside for use within one host.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

#include "container.h"

/* The route covers both. The first is the server's address in a container that has no default route. */
#define SERVER 0xc0000006
#define CLIENT 0xc0000007
#define LOOPBACK_INDEX 1

/* Returns the address of the NIC that has the default route. Connecting a datagram socket sends nothing. */
static in_addr_t find_own_address(void)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr = { htonl(0xc0000008) }, .sin_port = htons(9) };
	socklen_t length = sizeof at;
	int probe = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_found = connect(probe, (struct sockaddr *)&at, length) == 0 && getsockname(probe, (struct sockaddr *)&at, &length) == 0;
	close(probe);
	/* Without an address on that NIC, the kernel answers 0.0.0.0, which would lead to loopback. */
	return is_found && at.sin_addr.s_addr != INADDR_ANY ? at.sin_addr.s_addr : htonl(SERVER);
}

/* The route names `own` as its source, so that a UDP server that listens on all addresses answers from the one that was asked. */
static void set_route(in_addr_t own)
{
	_Alignas(struct nlmsghdr) char buffer[128] = { 0 };
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	request->nlmsg_type = RTM_NEWROUTE;
	request->nlmsg_flags = NLM_F_REQUEST | NLM_F_CREATE | NLM_F_REPLACE;
	struct rtmsg *route = mnl_nlmsg_put_extra_header(request, sizeof *route);
	*route = (struct rtmsg){ .rtm_family = AF_INET, .rtm_dst_len = 31, .rtm_table = RT_TABLE_LOCAL,
				 .rtm_protocol = RTPROT_STATIC, .rtm_scope = RT_SCOPE_HOST, .rtm_type = RTN_LOCAL };
	mnl_attr_put_u32(request, RTA_DST, htonl(SERVER));
	mnl_attr_put_u32(request, RTA_PREFSRC, own);
	mnl_attr_put_u32(request, RTA_OIF, LOOPBACK_INDEX);
	int kernel = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	/* The kernel acts before this returns. If it refuses, the connection fails. */
	send(kernel, request, request->nlmsg_len, 0);
	close(kernel);
}

int connect_as_stand_in(int client, in_port_t port)
{
	static in_addr_t routed;
	struct sockaddr_in from = { .sin_family = AF_INET, .sin_addr = { htonl(CLIENT) } };
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_addr = { find_own_address() }, .sin_port = port };
	int on = 1;
	setsockopt(client, IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
	/* A port that bind() chose could not be used again for a minute after its connection. */
	setsockopt(client, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
	if (bind(client, (struct sockaddr *)&from, sizeof from) < 0)
		return -1;
	if (routed == to.sin_addr.s_addr) {
		int result = connect(client, (struct sockaddr *)&to, sizeof to);
		/* The container may have removed the route. */
		if (result == 0 || errno == EINPROGRESS)
			return result;
	}
	set_route(routed = to.sin_addr.s_addr);
	return connect(client, (struct sockaddr *)&to, sizeof to);
}
