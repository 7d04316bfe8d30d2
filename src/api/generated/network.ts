// generated from crds/network.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A network for instances, with the same name on every member. A bridge has the same subnet and gateway everywhere; bridge.mode controls whether it spans the members.
 */
export interface Network {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkSpec;
  status?: NetworkStatus | undefined;
}
/**
 * The desired network.
 */
export interface NetworkSpec {
  /**
   * bridge: a managed bridge on each member. ovn: a virtual network that spans all members. The other types attach NICs to a parent, an existing host interface. host-bridge: as ports of an existing bridge. macvlan: each with its own MAC address. ipvlan: with the parent's MAC address. physical: one container gets the parent itself. routed: the host routes fixed addresses to the NICs. p2p: each NIC is a bare link to its host, without a parent. Cannot be changed.
   */
  type: 'bridge' | 'ovn' | 'macvlan' | 'sriov' | 'physical' | 'host-bridge' | 'ipvlan' | 'routed' | 'p2p';
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * The parent interface on members that have none in members. LXD: parent.
   */
  parent?: string | undefined;
  /**
   * The VLAN on the parent interface. Default: none, so frames are untagged. LXD: vlan.
   */
  vlan?: number | undefined;
  /**
   * The MTU of NICs on a parent interface, in bytes. Default: the parent's. LXD: mtu.
   */
  mtu?: number | undefined;
  bridge?: NetworkBridge | undefined;
  ipv4?: NetworkIpv4 | undefined;
  ipv6?: NetworkIpv6 | undefined;
  dns?: NetworkDns | undefined;
  raw?: NetworkRaw | undefined;
  /**
   * The namespaces whose instances may use the network. With this list the network is private: no traffic passes between it and the cluster's other networks, except for its peers and forwards. Default: all namespaces. LXD: restricted.networks.access of a project.
   *
   * @minItems 1
   * @maxItems 1000
   */
  namespaces?: string[] | undefined;
  /**
   * Networks of the same type whose instances can reach this network's instances directly, and resolve their names. A peering takes effect once each network lists the other. LXD: network peers.
   *
   * @maxItems 100
   */
  peers?: string[] | undefined;
  /**
   * What NICs may request in addition to their own addresses. Revoking a grant takes effect immediately. LXD: restricted.networks.subnets of a project.
   *
   * @maxItems 500
   */
  grants?: NetworkGrant[] | undefined;
  /**
   * NetworkACLs in the namespace muster-system that apply to every NIC on this network. No other ACL can allow what they deny. While one is missing, all traffic is dropped. "default/NAME" names one in the namespace default, which then only those who may edit this Network can change. LXD: security.acls.
   *
   * @maxItems 16
   */
  acls?: string[] | undefined;
  aclDefaults?: NetworkAclDefaults | undefined;
  ovn?: NetworkOvn | undefined;
  uplink?: NetworkUplink | undefined;
  bgp?: NetworkBgp | undefined;
  /**
   * Instances that may send from any MAC and IP address on this network and act as its router or DHCP server, such as gateways; each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all. Every other instance may send only from its own MAC address, its leased or reserved IP address, and the IPv6 address derived from its MAC address. Default none. LXD: security.mac_filtering, security.ipv4_filtering, security.ipv6_filtering, which are always on here.
   *
   * @maxItems 1000
   */
  unfilteredInstances?: string[] | undefined;
  /**
   * Free-form keys for your own use; each starts with "user.".
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Member-specific settings. A member without an entry uses the defaults.
   *
   * @maxItems 1000
   */
  members?: NetworkMember[] | undefined;
}
/**
 * Settings for the type bridge.
 */
export interface NetworkBridge {
  /**
   * native: a Linux kernel bridge. openvswitch: an Open vSwitch bridge. Default native. LXD: bridge.driver.
   */
  driver?: ('native' | 'openvswitch') | undefined;
  /**
   * standard: each member has a separate bridge, whose instances cannot reach those on other members. All other modes form one network across the members, in which an instance keeps its addresses when it moves. vxlan, gre: connected by tunnels between all members. fan: like vxlan, and an instance's address identifies the member on which it was created. external: connected through the members' externalInterfaces. Default standard. LXD: bridge.mode, tunnel.NAME.protocol.
   */
  mode?: ('standard' | 'vxlan' | 'gre' | 'fan' | 'external') | undefined;
  /**
   * The VXLAN VNI or GRE key. By default a free one is chosen, and shown in status.tunnelId. LXD: tunnel.NAME.id.
   */
  tunnelId?: number | undefined;
  /**
   * The UDP port of VXLAN. Default 4789. LXD: tunnel.NAME.port.
   */
  tunnelPort?: number | undefined;
  /**
   * The MTU, in bytes; 1280 to 9216. Default 1500, minus any tunnel overhead. LXD: bridge.mtu.
   */
  mtu?: number | undefined;
  /**
   * The bridge's MAC address. By default it is derived from the cluster and the network, so it is the same on every member and after a restart. Only in the mode standard. LXD: bridge.hwaddr.
   */
  hwaddr?: string | undefined;
}
/**
 * The IPv4 subnet.
 */
