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
          description: How the bridges of the members are joined, if they are.
          jsonPath: .spec.bridge.mode
        - name: IPv4
          type: string
          description: The gateway's IPv4 address and the subnet's size.
          jsonPath: .status.ipv4Address
        - name: Ready
          type: string
          description: Whether every member has its part.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: In-Use
          type: string
          description: Whether something refers to it.
          jsonPath: .status.conditions[?(@.type=="InUse")].status
        - name: IPv6
          type: string
          description: The gateway's IPv6 address and the subnet's size.
          jsonPath: .status.ipv6Address
          priority: 1
        - name: Members
          type: string
          description: The members that have reported their part.
          jsonPath: .status.members[*].name
          priority: 1
        - name: Message
          type: string
          description: What keeps the network from being ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A network that instances are attached to, on every member under the same name. A bridge has the same subnet
            and gateway everywhere; bridge.mode says whether it spans the members.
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
              description: The name is also the name of the interface on each member, hence at most 15 characters. A bridge named lo, all or default gets a generated interface name.
              type: object
              properties:
                name:
                  description: 2 to 15 small letters, digits, dots and dashes, beginning with a letter.
                  type: string
                  minLength: 2
                  maxLength: 15
                  pattern: ^[a-z]([a-z0-9.-]*[a-z0-9])?$
            spec:
              description: The network that you want.
              type: object
              required: [type]
              x-kubernetes-validations:
                - rule: self.type in ['bridge', 'ovn'] || !(has(self.bridge) || has(self.ipv4) || has(self.ipv6) || has(self.dns))
                  message: bridge, ipv4, ipv6 and dns are for the types bridge and ovn; on a parent, addresses and names come from its own network
                - rule: "!(self.type in ['bridge', 'ovn']) || !(has(self.parent) || has(self.vlan) || has(self.mtu) || (has(self.members) && self.members.exists(m, has(m.parent))))"
                  message: parent, vlan and mtu are not for the types bridge and ovn; a bridge has bridge.mtu and members[].externalInterfaces
                - rule: self.type == 'bridge' || !has(self.members) || !self.members.exists(m, has(m.externalInterfaces))
                  message: externalInterfaces are for the type bridge
                - rule: self.type != 'ovn' || !has(self.bgp)
                  message: an OVN network is announced to the peers of its uplink; set bgp there
                - rule: self.type != 'routed' || !has(self.vlan)
                  message: a routed network has no vlan; name the member's own VLAN interface as its parent
                - rule: self.type == 'ovn' || !has(self.ovn)
                  message: ovn is for the type ovn
                - rule: self.type in ['bridge', 'host-bridge', 'physical'] || !has(self.uplink)
                  message: uplink is for the types bridge, host-bridge and physical; a network of type ovn names one in ovn.uplink
                - rule: self.type != 'bridge' || !has(self.uplink) || !(has(self.uplink.ipv4Gateway) || has(self.uplink.ipv6Gateway))
                  message: a bridge is its own gateway; remove uplink.ipv4Gateway and uplink.ipv6Gateway
                - rule: self.type != 'ovn' || !(has(self.members) || (has(self.bridge) && has(self.bridge.mode)))
                  message: members and bridge.mode are not for the type ovn; where tunnels end is in spec.ovn of each Member
                - rule: "!has(self.acls) || self.type in ['bridge', 'ovn']"
                  message: acls hold only on networks of type bridge and ovn
                - rule: "!has(self.peers) || self.type in ['bridge', 'ovn']"
                  message: peers are for the types bridge and ovn; on a parent, its own network decides who is reached
                - rule: self.type == 'bridge' || !has(self.members) || !self.members.exists(m, has(m.tunnelAddress))
                  message: tunnelAddress is for the type bridge
                - rule: "!(self.type in ['bridge', 'ovn']) || !has(self.grants) || !self.grants.exists(g, has(g.vlans) && size(g.vlans) > 0)"
                  message: the types bridge and ovn have no vlans to grant; take host-bridge or macvlan
              properties:
                type:
                  description: >-
                    bridge: a bridge on each member. ovn: a virtual network over all members. The others put cards on a
                    parent, an interface that the member has. host-bridge: as ports of it. macvlan: beside it, each with its
                    own MAC address. ipvlan: beside it, with its MAC address. physical: one container gets the parent
                    itself. routed: the member routes fixed addresses to them. Cannot be changed.
                  type: string
                  enum: [bridge, ovn, macvlan, sriov, physical, host-bridge, ipvlan, routed]
                  x-muster-served: [bridge, ovn, macvlan, physical, host-bridge, ipvlan, routed]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the type of a network cannot be changed; make a new network
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                parent:
                  description: 'The parent on each member that has none of its own in members. LXD: parent.'
                  type: string
                  maxLength: 15
                  pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                vlan:
                  description: 'The VLAN of the parent that cards are in. Default: none, frames are untagged. LXD: vlan.'
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 4094
                mtu:
                  description: "The largest packet of cards on a parent, in bytes. Default: the parent's. LXD: mtu."
                  type: integer
                  format: int32
                  minimum: 1280
                  maximum: 9216
                bridge:
                  description: Settings of type bridge.
                  type: object
                  x-kubernetes-validations:
                    - rule: "!has(self.hwaddr) || !has(self.mode) || self.mode == 'standard'"
                      message: bridges that are joined have a MAC address each; remove hwaddr, or take the mode standard
                    - rule: "!has(self.tunnelId) || has(self.mode) && self.mode in ['vxlan', 'gre', 'fan']"
                      message: tunnelId is for the modes vxlan, gre and fan
                    - rule: "!has(self.tunnelPort) || has(self.mode) && self.mode in ['vxlan', 'fan']"
                      message: tunnelPort is for the modes vxlan and fan
                  properties:
                    driver:
                      description: >-
                        native: the kernel's own bridge. openvswitch: an Open vSwitch bridge. Default native. LXD:
                        bridge.driver.
                      type: string
                      enum: [native, openvswitch]
                      x-muster-served: [native]
                    mode:
                      description: >-
                        standard: each member has a bridge by itself, and its instances do not reach those of others.
                        Every other mode makes one network of all, in which an instance keeps its addresses when it
                        moves. vxlan, gre: joined by tunnels between all members. fan: as vxlan, and an instance gets an
                        address that tells the member on which it began. external: joined by the externalInterfaces of
                        the members. Default standard. LXD: bridge.mode, tunnel.NAME.protocol.
                      type: string
                      enum: [standard, vxlan, gre, fan, external]
                    tunnelId:
                      description: >-
                        What tells its packets from those of other networks: the VNI of VXLAN, the key of GRE. By default
                        a free one is chosen, which is in status.tunnelId. LXD: tunnel.NAME.id.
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
                        The largest packet, in bytes; 1280 to 9216. Default 1500, less what a tunnel needs of that. LXD: bridge.mtu.
                      type: integer
                      format: int32
                      minimum: 1280
                      maximum: 9216
                    hwaddr:
                      description: >-
                        The bridge's MAC address. By default worked out from the cluster and the network, so that it is
                        the same on every member and survives a restart. Only in the mode standard. LXD: bridge.hwaddr.
                      type: string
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
                        The gateway's address and the subnet's size as in "10.5.0.1/24"; "auto" to have a free private
                        /24 chosen (a /20 if it spans the members, 240.0.0.1/8 for a fan); "none" for no IPv4. Default auto.
                        The choice made is in status.ipv4Address and stays. LXD: ipv4.address, fan.overlay_subnet.
                      type: string
                      pattern: ^(auto|none|((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])/([89]|[12][0-9]|30))$
                    nat:
                      description: >-
                        Whether what leaves the subnet gets the member's own address, so that instances reach the world.
                        Default true. LXD: ipv4.nat.
                      type: boolean
                    natAddress:
                      description: 'The address that it gets in place of the member’s. LXD: ipv4.nat.address.'
                      type: string
                      format: ipv4
                      pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                    routing:
                      description: 'Whether anything passes between the subnet and the world. Default true. LXD: ipv4.routing.'
                      type: boolean
                    dhcp:
                      description: >-
                        Whether instances get their address by DHCP. Default true. LXD: ipv4.dhcp.
                      type: boolean
                    dhcpRanges:
                      description: >-
                        The addresses to give out, each "FIRST-LAST". Default: all of the subnet but the gateway. LXD:
                        ipv4.dhcp.ranges.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        description: FIRST-LAST, both within the subnet.
                        type: string
                        pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])-((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                    dhcpExpirySeconds:
                      description: >-
                        For how long an address is lent, in seconds; at least 120, default 3600. LXD: ipv4.dhcp.expiry.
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
                        The gateway's address and the subnet's size as in "fd42:5::1/64"; "auto" to have a random
                        unique-local /64 chosen; "none" for no IPv6. Default none. LXD: ipv6.address.
                      type: string
                      maxLength: 43
                      pattern: ^(auto|none|[0-9A-Fa-f:]*:[0-9A-Fa-f:.]*/([1-9][0-9]|1[01][0-9]|12[0-6]))$
                    nat:
                      description: >-
                        Whether what leaves the subnet gets the member's own address. Default true with a unique-local
                        subnet, else false. LXD: ipv6.nat.
                      type: boolean
                    natAddress:
                      description: 'The address that it gets in place of the member’s. LXD: ipv6.nat.address.'
                      type: string
                      format: ipv6
                      pattern: ^[0-9a-f:]{3,39}$
                    routing:
                      description: 'Whether anything passes between the subnet and the world. Default true. LXD: ipv6.routing.'
                      type: boolean
                    dhcpStateful:
                      description: >-
                        Whether DHCPv6 hands out the addresses. Otherwise an instance makes its own from its MAC address, and
                        one that is reserved for it has to be set inside. Default false. LXD: ipv6.dhcp.stateful.
                      type: boolean
                    dhcp:
                      description: >-
                        Whether router advertisements and DHCPv6 tell instances their address. Default true. LXD:
                        ipv6.dhcp.
                      type: boolean
                dns:
                  description: >-
                    Names for the instances on this network: NAME.NAMESPACE.DOMAIN, and NAME alone within a namespace.
                  type: object
                  properties:
                    domain:
                      description: >-
                        The domain in which instances are found by name. Default "muster". LXD:
                        dns.domain.
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                    mode:
                      description: >-
                        managed: a name for each instance, by its own name and namespace. dynamic: the name that the
                        instance tells, which could be another's. none: no names. Default managed. LXD: dns.mode.
                      type: string
                      enum: [managed, dynamic, none]
                      x-muster-served: [managed, none]
                    search:
                      description: 'Domains in which instances look for a name after that of their namespace. LXD: dns.search.'
                      type: array
                      maxItems: 5
                      x-kubernetes-list-type: atomic
                      items:
                        description: A domain.
                        type: string
                        maxLength: 40
                        pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                namespaces:
                  description: >-
                    The namespaces whose instances may be attached. With this list the network is private: nothing passes
                    between it and other networks of the cluster, but for its peers and forwards. Default: all may. LXD:
                    restricted.networks.access of a project.
                  type: array
                  minItems: 1
                  maxItems: 1000
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a namespace.
                    type: string
                    maxLength: 63
                    pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                peers:
                  description: >-
                    Networks of the same type whose instances reach those of this one directly, and find them by name. It
                    holds once each names the other. LXD: network peers.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Network.
                    type: string
                    maxLength: 15
                    pattern: ^[a-z]([a-z0-9.-]*[a-z0-9])?$
                grants:
                  description: >-
                    What network cards may ask for beyond addresses of their own. What is taken back ends at once. LXD:
                    restricted.networks.subnets of a project.
                  type: array
                  maxItems: 500
                  items:
                    description: What the cards of some instances may have.
                    type: object
                    required: [instances]
                    properties:
                      instances:
                        description: Which ones, each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all.
                        type: array
                        minItems: 1
                        maxItems: 500
                        x-kubernetes-list-type: set
                        items:
                          description: NAMESPACE/NAME, NAMESPACE/* or *.
                          type: string
                          maxLength: 127
                          pattern: ^(\*|[a-z0-9]([a-z0-9-]*[a-z0-9])?/(\*|[a-z]([a-z0-9-]*[a-z0-9])?))$
                      routes:
                        description: Subnets that may be routed to them, whole or in parts; also the addresses of routed cards.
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
                          Subnets from which NetworkForwards may take their listen address. For these, NAME in instances
                          is that of the forward.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An IPv4 or IPv6 subnet.
                          type: string
                          maxLength: 43
                          format: cidr
                      vlans:
                        description: The VLANs of the parent that they may ask for.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An id such as "10", or a range such as "100-199".
                          type: string
                          pattern: ^[1-9][0-9]{0,3}(-[1-9][0-9]{0,3})?$
                      maxPriority:
                        description: The highest priority that they may give their packets. Default 0.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                acls:
                  description: >-
                    NetworkACLs of the namespace muster-system that guard every card on this network. No other ACL can allow
                    what they forbid. While one is missing, nothing passes. LXD: security.acls.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a NetworkACL.
                    type: string
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                ovn:
                  description: Settings of type ovn.
                  type: object
                  properties:
                    uplink:
                      description: >-
                        The Network through which it reaches the world, which has a spec.uplink. Default: none, it is closed. LXD:
                        network.
                      type: string
                      maxLength: 15
                      pattern: ^[a-z]([a-z0-9.-]*[a-z0-9])?$
                uplink:
                  description: Makes it a way out for networks of type ovn. For the types bridge, host-bridge and physical.
                  type: object
                  properties:
                    ovnRanges:
                      description: >-
                        IPv4 addresses for their routers, each "FIRST-LAST"; a bridge lends none of them. For IPv6 a router makes its
                        own. LXD: ipv4.ovn.ranges.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        description: FIRST-LAST, both within the subnet.
                        type: string
                        pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])-((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                    ipv4Gateway:
                      description: 'The next router and the size of its subnet, as in "192.0.2.1/24". A bridge is its own. LXD: ipv4.gateway.'
                      type: string
                      pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])/([89]|[12][0-9]|30)$
                    ipv6Gateway:
                      description: 'The same for IPv6, in a /64. LXD: ipv6.gateway.'
                      type: string
                      maxLength: 43
                      format: cidr
                      pattern: ^[0-9a-f:]+/64$
                    nameservers:
                      description: 'The DNS servers that their instances are told. Default: the gateway. LXD: dns.nameservers.'
                      type: array
                      minItems: 1
                      maxItems: 6
                      x-kubernetes-list-type: atomic
                      items:
                        description: An IPv4 or IPv6 address.
                        type: string
                        maxLength: 39
                        x-kubernetes-validations:
                          - rule: isIP(self)
                            message: has to be an IPv4 or IPv6 address
                bgp:
                  description: >-
                    Each member tells routers what is reached through it: subnets without NAT, addresses of its instances,
                    and listen addresses of forwards. What routers tell is ignored. An OVN network is announced by its uplink.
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
                        Routes of cards that lie within these subnets are announced too. Default none. LXD:
                        ipv4.routes.external and ipv6.routes.external of a card.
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
                            maxLength: 253
                            pattern: ^[A-Za-z0-9._-]+$
                          holdSeconds:
                            description: After how many seconds of silence either side gives up the other. Default 90.
                            type: integer
                            format: int32
                            minimum: 3
                            maximum: 65535
                          members:
                            description: The members that talk to it, such as those of one rack. Default all.
                            type: array
                            maxItems: 1000
                            x-kubernetes-list-type: set
                            items:
                              description: The name of a Member.
                              type: string
                              maxLength: 253
                unfilteredInstances:
                  description: >-
                    Instances that may send with any MAC and IP address on this network and act as its router or DHCP
                    server, such as gateways, each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all. Every other one sends
                    only with the addresses that are its own: its MAC address, the IP address that it was lent or that is
                    reserved for it, and the IPv6 address that follows from its MAC address. Default none. LXD:
                    security.mac_filtering, security.ipv4_filtering, security.ipv6_filtering, which are always on here.
                  type: array
                  maxItems: 1000
                  x-kubernetes-list-type: set
                  items:
                    description: NAMESPACE/NAME, NAMESPACE/* or *.
                    type: string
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
                    maxLength: 65536
                members:
                  description: >-
                    What differs from member to member. A member without an entry uses the defaults.
                  type: array
                  maxItems: 1000
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: One member's part.
                    type: object
                    required: [name]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                        minLength: 1
                        maxLength: 253
                      parent:
                        description: >-
                          The interface of the member that cards are put on. A member without one takes no part in such a
                          network. LXD: parent.
                        type: string
                        maxLength: 15
                        pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                      tunnelAddress:
                        description: >-
                          The address of the member at which its tunnels end. Default: the one by which other members reach
                          it. LXD: tunnel.NAME.local.
                        type: string
                        maxLength: 39
                        x-kubernetes-validations:
                          - rule: isIP(self)
                            message: has to be an IPv4 or IPv6 address
                      bgp:
                        description: >-
                          Where routers are to send what this member announces. Default: its end of the session, for
                          prefixes of that family; those of the other family are then left out.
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
                          Interfaces of the member that become ports of the bridge. They must have no address. LXD:
                          bridge.external_interfaces.
                        type: array
                        maxItems: 32
                        x-kubernetes-list-type: set
                        items:
                          description: The name of an interface.
                          type: string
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
                    The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older
                    than the object's means that the status is not about what the spec says now.
                  type: integer
                  format: int64
                  default: -1
                ipv4Address:
                  description: The gateway's IPv4 address and the subnet's size; absent without IPv4.
                  type: string
                ipv6Address:
                  description: The gateway's IPv6 address and the subnet's size; absent without IPv6.
                  type: string
                tunnelId:
                  description: The VNI or key of its tunnels.
                  type: integer
                  format: int32
                ovn:
                  description: Of type ovn, how it reaches the world.
                  type: object
                  required: [uplink]
                  properties:
                    uplink:
                      description: The Network that it uses for it.
                      type: string
                    ipv4Address:
                      description: The IPv4 address of its router there.
                      type: string
                    ipv6Address:
                      description: The IPv6 address of its router there.
                      type: string
                    gateways:
                      description: The members over which it leaves. The first that is alive carries all.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a Member.
                        type: string
                nodes:
                  description: >-
                    Of bridges that are joined: what each member is called in the network. The gateway's address is that of
                    all, and does not pass between them.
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
                      hwaddr:
                        description: The MAC address of its bridge.
                        type: string
                      ipv4Address:
                        description: Its own IPv4 address; absent without IPv4, or when none is left.
                        type: string
                      ipv6Address:
                        description: Its own IPv6 address.
                        type: string
                      tunnelAddress:
                        description: Where its tunnels end.
                        type: string
                peers:
                  description: Those of spec.peers that name this network too, and are of its type and reach.
                  type: array
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Network.
                    type: string
                members:
                  description: The network on each member. Each entry is written by that member.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: One member's part.
                    type: object
                    required: [name, state]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                      state:
                        description: >-
                          Pending: being made. Created: usable. Errored: it could not be made; tried again. Deleting:
                          being taken down.
                        type: string
                        enum: [Created, Pending, Errored, Deleting]
                      observedGeneration:
                        description: The metadata.generation that the member has carried out, or tried to.
                        type: integer
                        format: int64
                      message:
                        description: What went wrong or is being waited for, in one sentence.
                        type: string
                      firewall:
                        description: What a firewall of the host drops of this network's traffic, and what would help.
                        type: string
                      bgpPeers:
                        description: The sessions of this member with the routers of spec.bgp.
                        type: array
                        items:
                          description: One session.
                          type: object
                          required: [address, state]
                          properties:
                            address:
                              description: That of the router.
                              type: string
                            state:
                              description: 'Connecting: the router has not accepted it yet. Failed: it is not tried; see message.'
                              type: string
                              enum: [Established, Connecting, Failed]
                            message:
                              description: Why it has failed.
                              type: string
                conditions:
                  description: >-
                    Allocated is True once the subnet is chosen; Peered when all peers answer; Ready when every member that is online has Created its part;
                    InUse while an instance or a profile names the network. Each condition has one owner and says
                    in its message what is missing and what would help.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    description: One statement about this object, with the reason for it.
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type:
                        description: What the condition is about, in CamelCase. Unique within the list.
                        type: string
                        maxLength: 316
                      status:
                        description: Whether it holds. Unknown means that nobody could tell.
                        type: string
                        enum: ['True', 'False', Unknown]
                      reason:
                        description: The cause of the last change in one CamelCase word, for programs.
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      message:
                        description: The cause in one sentence, for people. May be empty.
                        type: string
                        maxLength: 32768
                      lastTransitionTime:
                        description: When the status last changed from one value to another.
                        type: string
                        format: date-time
                      observedGeneration:
                        description: The metadata.generation that this condition was worked out for. Older than the object's means out of date.
                        type: integer
                        format: int64
                        minimum: 0
