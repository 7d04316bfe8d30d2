// generated from crds/network.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A network that instances are attached to, on every member under the same name. A bridge has the same subnet and gateway everywhere; bridge.mode says whether it spans the members.
 */
export interface Network {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkSpec;
  status?: NetworkStatus | undefined;
}
/**
 * The network that you want.
 */
export interface NetworkSpec {
  /**
   * bridge: a bridge on each member. ovn: a virtual network over all members. The others put cards on a parent, an interface that the member has. host-bridge: as ports of it. macvlan: beside it, each with its own MAC address. ipvlan: beside it, with its MAC address. physical: one container gets the parent itself. routed: the member routes fixed addresses to them. Cannot be changed.
   */
  type: 'bridge' | 'ovn' | 'macvlan' | 'sriov' | 'physical' | 'host-bridge' | 'ipvlan' | 'routed';
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * The parent on each member that has none of its own in members. LXD: parent.
   */
  parent?: string | undefined;
  /**
   * The VLAN of the parent that cards are in. Default: none, frames are untagged. LXD: vlan.
   */
  vlan?: number | undefined;
  /**
   * The largest packet of cards on a parent, in bytes. Default: the parent's. LXD: mtu.
   */
  mtu?: number | undefined;
  bridge?: NetworkBridge | undefined;
  ipv4?: NetworkIpv4 | undefined;
  ipv6?: NetworkIpv6 | undefined;
  dns?: NetworkDns | undefined;
  /**
   * The namespaces whose instances may be attached. With this list the network is private: nothing passes between it and other networks of the cluster, but for its peers and forwards. Default: all may. LXD: restricted.networks.access of a project.
   *
   * @minItems 1
   * @maxItems 1000
   */
  namespaces?: string[] | undefined;
  /**
   * Networks of the same type whose instances reach those of this one directly, and find them by name. It holds once each names the other. LXD: network peers.
   *
   * @maxItems 100
   */
  peers?: string[] | undefined;
  /**
   * What network cards may ask for beyond addresses of their own. What is taken back ends at once. LXD: restricted.networks.subnets of a project.
   *
   * @maxItems 500
   */
  grants?: NetworkGrant[] | undefined;
  /**
   * NetworkACLs of the namespace muster-system that guard every card on this network. No other ACL can allow what they forbid. While one is missing, nothing passes. LXD: security.acls.
   *
   * @maxItems 16
   */
  acls?: string[] | undefined;
  ovn?: NetworkOvn | undefined;
  uplink?: NetworkUplink | undefined;
  bgp?: NetworkBgp | undefined;
  /**
   * Instances that may send with any MAC and IP address on this network and act as its router or DHCP server, such as gateways, each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all. Every other one sends only with the addresses that are its own: its MAC address, the IP address that it was lent or that is reserved for it, and the IPv6 address that follows from its MAC address. Default none. LXD: security.mac_filtering, security.ipv4_filtering, security.ipv6_filtering, which are always on here.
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
   * What differs from member to member. A member without an entry uses the defaults.
   *
   * @maxItems 1000
   */
  members?: NetworkMember[] | undefined;
}
/**
 * Settings of type bridge.
 */
export interface NetworkBridge {
  /**
   * native: the kernel's own bridge. openvswitch: an Open vSwitch bridge. Default native. LXD: bridge.driver.
   */
  driver?: ('native' | 'openvswitch') | undefined;
  /**
   * standard: each member has a bridge by itself, and its instances do not reach those of others. Every other mode makes one network of all, in which an instance keeps its addresses when it moves. vxlan, gre: joined by tunnels between all members. fan: as vxlan, and an instance gets an address that tells the member on which it began. external: joined by the externalInterfaces of the members. Default standard. LXD: bridge.mode, tunnel.NAME.protocol.
   */
  mode?: ('standard' | 'vxlan' | 'gre' | 'fan' | 'external') | undefined;
  /**
   * What tells its packets from those of other networks: the VNI of VXLAN, the key of GRE. By default a free one is chosen, which is in status.tunnelId. LXD: tunnel.NAME.id.
   */
  tunnelId?: number | undefined;
  /**
   * The UDP port of VXLAN. Default 4789. LXD: tunnel.NAME.port.
   */
  tunnelPort?: number | undefined;
  /**
   * The largest packet, in bytes; 1280 to 9216. Default 1500, less what a tunnel needs of that. LXD: bridge.mtu.
   */
  mtu?: number | undefined;
  /**
   * The bridge's MAC address. By default worked out from the cluster and the network, so that it is the same on every member and survives a restart. Only in the mode standard. LXD: bridge.hwaddr.
   */
  hwaddr?: string | undefined;
}
/**
 * The IPv4 subnet.
 */