export interface NetworkIpv4 {
  /**
   * The gateway's address and prefix length, as in "10.5.0.1/24"; "auto" to choose a free private /24 (a /20 if the network spans the members, 240.0.0.1/8 for a fan); or "none" for no IPv4. Default auto. The chosen subnet is in status.ipv4Address, and does not change. LXD: ipv4.address, fan.overlay_subnet.
   */
  address?: string | undefined;
  /**
   * Masquerades outbound traffic with the member's address, so that instances can reach external networks. Default true. LXD: ipv4.nat.
   */
  nat?: boolean | undefined;
  /**
   * The source address for NAT, instead of the member’s. LXD: ipv4.nat.address.
   */
  natAddress?: string | undefined;
  /**
   * Routes traffic between the subnet and external networks. Default true. LXD: ipv4.routing.
   */
  routing?: boolean | undefined;
  /**
   * Whether instances get their address by DHCP. Default true. LXD: ipv4.dhcp.
   */
  dhcp?: boolean | undefined;
  /**
   * The DHCP ranges, each "FIRST-LAST". Default: the whole subnet except the gateway. LXD: ipv4.dhcp.ranges.
   *
   * @maxItems 32
   */
  dhcpRanges?: string[] | undefined;
  /**
   * The DHCP lease time, in seconds; at least 120, default 3600. LXD: ipv4.dhcp.expiry.
   */
  dhcpExpirySeconds?: number | undefined;
}
/**
 * The IPv6 subnet.
 */
export interface NetworkIpv6 {
  /**
   * The gateway's address and prefix length, as in "fd42:5::1/64"; "auto" to choose a random unique-local /64; or "none" for no IPv6. Default none. LXD: ipv6.address.
   */
  address?: string | undefined;
  /**
   * Masquerades outbound traffic with the member's address. Default true for a unique-local subnet, otherwise false. LXD: ipv6.nat.
   */
  nat?: boolean | undefined;
  /**
   * The source address for NAT, instead of the member’s. LXD: ipv6.nat.address.
   */
  natAddress?: string | undefined;
  /**
   * Routes traffic between the subnet and external networks. Default true. LXD: ipv6.routing.
   */
  routing?: boolean | undefined;
  /**
   * Assigns addresses by DHCPv6. Otherwise an instance derives its address from its MAC address (SLAAC), and a reserved address must be configured in the instance. Default false. LXD: ipv6.dhcp.stateful.
   */
  dhcpStateful?: boolean | undefined;
  /**
   * Configures instances by router advertisements and DHCPv6. Default true. LXD: ipv6.dhcp.
   */
  dhcp?: boolean | undefined;
}
/**
 * DNS names for the instances on this network: NAME.NAMESPACE.DOMAIN, and NAME alone within a namespace.
 */
export interface NetworkDns {
  /**
   * The DNS domain of the instances. Default "muster". LXD: dns.domain.
   */
  domain?: string | undefined;
  /**
   * managed: each instance gets a record from its name and namespace. dynamic: the name that the instance sends by DHCP, which it can spoof. none: no records. Default managed. LXD: dns.mode.
   */
  mode?: ('managed' | 'dynamic' | 'none') | undefined;
  /**
   * DNS search domains, after the domain of the instance's namespace. LXD: dns.search.
   *
   * @maxItems 5
   */
  search?: string[] | undefined;
}
/**
 * Low-level settings for the type bridge.
 */
export interface NetworkRaw {
  /**
   * Lines that are appended to the configuration of dnsmasq. Requires a grant in hostAccess of the Cluster. LXD: raw.dnsmasq.
   */
  dnsmasq?: string | undefined;
}
/**
 * A grant for the NICs of some instances.
 */
