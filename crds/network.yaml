apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networks.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: Network
    listKind: NetworkList
    plural: networks
    singular: network
    shortNames: [net]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .spec.type
      additionalPrinterColumns:
        - name: Type
          type: string
          description: bridge, ovn and so on.
          jsonPath: .spec.type
        - name: Mode
          type: string
          description: How the members' bridges are connected, if at all.
          jsonPath: .spec.bridge.mode
        - name: IPv4
          type: string
          description: The gateway's IPv4 address and prefix length.
          jsonPath: .status.ipv4Address
        - name: Ready
          type: string
          description: Whether it exists on every member.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: In-Use
          type: string
          description: Whether something refers to it.
          jsonPath: .status.conditions[?(@.type=="InUse")].status
        - name: IPv6
          type: string
          description: The gateway's IPv6 address and prefix length.
          jsonPath: .status.ipv6Address
          priority: 1
        - name: Members
          type: string
          description: The members that have reported their state.
          jsonPath: .status.members[*].name
          priority: 1
        - name: Message
          type: string
          description: Why the network is not ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: state, loss: the subnet that was chosen for it }
          description: >-
            A network for instances, with the same name on every member. A bridge has the same subnet and gateway everywhere;
            bridge.mode controls whether it spans the members.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Network.
              type: string
            metadata:
              description: >-
                The name is also the interface name on each member, so it has at most 15 characters. A bridge named lo, all or
                default gets a generated interface name.
              type: object
              properties:
                name:
                  description: 2 to 15 lower-case letters, digits, dots and dashes, beginning with a letter.
                  type: string
                  minLength: 2
                  maxLength: 15
                  pattern: ^[a-z]([a-z0-9.-]*[a-z0-9])?$
            spec:
              description: The desired network.
              type: object
              required: [type]
              x-kubernetes-validations:
                - rule: self.type in ['bridge', 'ovn'] || !(has(self.bridge) || has(self.ipv4) || has(self.ipv6) || has(self.dns))
                  message: >-
                    bridge, ipv4, ipv6 and dns are for the types bridge and ovn; on a parent interface, addresses and names come
                    from the parent's network
                - rule: "!(self.type in ['bridge', 'ovn']) || !(has(self.parent) || has(self.vlan) || has(self.mtu) || (has(self.members) && self.members.exists(m, has(m.parent))))"
                  message: parent, vlan and mtu are not for the types bridge and ovn; a bridge has bridge.mtu and members[].externalInterfaces
                - rule: self.type == 'bridge' || !has(self.members) || !self.members.exists(m, has(m.externalInterfaces))
                  message: externalInterfaces are for the type bridge
                - rule: self.type == 'bridge' || !has(self.raw) || !has(self.raw.dnsmasq)
                  message: raw.dnsmasq is for the type bridge
                - rule: self.type != 'ovn' || !has(self.bgp)
                  message: an OVN network is announced to the peers of its uplink; set bgp there
                - rule: self.type != 'routed' || !has(self.vlan)
                  message: a routed network has no vlan; use the host's VLAN interface as its parent
                - rule: self.type != 'p2p' || !(has(self.parent) || has(self.vlan) || has(self.members))
                  message: a p2p network has no parent, vlan or members
                - rule: self.type == 'ovn' || !has(self.ovn)
                  message: ovn is for the type ovn
                - rule: self.type in ['bridge', 'host-bridge', 'physical'] || !has(self.uplink)
                  message: uplink is for the types bridge, host-bridge and physical; a network of type ovn names one in ovn.uplink
                - rule: self.type != 'bridge' || !has(self.uplink) || !(has(self.uplink.ipv4Gateway) || has(self.uplink.ipv6Gateway))
                  message: a bridge is its own gateway; remove uplink.ipv4Gateway and uplink.ipv6Gateway
                - rule: self.type != 'ovn' || !(has(self.members) || (has(self.bridge) && has(self.bridge.mode)))
                  message: members and bridge.mode are not for the type ovn; set tunnel endpoints in spec.ovn of each Member
                - rule: "!has(self.acls) || self.type in ['bridge', 'ovn']"
                  message: acls work only on networks of type bridge and ovn
                - rule: "!has(self.peers) || self.type in ['bridge', 'ovn']"
                  message: >-
                    peers are for the types bridge and ovn; on a parent interface, the parent's network decides what is reachable
                - rule: self.type == 'bridge' || !has(self.members) || !self.members.exists(m, has(m.tunnelAddress))
                  message: tunnelAddress is for the type bridge
                - rule: "!(self.type in ['bridge', 'ovn']) || !has(self.grants) || !self.grants.exists(g, has(g.vlans) && size(g.vlans) > 0)"
                  message: the types bridge and ovn have no vlans to grant; use host-bridge or macvlan
              properties:
                type:
                  description: >-
                    bridge: a managed bridge on each member. ovn: a virtual network that spans all members. The other types attach
                    NICs to a parent, an existing host interface. host-bridge: as ports of an existing bridge. macvlan: each with
                    its own MAC address. ipvlan: with the parent's MAC address. physical: one container gets the parent itself.
                    routed: the host routes fixed addresses to the NICs. p2p: each NIC is a bare link to its host, without a
                    parent. Cannot be changed.
                  type: string
                  enum: [bridge, ovn, macvlan, sriov, physical, host-bridge, ipvlan, routed, p2p]
                  x-muster-served: [bridge, ovn, macvlan, physical, host-bridge, ipvlan, routed, p2p]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the type of a network cannot be changed; create a new network
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                parent:
                  description: >-
                    The parent interface on members that have none in members. LXD: parent.
                  type: string
                  x-muster-ref: none
                  maxLength: 15
                  pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                vlan:
                  description: >-
                    The VLAN on the parent interface. Default: none, so frames are untagged. LXD: vlan.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 4094
                mtu:
                  description: >-
                    The MTU of NICs on a parent interface, in bytes. Default: the parent's. LXD: mtu.
                  type: integer
                  format: int32
                  minimum: 1280
                  maximum: 9216
                bridge:
                  description: Settings for the type bridge.
                  type: object
                  x-kubernetes-validations:
                    - rule: "!has(self.hwaddr) || !has(self.mode) || self.mode == 'standard'"
                      message: bridges that span members each have their own MAC address; remove hwaddr, or use the mode standard
                    - rule: "!has(self.tunnelId) || has(self.mode) && self.mode in ['vxlan', 'gre', 'fan']"
                      message: tunnelId is for the modes vxlan, gre and fan
                    - rule: "!has(self.tunnelPort) || has(self.mode) && self.mode in ['vxlan', 'fan']"
                      message: tunnelPort is for the modes vxlan and fan
                  properties:
                    driver:
                      description: >-
                        native: a Linux kernel bridge. openvswitch: an Open vSwitch bridge. Default native. LXD: bridge.driver.
                      type: string
                      enum: [native, openvswitch]
                      x-muster-served: [native]
                    mode:
                      description: >-
                        standard: each member has a separate bridge, whose instances cannot reach those on other members. All
                        other modes form one network across the members, in which an instance keeps its addresses when it moves.
                        vxlan, gre: connected by tunnels between all members. fan: like vxlan, and an instance's address
                        identifies the member on which it was created. external: connected through the members'
                        externalInterfaces. Default standard. LXD: bridge.mode, tunnel.NAME.protocol.
                      type: string
                      enum: [standard, vxlan, gre, fan, external]
                    tunnelId:
                      description: >-
                        The VXLAN VNI or GRE key. By default a free one is chosen, and shown in status.tunnelId. LXD:
                        tunnel.NAME.id.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 16777215
                    tunnelPort:
                      description: 'The UDP port of VXLAN. Default 4789. LXD: tunnel.NAME.port.'
                      type: integer
                      format: int32
                      minimum: 1024
                      maximum: 65535
                    mtu:
                      description: >-
                        The MTU, in bytes; 1280 to 9216. Default 1500, minus any tunnel overhead. LXD: bridge.mtu.
                      type: integer
                      format: int32
                      minimum: 1280
                      maximum: 9216
                    hwaddr:
                      description: >-
                        The bridge's MAC address. By default it is derived from the cluster and the network, so it is the same on
                        every member and after a restart. Only in the mode standard. LXD: bridge.hwaddr.
                      type: string
                      x-muster-ref: none
                      pattern: ^[0-9a-f][02468ace](:[0-9a-f]{2}){5}$
                ipv4:
                  description: The IPv4 subnet.
                  type: object
                  x-kubernetes-validations:
                    - rule: '!has(self.natAddress) || !has(self.nat) || self.nat'
                      message: natAddress has no effect without nat; remove one of the two
                  properties:
                    address:
                      description: >-
                        The gateway's address and prefix length, as in "10.5.0.1/24"; "auto" to choose a free private /24 (a /20
                        if the network spans the members, 240.0.0.1/8 for a fan); or "none" for no IPv4. Default auto. The chosen
                        subnet is in status.ipv4Address, and does not change. LXD: ipv4.address, fan.overlay_subnet.
                      type: string
                      x-muster-ref: none
                      pattern: ^(auto|none|((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])/([89]|[12][0-9]|30))$
                    nat:
                      description: >-
                        Masquerades outbound traffic with the member's address, so that instances can reach external networks.
                        Default true. LXD: ipv4.nat.
                      type: boolean
                    natAddress:
                      description: >-
                        The source address for NAT, instead of the member’s. LXD: ipv4.nat.address.
                      type: string
                      format: ipv4
                      pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                    routing:
                      description: >-
                        Routes traffic between the subnet and external networks. Default true. LXD: ipv4.routing.
                      type: boolean
                    dhcp:
                      description: >-
                        Whether instances get their address by DHCP. Default true. LXD: ipv4.dhcp.
                      type: boolean
                    dhcpRanges:
                      description: >-
                        The DHCP ranges, each "FIRST-LAST". Default: the whole subnet except the gateway. LXD: ipv4.dhcp.ranges.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        description: FIRST-LAST, both within the subnet.
                        type: string
                        x-muster-ref: none
                        pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])-((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                    dhcpExpirySeconds:
                      description: >-
                        The DHCP lease time, in seconds; at least 120, default 3600. LXD: ipv4.dhcp.expiry.
                      type: integer
                      format: int32
                      minimum: 120
                      maximum: 31536000
                ipv6:
                  description: The IPv6 subnet.
                  type: object
                  x-kubernetes-validations:
                    - rule: '!has(self.natAddress) || !has(self.nat) || self.nat'
                      message: natAddress has no effect without nat; remove one of the two
                  properties:
                    address:
                      description: >-
                        The gateway's address and prefix length, as in "fd42:5::1/64"; "auto" to choose a random unique-local /64;
                        or "none" for no IPv6. Default none. LXD: ipv6.address.
                      type: string
                      x-muster-ref: none
                      maxLength: 43
                      pattern: ^(auto|none|[0-9A-Fa-f:]*:[0-9A-Fa-f:.]*/([1-9][0-9]|1[01][0-9]|12[0-6]))$
                    nat:
                      description: >-
                        Masquerades outbound traffic with the member's address. Default true for a unique-local subnet, otherwise
                        false. LXD: ipv6.nat.
                      type: boolean
                    natAddress:
                      description: >-
                        The source address for NAT, instead of the member’s. LXD: ipv6.nat.address.
                      type: string
                      format: ipv6
                      pattern: ^[0-9a-f:]{3,39}$
                    routing:
                      description: >-
                        Routes traffic between the subnet and external networks. Default true. LXD: ipv6.routing.
                      type: boolean
                    dhcpStateful:
                      description: >-
                        Assigns addresses by DHCPv6. Otherwise an instance derives its address from its MAC address (SLAAC), and a
                        reserved address must be configured in the instance. Default false. LXD: ipv6.dhcp.stateful.
                      type: boolean
                    dhcp:
                      description: >-
                        Configures instances by router advertisements and DHCPv6. Default true. LXD: ipv6.dhcp.
                      type: boolean
                dns:
                  description: >-
                    DNS names for the instances on this network: NAME.NAMESPACE.DOMAIN, and NAME alone within a namespace.
                  type: object
                  properties:
                    domain:
                      description: >-
                        The DNS domain of the instances. Default "muster". LXD: dns.domain.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                    mode:
                      description: >-
                        managed: each instance gets a record from its name and namespace. dynamic: the name that the instance
                        sends by DHCP, which it can spoof. none: no records. Default managed. LXD: dns.mode.
                      type: string
                      enum: [managed, dynamic, none]
                      x-muster-served: [managed, none]
                    search:
                      description: >-
                        DNS search domains, after the domain of the instance's namespace. LXD: dns.search.
                      type: array
                      maxItems: 5
                      x-kubernetes-list-type: atomic
                      items:
                        description: A domain.
                        type: string
                        x-muster-ref: none
                        maxLength: 40
                        pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                raw:
                  description: Low-level settings for the type bridge.
                  type: object
                  properties:
                    dnsmasq:
                      description: >-
                        Lines that are appended to the configuration of dnsmasq. Requires a grant in hostAccess of the Cluster. LXD:
                        raw.dnsmasq.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                namespaces:
                  description: >-
                    The namespaces whose instances may use the network. With this list the network is private: no traffic passes
                    between it and the cluster's other networks, except for its peers and forwards. Default: all namespaces. LXD:
                    restricted.networks.access of a project.
                  type: array
                  minItems: 1
                  maxItems: 1000
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a namespace.
                    type: string
                    x-muster-ref: { kind: Namespace, right: none, rename: follow, deletion: warn }
                    maxLength: 63
                    pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                peers:
                  description: >-
                    Networks of the same type whose instances can reach this network's instances directly, and resolve their
                    names. A peering takes effect once each network lists the other. LXD: network peers.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Network.
                    type: string
                    x-muster-ref: { kind: Network, right: none, rename: follow }
                    maxLength: 15
                    pattern: ^[a-z]([a-z0-9.-]*[a-z0-9])?$
                grants:
                  description: >-
                    What NICs may request in addition to their own addresses. Revoking a grant takes effect immediately. LXD:
                    restricted.networks.subnets of a project.
                  type: array
                  maxItems: 500
                  items:
                    description: A grant for the NICs of some instances.
                    type: object
                    required: [instances]
                    properties:
                      instances:
                        description: The instances that get the grant, each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all.
                        type: array
                        minItems: 1
                        maxItems: 500
                        x-kubernetes-list-type: set
                        items:
                          description: NAMESPACE/NAME, NAMESPACE/* or *.
                          type: string
                          x-muster-ref: { kind: Instance, right: none, form: key, rename: warn }
                          maxLength: 127
                          pattern: ^(\*|[a-z0-9]([a-z0-9-]*[a-z0-9])?/(\*|[a-z]([a-z0-9-]*[a-z0-9])?))$
                      routes:
                        description: Subnets that may be routed to them, in whole or in part; also the addresses of routed NICs.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An IPv4 or IPv6 subnet.
                          type: string
                          maxLength: 43
                          format: cidr
                      listenAddresses:
                        description: >-
                          Subnets from which NetworkForwards may take their listen address. For this field, NAME in instances is
                          the name of the forward.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An IPv4 or IPv6 subnet.
                          type: string
                          maxLength: 43
                          format: cidr
                      vlans:
                        description: The VLANs on the parent that they may request.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An ID such as "10", or a range such as "100-199".
                          type: string
                          x-muster-ref: none
                          pattern: ^[1-9][0-9]{0,3}(-[1-9][0-9]{0,3})?$
                      maxPriority:
                        description: The highest packet priority that they may set. Default 0.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                      instanceUID:
                        description: >-
                          Limits the grant to the instance with this UID, so that a later one of the same name does not inherit it.
                          Automatic grants have it.
                        type: string
                        x-muster-ref: none
                        maxLength: 64
                      automatic:
                        description: >-
                          Marks a grant that a request to LXD's API has made for one instance or forward. Deleting that through the
                          same API removes the grant.
                        type: boolean
                acls:
                  description: >-
                    NetworkACLs in the namespace muster-system that apply to every NIC on this network. No other ACL can allow
                    what they deny. While one is missing, all traffic is dropped. "default/NAME" names one in the namespace
                    default, which then only those who may edit this Network can change. LXD: security.acls.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a NetworkACL, or default/NAME.
                    type: string
                    x-muster-ref:
                      {
                        kind: NetworkACL,
                        right: none,
                        namespace: muster-system,
                        rename: follow,
                        deletion: warn,
                      }
                    maxLength: 253
                    pattern: ^(default/)?[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                aclDefaults:
                  description: What happens to a connection that no rule of the network's acls matches. No effect without acls.
                  type: object
                  properties:
                    ingress:
                      description: For connections to instances.
                      type: object
                      properties:
                        action:
                          description: >-
                            Default: the strictest defaultAction of the ACLs. LXD: security.acls.default.ingress.action.
                          type: string
                          enum: [Allow, Drop, Reject]
                        log:
                          description: >-
                            Logs these connections. Default: if an ACL has logDefault. LXD: security.acls.default.ingress.logged.
                          type: boolean
                    egress:
                      description: For connections from instances.
                      type: object
                      properties:
                        action:
                          description: >-
                            Default: the strictest defaultAction of the ACLs. LXD: security.acls.default.egress.action.
                          type: string
                          enum: [Allow, Drop, Reject]
                        log:
                          description: >-
                            Logs these connections. Default: if an ACL has logDefault. LXD: security.acls.default.egress.logged.
                          type: boolean
                ovn:
                  description: Settings for the type ovn.
                  type: object
                  properties:
                    uplink:
                      description: >-
                        The Network that connects it to external networks, which must have a spec.uplink. Default: none, so it is
                        isolated. LXD: network.
                      type: string
                      x-muster-ref: { kind: Network, right: none, deletion: block }
                      maxLength: 15
                      pattern: ^[a-z]([a-z0-9.-]*[a-z0-9])?$
                uplink:
                  description: >-
                    Makes this network an uplink for networks of type ovn. For the types bridge, host-bridge and physical.
                  type: object
                  properties:
                    ovnRanges:
                      description: >-
                        IPv4 addresses for OVN routers, each "FIRST-LAST"; a bridge does not lease them to instances. For IPv6, a
                        router derives its own address. LXD: ipv4.ovn.ranges.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        description: FIRST-LAST, both within the subnet.
                        type: string
                        x-muster-ref: none
                        pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])-((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                    ipv4Gateway:
                      description: >-
                        The next-hop router and prefix length, as in "192.0.2.1/24". A bridge is its own gateway. LXD:
                        ipv4.gateway.
                      type: string
                      x-muster-ref: none
                      pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])/([89]|[12][0-9]|30)$
                    ipv6Gateway:
                      description: 'The same for IPv6, in a /64. LXD: ipv6.gateway.'
                      type: string
                      maxLength: 43
                      format: cidr
                      pattern: ^[0-9a-f:]+/64$
                    nameservers:
                      description: >-
                        The DNS servers for instances on the OVN networks. Default: the gateway. LXD: dns.nameservers.
                      type: array
                      minItems: 1
                      maxItems: 6
                      x-kubernetes-list-type: atomic
                      items:
                        description: An IPv4 or IPv6 address.
                        type: string
                        x-muster-ref: none
                        maxLength: 39
                        x-kubernetes-validations:
                          - rule: isIP(self)
                            message: must be an IPv4 or IPv6 address
                bgp:
                  description: >-
                    Each member announces its routes by BGP: subnets without NAT, addresses of its instances, and listen addresses
                    of forwards. Routes from peers are ignored. An OVN network is announced by its uplink.
                  type: object
                  required: [asn, peers]
                  properties:
                    asn:
                      description: 'The AS number of the members; the same in all networks. LXD: core.bgp_asn.'
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 4294967294
                    routes:
                      description: >-
                        NIC routes within these subnets are also announced. Default none. LXD: ipv4.routes.external and
                        ipv6.routes.external of a NIC.
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: set
                      items:
                        description: An IPv4 or IPv6 subnet.
                        type: string
                        maxLength: 43
                        format: cidr
                    peers:
                      description: 'The routers. LXD: bgp.peers.'
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [address]
                      items:
                        description: One router, which the members connect to.
                        type: object
                        required: [address, asn]
                        properties:
                          address:
                            description: Its IPv4 or IPv6 address.
                            type: string
                            maxLength: 39
                            format: ip
                            pattern: ^[0-9A-Fa-f:.]+$
                          asn:
                            description: Its AS number.
                            type: integer
                            format: int64
                            minimum: 1
                            maximum: 4294967294
                          passwordKey:
                            description: The key of its password in the Secret bgp-passwords of the namespace muster-system.
                            type: string
                            x-muster-ref: none
                            maxLength: 253
                            pattern: ^[A-Za-z0-9._-]+$
                          holdSeconds:
                            description: >-
                              The BGP hold time: how long either side waits for a message before it closes the session. Default
                              90.
                            type: integer
                            format: int32
                            minimum: 3
                            maximum: 65535
                          members:
                            description: The members that peer with it, such as those in one rack. Default all.
                            type: array
                            maxItems: 1000
                            x-kubernetes-list-type: set
                            items:
                              description: The name of a Member.
                              type: string
                              x-muster-ref: { kind: Member, right: none, rename: follow, deletion: warn }
                              maxLength: 253
                unfilteredInstances:
                  description: >-
                    Instances that may send from any MAC and IP address on this network and act as its router or DHCP server, such
                    as gateways; each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all. Every other instance may send only from its
                    own MAC address, its leased or reserved IP address, and the IPv6 address derived from its MAC address. Default
                    none. LXD: security.mac_filtering, security.ipv4_filtering, security.ipv6_filtering, which are always on here.
                  type: array
                  maxItems: 1000
                  x-kubernetes-list-type: set
                  items:
                    description: NAMESPACE/NAME, NAMESPACE/* or *.
                    type: string
                    x-muster-ref: { kind: Instance, right: none, form: key, rename: warn }
                    maxLength: 127
                    pattern: ^(\*|[a-z0-9]([a-z0-9-]*[a-z0-9])?/(\*|[a-z]([a-z0-9-]*[a-z0-9])?))$
                config:
                  description: Free-form keys for your own use; each starts with "user.".
                  type: object
                  maxProperties: 200
                  x-muster-served: [user.]
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    x-muster-ref: none
                    maxLength: 65536
                members:
                  description: Member-specific settings. A member without an entry uses the defaults.
                  type: array
                  maxItems: 1000
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: The state on one member.
                    type: object
                    required: [name]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, right: none, rename: follow }
                        minLength: 1
                        maxLength: 253
                      parent:
                        description: >-
                          The parent interface on this member. A member without a parent does not take part in such a network.
                          LXD: parent.
                        type: string
                        x-muster-ref: none
                        maxLength: 15
                        pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                      tunnelAddress:
                        description: >-
                          The member's tunnel endpoint. Default: the address at which other members reach it. LXD:
                          tunnel.NAME.local.
                        type: string
                        x-muster-ref: none
                        maxLength: 39
                        x-kubernetes-validations:
                          - rule: isIP(self)
                            message: must be an IPv4 or IPv6 address
                      bgp:
                        description: >-
                          The next hops that this member announces. Default: its local address in the session, for prefixes of
                          that family; prefixes of the other family are then not announced.
                        type: object
                        properties:
                          ipv4NextHop:
                            description: 'For IPv4 prefixes. LXD: bgp.ipv4.nexthop.'
                            type: string
                            format: ipv4
                          ipv6NextHop:
                            description: 'For IPv6 prefixes. LXD: bgp.ipv6.nexthop.'
                            type: string
                            format: ipv6
                      externalInterfaces:
                        description: >-
                          Host interfaces to add to the bridge as ports. They must have no address. LXD:
                          bridge.external_interfaces.
                        type: array
                        maxItems: 32
                        x-kubernetes-list-type: set
                        items:
                          description: The name of an interface.
                          type: string
                          x-muster-ref: none
                          minLength: 1
                          maxLength: 15
                          pattern: ^[^/\s:]+$
            status:
              description: What the members and the controllers report.
              type: object
              default: {}
              properties:
                observedGeneration:
                  description: >-
                    The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value
                    than the object's generation means that the status is out of date.
                  type: integer
                  format: int64
                  default: -1
                ipv4Address:
                  description: The gateway's IPv4 address and prefix length; absent without IPv4.
                  type: string
                  x-muster-ref: none
                ipv6Address:
                  description: The gateway's IPv6 address and prefix length; absent without IPv6.
                  type: string
                  x-muster-ref: none
                tunnelId:
                  description: The VNI or key of its tunnels.
                  type: integer
                  format: int32
                ovn:
                  description: >-
                    For the type ovn: its external connectivity.
                  type: object
                  required: [uplink]
                  properties:
                    uplink:
                      description: The uplink Network.
                      type: string
                      x-muster-ref: { kind: Network }
                    ipv4Address:
                      description: The IPv4 address of its router on the uplink.
                      type: string
                      x-muster-ref: none
                    ipv6Address:
                      description: The IPv6 address of its router on the uplink.
                      type: string
                      x-muster-ref: none
                    gateways:
                      description: The gateway members. The first one that is alive carries all traffic.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                wireGuardPort:
                  description: Present while its tunnels are encrypted. The UDP port that carries them.
                  type: integer
                  format: int32
                nodes:
                  description: >-
                    For bridges that span the members: each member's own addresses on the network. All members share the gateway
                    address, which is not forwarded between them.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: One member as a host of the network.
                    type: object
                    required: [name, hwaddr]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                      hwaddr:
                        description: The MAC address of its bridge.
                        type: string
                        x-muster-ref: none
                      ipv4Address:
                        description: Its own IPv4 address; absent without IPv4, or when none is left.
                        type: string
                        x-muster-ref: none
                      ipv6Address:
                        description: Its own IPv6 address.
                        type: string
                        x-muster-ref: none
                      tunnelAddress:
                        description: Its tunnel endpoint.
                        type: string
                        x-muster-ref: none
                peers:
                  description: The entries of spec.peers that also list this network, and have the same type and scope.
                  type: array
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Network.
                    type: string
                    x-muster-ref: { kind: Network }
                members:
                  description: The network on each member. Each entry is written by that member.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: The state on one member.
                    type: object
                    required: [name, state]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                      state:
                        description: >-
                          Pending: being created. Created: usable. Errored: creation failed, and will be retried. Deleting: being
                          removed.
                        type: string
                        enum: [Created, Pending, Errored, Deleting]
                      observedGeneration:
                        description: The metadata.generation that the member has applied, or tried to apply.
                        type: integer
                        format: int64
                      message:
                        description: What went wrong, or what the member is waiting for.
                        type: string
                        x-muster-ref: none
                      firewall:
                        description: Which of this network's traffic a host firewall drops, and how to fix that.
                        type: string
                        x-muster-ref: none
                      probing:
                        description: This member's first probes of its tunnels have not ended.
                        type: boolean
                      probeAddress:
                        description: For OVN, the address at which this member responds to probes through the tunnels.
                        type: string
                        x-muster-ref: none
                        maxLength: 39
                      unreachable:
                        description: The members that this one's probes do not reach through the tunnels, whether or not they are online.
                        type: array
                        items:
                          description: One member.
                          type: object
                          required: [member, message]
                          properties:
                            member:
                              description: Its name.
                              type: string
                              x-muster-ref: { kind: Member, rename: follow }
                            message:
                              description: What the probes show, and the likely cause.
                              type: string
                              x-muster-ref: none
                      bgpPeers:
                        description: The sessions of this member with the routers of spec.bgp.
                        type: array
                        items:
                          description: One session.
                          type: object
                          required: [address, state]
                          properties:
                            address:
                              description: The router's address.
                              type: string
                              x-muster-ref: none
                            state:
                              description: >-
                                The session's state. Connecting: the router has not accepted it yet. Failed: no connection is
                                attempted; see message.
                              type: string
                              enum: [Established, Connecting, Failed]
                            message:
                              description: Why it failed.
                              type: string
                              x-muster-ref: none
                conditions:
                  description: >-
                    Allocated is True once the subnet is chosen; Peered when all peers list this network; Ready when every online
                    member reports Created; InUse while an instance or a profile refers to the network.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    description: One aspect of the object's state, with its reason.
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type:
                        description: The type of the condition, in CamelCase. Unique within the list.
                        type: string
                        maxLength: 316
                      status:
                        description: True, False, or Unknown if it could not be determined.
                        type: string
                        enum: ['True', 'False', Unknown]
                      reason:
                        description: Machine-readable reason for the last change, in CamelCase.
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      message:
                        description: Human-readable explanation. May be empty.
                        type: string
                        maxLength: 32768
                      lastTransitionTime:
                        description: When the status last changed from one value to another.
                        type: string
                        format: date-time
                      observedGeneration:
                        description: >-
                          The metadata.generation that this condition describes. A lower value than the object's generation means
                          that it is out of date.
                        type: integer
                        format: int64
                        minimum: 0