export interface NetworkIpv4 {
  /**
   * The gateway's address and the subnet's size as in "10.5.0.1/24"; "auto" to have a free private /24 chosen (a /20 if it spans the members, 240.0.0.1/8 for a fan); "none" for no IPv4. Default auto. The choice made is in status.ipv4Address and stays. LXD: ipv4.address, fan.overlay_subnet.
   */
  address?: string | undefined;
  /**
   * Whether what leaves the subnet gets the member's own address, so that instances reach the world. Default true. LXD: ipv4.nat.
   */
  nat?: boolean | undefined;
  /**
   * The address that it gets in place of the member’s. LXD: ipv4.nat.address.
   */
  natAddress?: string | undefined;
  /**
   * Whether anything passes between the subnet and the world. Default true. LXD: ipv4.routing.
   */
  routing?: boolean | undefined;
  /**
   * Whether instances get their address by DHCP. Default true. LXD: ipv4.dhcp.
   */
  dhcp?: boolean | undefined;
  /**
   * The addresses to give out, each "FIRST-LAST". Default: all of the subnet but the gateway. LXD: ipv4.dhcp.ranges.
   *
   * @maxItems 32
   */
  dhcpRanges?: string[] | undefined;
  /**
   * For how long an address is lent, in seconds; at least 120, default 3600. LXD: ipv4.dhcp.expiry.
   */
  dhcpExpirySeconds?: number | undefined;
}
/**
 * The IPv6 subnet.
 */
export interface NetworkIpv6 {
  /**
   * The gateway's address and the subnet's size as in "fd42:5::1/64"; "auto" to have a random unique-local /64 chosen; "none" for no IPv6. Default none. LXD: ipv6.address.
   */
  address?: string | undefined;
  /**
   * Whether what leaves the subnet gets the member's own address. Default true with a unique-local subnet, else false. LXD: ipv6.nat.
   */
  nat?: boolean | undefined;
  /**
   * The address that it gets in place of the member’s. LXD: ipv6.nat.address.
   */
  natAddress?: string | undefined;
  /**
   * Whether anything passes between the subnet and the world. Default true. LXD: ipv6.routing.
   */
  routing?: boolean | undefined;
  /**
   * Whether DHCPv6 hands out the addresses. Otherwise an instance makes its own from its MAC address, and one that is reserved for it has to be set inside. Default false. LXD: ipv6.dhcp.stateful.
   */
  dhcpStateful?: boolean | undefined;
  /**
   * Whether router advertisements and DHCPv6 tell instances their address. Default true. LXD: ipv6.dhcp.
   */
  dhcp?: boolean | undefined;
}
/**
 * Names for the instances on this network: NAME.NAMESPACE.DOMAIN, and NAME alone within a namespace.
 */
export interface NetworkDns {
  /**
   * The domain in which instances are found by name. Default "muster". LXD: dns.domain.
   */
  domain?: string | undefined;
  /**
   * managed: a name for each instance, by its own name and namespace. dynamic: the name that the instance tells, which could be another's. none: no names. Default managed. LXD: dns.mode.
   */
  mode?: ('managed' | 'dynamic' | 'none') | undefined;
  /**
   * Domains in which instances look for a name after that of their namespace. LXD: dns.search.
   *
   * @maxItems 5
   */
  search?: string[] | undefined;
}
/**
 * What the cards of some instances may have.
 */
export interface NetworkGrant {
  /**
   * Which ones, each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all.
   *
   * @minItems 1
   * @maxItems 500
   */
  instances: string[];
  /**
   * Subnets that may be routed to them, whole or in parts; also the addresses of routed cards.
   *
   * @maxItems 100
   */
  routes?: string[] | undefined;
  /**
   * Subnets from which NetworkForwards may take their listen address. For these, NAME in instances is that of the forward.
   *
   * @maxItems 100
   */
  listenAddresses?: string[] | undefined;
  /**
   * The VLANs of the parent that they may ask for.
   *
   * @maxItems 100
   */
  vlans?: string[] | undefined;
  /**
   * The highest priority that they may give their packets. Default 0.
   */
  maxPriority?: number | undefined;
}
/**
 * Settings of type ovn.
 */
export interface NetworkOvn {
  /**
   * The Network through which it reaches the world, which has a spec.uplink. Default: none, it is closed. LXD: network.
   */
  uplink?: string | undefined;
}
/**
 * Makes it a way out for networks of type ovn. For the types bridge, host-bridge and physical.
 */