export interface NetworkGrant {
  /**
   * The instances that get the grant, each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all.
   *
   * @minItems 1
   * @maxItems 500
   */
  instances: string[];
  /**
   * Subnets that may be routed to them, in whole or in part; also the addresses of routed NICs.
   *
   * @maxItems 100
   */
  routes?: string[] | undefined;
  /**
   * Subnets from which NetworkForwards may take their listen address. For this field, NAME in instances is the name of the forward.
   *
   * @maxItems 100
   */
  listenAddresses?: string[] | undefined;
  /**
   * The VLANs on the parent that they may request.
   *
   * @maxItems 100
   */
  vlans?: string[] | undefined;
  /**
   * The highest packet priority that they may set. Default 0.
   */
  maxPriority?: number | undefined;
  /**
   * Limits the grant to the instance with this UID, so that a later one of the same name does not inherit it. Automatic grants have it.
   */
  instanceUID?: string | undefined;
  /**
   * Marks a grant that a request to LXD's API has made for one instance or forward. Deleting that through the same API removes the grant.
   */
  automatic?: boolean | undefined;
}
/**
 * What happens to a connection that no rule of the network's acls matches. No effect without acls.
 */
export interface NetworkAclDefaults {
  ingress?: NetworkAclDefaultsIngress | undefined;
  egress?: NetworkAclDefaultsEgress | undefined;
}
/**
 * For connections to instances.
 */
export interface NetworkAclDefaultsIngress {
  /**
   * Default: the strictest defaultAction of the ACLs. LXD: security.acls.default.ingress.action.
   */
  action?: ('Allow' | 'Drop' | 'Reject') | undefined;
  /**
   * Logs these connections. Default: if an ACL has logDefault. LXD: security.acls.default.ingress.logged.
   */
  log?: boolean | undefined;
}
/**
 * For connections from instances.
 */
export interface NetworkAclDefaultsEgress {
  /**
   * Default: the strictest defaultAction of the ACLs. LXD: security.acls.default.egress.action.
   */
  action?: ('Allow' | 'Drop' | 'Reject') | undefined;
  /**
   * Logs these connections. Default: if an ACL has logDefault. LXD: security.acls.default.egress.logged.
   */
  log?: boolean | undefined;
}
/**
 * Settings for the type ovn.
 */
export interface NetworkOvn {
  /**
   * The Network that connects it to external networks, which must have a spec.uplink. Default: none, so it is isolated. LXD: network.
   */
  uplink?: string | undefined;
}
/**
 * Makes this network an uplink for networks of type ovn. For the types bridge, host-bridge and physical.
 */
export interface NetworkUplink {
  /**
   * IPv4 addresses for OVN routers, each "FIRST-LAST"; a bridge does not lease them to instances. For IPv6, a router derives its own address. LXD: ipv4.ovn.ranges.
   *
   * @maxItems 32
   */
  ovnRanges?: string[] | undefined;
  /**
   * The next-hop router and prefix length, as in "192.0.2.1/24". A bridge is its own gateway. LXD: ipv4.gateway.
   */
  ipv4Gateway?: string | undefined;
  /**
   * The same for IPv6, in a /64. LXD: ipv6.gateway.
   */
  ipv6Gateway?: string | undefined;
  /**
   * The DNS servers for instances on the OVN networks. Default: the gateway. LXD: dns.nameservers.
   *
   * @minItems 1
   * @maxItems 6
   */
  nameservers?: string[] | undefined;
}
/**
 * Each member announces its routes by BGP: subnets without NAT, addresses of its instances, and listen addresses of forwards. Routes from peers are ignored. An OVN network is announced by its uplink.
 */
export interface NetworkBgp {
  /**
   * The AS number of the members; the same in all networks. LXD: core.bgp_asn.
   */
  asn: number;
  /**
   * NIC routes within these subnets are also announced. Default none. LXD: ipv4.routes.external and ipv6.routes.external of a NIC.
   *
   * @maxItems 100
   */
  routes?: string[] | undefined;
  /**
   * The routers. LXD: bgp.peers.
   *
   * @maxItems 64
   */
  peers: NetworkBgpPeer[];
}
/**
 * One router, which the members connect to.
 */
export interface NetworkBgpPeer {
  /**
   * Its IPv4 or IPv6 address.
   */
  address: string;
  /**
   * Its AS number.
   */
  asn: number;
  /**
   * The key of its password in the Secret bgp-passwords of the namespace muster-system.
   */
  passwordKey?: string | undefined;
  /**
   * The BGP hold time: how long either side waits for a message before it closes the session. Default 90.
   */
  holdSeconds?: number | undefined;
  /**
   * The members that peer with it, such as those in one rack. Default all.
   *
   * @maxItems 1000
   */
  members?: string[] | undefined;
}
/**
 * The state on one member.
 */