export interface NetworkUplink {
  /**
   * IPv4 addresses for their routers, each "FIRST-LAST"; a bridge lends none of them. For IPv6 a router makes its own. LXD: ipv4.ovn.ranges.
   *
   * @maxItems 32
   */
  ovnRanges?: string[] | undefined;
  /**
   * The next router and the size of its subnet, as in "192.0.2.1/24". A bridge is its own. LXD: ipv4.gateway.
   */
  ipv4Gateway?: string | undefined;
  /**
   * The same for IPv6, in a /64. LXD: ipv6.gateway.
   */
  ipv6Gateway?: string | undefined;
  /**
   * The DNS servers that their instances are told. Default: the gateway. LXD: dns.nameservers.
   *
   * @minItems 1
   * @maxItems 6
   */
  nameservers?: string[] | undefined;
}
/**
 * Each member tells routers what is reached through it: subnets without NAT, addresses of its instances, and listen addresses of forwards. What routers tell is ignored. An OVN network is announced by its uplink.
 */
export interface NetworkBgp {
  /**
   * The AS number of the members; the same in all networks. LXD: core.bgp_asn.
   */
  asn: number;
  /**
   * Routes of cards that lie within these subnets are announced too. Default none. LXD: ipv4.routes.external and ipv6.routes.external of a card.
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
   * After how many seconds of silence either side gives up the other. Default 90.
   */
  holdSeconds?: number | undefined;
  /**
   * The members that talk to it, such as those of one rack. Default all.
   *
   * @maxItems 1000
   */
  members?: string[] | undefined;
}
/**
 * One member's part.
 */
export interface NetworkMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * The interface of the member that cards are put on. A member without one takes no part in such a network. LXD: parent.
   */
  parent?: string | undefined;
  /**
   * The address of the member at which its tunnels end. Default: the one by which other members reach it. LXD: tunnel.NAME.local.
   */
  tunnelAddress?: string | undefined;
  bgp?: NetworkMemberBgp | undefined;
  /**
   * Interfaces of the member that become ports of the bridge. They must have no address. LXD: bridge.external_interfaces.
   *
   * @maxItems 32
   */
  externalInterfaces?: string[] | undefined;
}
/**
 * Where routers are to send what this member announces. Default: its end of the session, for prefixes of that family; those of the other family are then left out.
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
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * The gateway's IPv4 address and the subnet's size; absent without IPv4.
   */
  ipv4Address?: string | undefined;
  /**
   * The gateway's IPv6 address and the subnet's size; absent without IPv6.
   */
  ipv6Address?: string | undefined;
  /**
   * The VNI or key of its tunnels.
   */
  tunnelId?: number | undefined;
  ovn?: NetworkStatusOvn | undefined;
  /**
   * Of bridges that are joined: what each member is called in the network. The gateway's address is that of all, and does not pass between them.
   */
  nodes?: NetworkStatusNode[] | undefined;
  /**
   * Those of spec.peers that name this network too, and are of its type and reach.
   */
  peers?: string[] | undefined;
  /**
   * The network on each member. Each entry is written by that member.
   */
  members?: NetworkStatusMember[] | undefined;
  /**
   * Allocated is True once the subnet is chosen; Peered when all peers answer; Ready when every member that is online has Created its part; InUse while an instance or a profile names the network. Each condition has one owner and says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
/**
 * Of type ovn, how it reaches the world.
 */
export interface NetworkStatusOvn {
  /**
   * The Network that it uses for it.
   */
  uplink: string;
  /**
   * The IPv4 address of its router there.
   */
  ipv4Address?: string | undefined;
  /**
   * The IPv6 address of its router there.
   */
  ipv6Address?: string | undefined;
  /**
   * The members over which it leaves. The first that is alive carries all.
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
   * Where its tunnels end.
   */
  tunnelAddress?: string | undefined;
}
/**
 * One member's part.
 */
export interface NetworkStatusMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * Pending: being made. Created: usable. Errored: it could not be made; tried again. Deleting: being taken down.
   */
  state: 'Created' | 'Pending' | 'Errored' | 'Deleting';
  /**
   * The metadata.generation that the member has carried out, or tried to.
   */
  observedGeneration?: number | undefined;
  /**
   * What went wrong or is being waited for, in one sentence.
   */
  message?: string | undefined;
  /**
   * What a firewall of the host drops of this network's traffic, and what would help.
   */
  firewall?: string | undefined;
  /**
   * The sessions of this member with the routers of spec.bgp.
   */
  bgpPeers?: NetworkStatusMemberBgpPeer[] | undefined;
}
/**
 * One session.
 */
export interface NetworkStatusMemberBgpPeer {
  /**
   * That of the router.
   */
  address: string;
  /**
   * Connecting: the router has not accepted it yet. Failed: it is not tried; see message.
   */
  state: 'Established' | 'Connecting' | 'Failed';
  /**
   * Why it has failed.
   */
  message?: string | undefined;
}