export interface NetworkMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * The parent interface on this member. A member without a parent does not take part in such a network. LXD: parent.
   */
  parent?: string | undefined;
  /**
   * The member's tunnel endpoint. Default: the address at which other members reach it. LXD: tunnel.NAME.local.
   */
  tunnelAddress?: string | undefined;
  bgp?: NetworkMemberBgp | undefined;
  /**
   * Host interfaces to add to the bridge as ports. They must have no address. LXD: bridge.external_interfaces.
   *
   * @maxItems 32
   */
  externalInterfaces?: string[] | undefined;
}
/**
 * The next hops that this member announces. Default: its local address in the session, for prefixes of that family; prefixes of the other family are then not announced.
 */
export interface NetworkMemberBgp {
  /**
   * For IPv4 prefixes. LXD: bgp.ipv4.nexthop.
   */
  ipv4NextHop?: string | undefined;
  /**
   * For IPv6 prefixes. LXD: bgp.ipv6.nexthop.
   */
  ipv6NextHop?: string | undefined;
}
/**
 * What the members and the controllers report.
 */
export interface NetworkStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The gateway's IPv4 address and prefix length; absent without IPv4.
   */
  ipv4Address?: string | undefined;
  /**
   * The gateway's IPv6 address and prefix length; absent without IPv6.
   */
  ipv6Address?: string | undefined;
  /**
   * The VNI or key of its tunnels.
   */
  tunnelId?: number | undefined;
  ovn?: NetworkStatusOvn | undefined;
  /**
   * Present while its tunnels are encrypted. The UDP port that carries them.
   */
  wireGuardPort?: number | undefined;
  /**
   * For bridges that span the members: each member's own addresses on the network. All members share the gateway address, which is not forwarded between them.
   */
  nodes?: NetworkStatusNode[] | undefined;
  /**
   * The entries of spec.peers that also list this network, and have the same type and scope.
   */
  peers?: string[] | undefined;
  /**
   * The network on each member. Each entry is written by that member.
   */
  members?: NetworkStatusMember[] | undefined;
  /**
   * Allocated is True once the subnet is chosen; Peered when all peers list this network; Ready when every online member reports Created; InUse while an instance or a profile refers to the network.
   */
  conditions?: Condition[] | undefined;
}
/**
 * For the type ovn: its external connectivity.
 */
export interface NetworkStatusOvn {
  /**
   * The uplink Network.
   */
  uplink: string;
  /**
   * The IPv4 address of its router on the uplink.
   */
  ipv4Address?: string | undefined;
  /**
   * The IPv6 address of its router on the uplink.
   */
  ipv6Address?: string | undefined;
  /**
   * The gateway members. The first one that is alive carries all traffic.
   */
  gateways?: string[] | undefined;
}
/**
 * One member as a host of the network.
 */
export interface NetworkStatusNode {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * The MAC address of its bridge.
   */
  hwaddr: string;
  /**
   * Its own IPv4 address; absent without IPv4, or when none is left.
   */
  ipv4Address?: string | undefined;
  /**
   * Its own IPv6 address.
   */
  ipv6Address?: string | undefined;
  /**
   * Its tunnel endpoint.
   */
  tunnelAddress?: string | undefined;
}
/**
 * The state on one member.
 */
export interface NetworkStatusMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * Pending: being created. Created: usable. Errored: creation failed, and will be retried. Deleting: being removed.
   */
  state: 'Created' | 'Pending' | 'Errored' | 'Deleting';
  /**
   * The metadata.generation that the member has applied, or tried to apply.
   */
  observedGeneration?: number | undefined;
  /**
   * What went wrong, or what the member is waiting for.
   */
  message?: string | undefined;
  /**
   * Which of this network's traffic a host firewall drops, and how to fix that.
   */
  firewall?: string | undefined;
  /**
   * This member's first probes of its tunnels have not ended.
   */
  probing?: boolean | undefined;
  /**
   * For OVN, the address at which this member responds to probes through the tunnels.
   */
  probeAddress?: string | undefined;
  /**
   * The members that this one's probes do not reach through the tunnels, whether or not they are online.
   */
  unreachable?: NetworkStatusMemberUnreachable[] | undefined;
  /**
   * The sessions of this member with the routers of spec.bgp.
   */
  bgpPeers?: NetworkStatusMemberBgpPeer[] | undefined;
}
/**
 * One member.
 */
export interface NetworkStatusMemberUnreachable {
  /**
   * Its name.
   */
  member: string;
  /**
   * What the probes show, and the likely cause.
   */
  message: string;
}
/**
 * One session.
 */
export interface NetworkStatusMemberBgpPeer {
  /**
   * The router's address.
   */
  address: string;
  /**
   * The session's state. Connecting: the router has not accepted it yet. Failed: no connection is attempted; see message.
   */
  state: 'Established' | 'Connecting' | 'Failed';
  /**
   * Why it failed.
   */
  message?: string | undefined;
}
