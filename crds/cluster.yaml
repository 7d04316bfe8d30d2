apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusters.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    singular: cluster
    shortNames: [cl]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Leader
          type: string
          description: The database leader.
          jsonPath: .status.leader
        - name: Members
          type: integer
          description: The number of members.
          jsonPath: .status.memberCount
        - name: Voters
          type: integer
          description: The number of database voters.
          jsonPath: .status.voterCount
        - name: ID
          type: string
          description: The cluster's unique id.
          jsonPath: .status.id
          priority: 1
        - name: Max-Voters
          type: integer
          description: The desired number of voters.
          jsonPath: .spec.maxVoters
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: data, loss: the cluster }
          description: >-
            The cluster-wide settings. There is exactly one Cluster, named "cluster", which `musterd init` creates. An omitted
            field has its documented default, even if an upgrade changes that default.
          type: object
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Cluster.
              type: string
            metadata:
              description: The name must be "cluster".
              type: object
              properties:
                name:
                  description: Always "cluster".
                  type: string
                  enum: [cluster]
            spec:
              description: The desired settings.
              type: object
              properties:
                zonePort:
                  description: >-
                    The port on which members serve NetworkZones, if there are any. Default 8853. LXD: core.dns_address.
                  type: integer
                  format: int32
                  minimum: 1024
                  maximum: 65535
                tunnelEncryption:
                  description: >-
                    wireguard sends the VXLAN and GRE traffic between members through WireGuard, and drops it in clear text. Every
                    member needs wireguard-tools, and there must be no network of type ovn. Default none.
                  type: string
                  enum: [none, wireguard]
                wireGuardPort:
                  description: The UDP port of the members' WireGuard tunnels. Default 51821.
                  type: integer
                  format: int32
                  minimum: 1024
                  maximum: 65535
                maxVoters:
                  description: >-
                    The number of database voters: an odd number of 3 or more; default 3. A cluster of one or two members has one
                    voter. 3 voters survive the loss of one, and 5 the loss of two. LXD: cluster.max_voters.
                  type: integer
                  format: int32
                  enum: [3, 5, 7, 9, 11, 13, 15]
                maxStandby:
                  description: >-
                    The number of Raft stand-bys, which replicate the database without voting and can replace a voter; 0 to 5,
                    default 2. LXD: cluster.max_standby.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 5
                offlineThresholdSeconds:
                  description: >-
                    A member without a heartbeat for this many seconds is Offline. At least 11; default 20. Liveness is checked at
                    least twice in this interval. LXD: cluster.offline_threshold.
                  type: integer
                  format: int32
                  minimum: 11
                  maximum: 86400
                trash:
                  description: Keeps erased disks, so that they can be restored.
                  type: object
                  properties:
                    retentionHours:
                      description: >-
                        How long a disk is kept. A change applies to disks that are erased afterwards. 0 turns the trash off.
                        Default 24.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 8760
                healingThresholdSeconds:
                  description: >-
                    Seconds without a heartbeat after which a member counts as failed and its healable instances are healed; never
                    before it is Offline. 0, the default, disables healing. LXD: cluster.healing_threshold.
                  type: integer
                  format: int32
                  minimum: 0
                healing:
                  description: Concurrency and fencing requirements of healing.
                  type: object
                  properties:
                    maxMembers:
                      description: The number of members that are fenced at a time; the others wait. Default 1.
                      type: integer
                      format: int32
                      minimum: 1
                    maxInstances:
                      description: The number of healed instances that are created and started at a time. Default 10.
                      type: integer
                      format: int32
                      minimum: 1
                    coldStartSeconds:
                      description: >-
                        How long the cluster waits for the members that are late after all hosts were off, before it heals their
                        instances or moves their Ceph data. Default 600.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 86400
                    requireFencing:
                      description: >-
                        Requires a watchdog, a FenceDevice or an operator's confirmation before instances start elsewhere. Default
                        false: on a member without a FenceDevice, the expiry of the run leases is enough.
                      type: boolean
                imagesMinimalReplica:
                  description: >-
                    The number of members that keep a copy of each image; -1 for all, default 3. A smaller cluster keeps a copy on
                    every member. Lowering the number deletes nothing. LXD: cluster.images_minimal_replica.
                  type: integer
                  format: int32
                  minimum: -1
                  not:
                    enum: [0]
                imagesAutoUpdateHours:
                  description: >-
                    Hours between update checks for Images with autoUpdate; default 6, 0 for never. LXD:
                    images.auto_update_interval.
                  type: integer
                  format: int32
                  minimum: 0
                imagesCacheExpiryDays:
                  description: >-
                    Days after which an unused cached Image is deleted; default 10, 0 for never. LXD: images.remote_cache_expiry.
                  type: integer
                  format: int32
                  minimum: 0
                rebalancing:
                  description: >-
                    Moves instances from the most loaded member to less loaded ones. A member's load is the mean of the shares of
                    its CPUs and memory that instances reserve.
                  type: object
                  properties:
                    enabled:
                      description: Enables rebalancing. Each move restarts an instance. Default false.
                      type: boolean
                    thresholdPercent:
                      description: >-
                        The minimum difference between two members' loads, in percentage points; default 20. Incus:
                        cluster.rebalance.threshold.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                    holdSeconds:
                      description: How long the difference must last; default 300.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 86400
                    minimumGainPercent:
                      description: The minimum by which a move must reduce the difference, in percentage points; default 2.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100
                    cooldownSeconds:
                      description: >-
                        How long an instance is exempt from rebalancing after a move; default 21600 (six hours). Incus:
                        cluster.rebalance.cooldown.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 31536000
                    maxMoves:
                      description: >-
                        The number of moves in one round, after which holdSeconds starts again; default 1. Incus:
                        cluster.rebalance.batch.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 20
                joinTokenExpiry:
                  description: >-
                    The lifetime of a join token: numbers with the units S, M, H, d, w, m (months) and y, each unit at most once,
                    as in "1d 3H". Default "3H"; empty for no expiry. LXD: cluster.join_token_expiry.
                  type: string
                  x-muster-ref: none
                  maxLength: 100
                  pattern: ^([0-9]+[SMHdwmy]( +[0-9]+[SMHdwmy])*)?$
                  not:
                    pattern: S.*S|M.*M|H.*H|d.*d|w.*w|m.*m|y.*y
                placement:
                  description: How members are chosen for instances.
                  type: object
                  properties:
                    cpuPercent:
                      description: The limit for the sum of resources.cpus on a member, as a percentage of its CPUs; default 1000.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    memoryPercent:
                      description: >-
                        The limit for the sum of resources.memory on a member, as a percentage of its memory for instances;
                        default 100.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    diskPercent:
                      description: >-
                        The limit for the sum of root disk and volume sizes in a pool on a member, as a percentage of the pool's
                        size; default 100.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    filters:
                      description: >-
                        Expressions that must all be true for a member to be chosen. They are skipped when an instance names its
                        member. LXD: instances.placement.scriptlet.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: One expression.
                        type: object
                        required: [name, expression]
                        properties:
                          name:
                            description: The name shown in placement explanations.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 63
                          expression:
                            description: A CEL expression of type bool over member, instance and reason.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 2048
                    scores:
                      description: The member with the highest score is preferred; later scores break ties.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: One expression.
                        type: object
                        required: [name, expression]
                        properties:
                          name:
                            description: The name shown in placement explanations.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 63
                          expression:
                            description: A CEL expression of type int over member, instance and reason.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 2048
                gitServers:
                  description: >-
                    Servers outside the public Internet from which GitRepositories in all namespaces may be fetched. Passwords are
                    sent over http:// only to these. A repository in muster-system needs no entry.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: A repository URL or a prefix, such as https://git.lan/ or ssh://git@10.0.0.5/teams/.
                    type: string
                    x-muster-ref: none
                    maxLength: 1024
                    pattern: ^(https?|ssh)://[^\s/?#\\]+(/[^\s?#]*)?$
                hostAccess:
                  description: >-
                    Grants instances access to host resources. Without a grant, an instance gets none, whatever its spec or
                    profiles request. A running instance keeps revoked access until its next start. A Restriction can limit a
                    namespace further. LXD: restricted.devices.disk.paths.
                  type: array
                  maxItems: 500
                  items:
                    description: A grant for some instances or networks.
                    type: object
                    x-kubernetes-validations:
                      - rule: has(self.instances) || has(self.networks)
                        fieldPath: .instances
                        reason: FieldValueRequired
                        message: a grant names instances or networks
                      - rule: has(self.networks) == has(self.rawDnsmasq)
                        message: networks and rawDnsmasq are set together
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
                      instanceUID:
                        description: >-
                          Limits the grant to the instance with this UID, so that a later one of the same name does not inherit it.
                          Automatic grants have it.
                        type: string
                        x-muster-ref: none
                        maxLength: 64
                      automaticSince:
                        description: >-
                          When lxdAPI.grantIn last extended this grant. LXD's API removes such a grant once its instance is gone.
                        type: string
                        format: date-time
                      paths:
                        description: >-
                          Host directories that disk devices may mount, including everything below them. Symbolic links below
                          these directories are not followed, also after the grant is revoked.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An absolute path without a trailing slash.
                          type: string
                          x-muster-ref: none
                          maxLength: 4096
                          pattern: ^/(.*[^/])?$
                      nodes:
                        description: Host device nodes that the instances may use, such as /dev/ttyUSB0.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: The path of a node below /dev.
                          type: string
                          x-muster-ref: none
                          maxLength: 4096
                          pattern: ^/dev/.
                      datasets:
                        description: ZFS datasets that may be delegated to the instances, including their children.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: The name of a dataset, such as tank/blue.
                          type: string
                          x-muster-ref: none
                          maxLength: 255
                          pattern: ^[A-Za-z][A-Za-z0-9_./-]*$
                      gpus:
                        description: GPUs that the instances may use.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: A PCI address such as "0000:01:00.0", or "*" for all.
                          type: string
                          x-muster-ref: none
                          pattern: ^(\*|[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7])$
                      pci:
                        description: PCI devices that may be passed through to virtual machines.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: A PCI address such as "0000:01:00.0".
                          type: string
                          x-muster-ref: none
                          pattern: ^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$
                      usb:
                        description: USB devices that the instances may use.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: VENDOR:PRODUCT as lsusb shows it, VENDOR:* or "*" for all.
                          type: string
                          x-muster-ref: none
                          pattern: ^(\*|[0-9a-f]{4}:(\*|[0-9a-f]{4}))$
                      tpm:
                        description: Allows containers an emulated TPM, which is a device of the host's kernel.
                        type: boolean
                      addresses:
                        description: >-
                          Host addresses that proxy devices may listen on or connect to, written as in the device, such as
                          "tcp:0.0.0.0:8080". A port range also allows any part of the range.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An address of a member.
                          type: string
                          x-muster-ref: none
                          maxLength: 100
                      hugePages:
                        description: Allows virtual machines to use the huge pages that a member has reserved.
                        type: boolean
                      nesting:
                        description: Allows nested containers. Nesting exposes more of the host's kernel to the instance.
                        type: boolean
                      privileged:
                        description: >-
                          Allows privileged containers, whose root is the host's root. Grant this only to users whom you would
                          trust with the host itself.
                        type: boolean
                      kernelModules:
                        description: Kernel modules that containers may have the host load.
                        type: array
                        maxItems: 200
                        x-kubernetes-list-type: set
                        items:
                          description: The name of a module, or "*" for all.
                          type: string
                          x-muster-ref: none
                          pattern: ^(\*|[A-Za-z0-9][A-Za-z0-9_-]{0,63})$
                      sysctls:
                        description: Kernel parameters of the whole host that containers may set, to any value.
                        type: array
                        maxItems: 200
                        x-kubernetes-list-type: set
                        items:
                          description: The name of a parameter, such as vm.max_map_count.
                          type: string
                          x-muster-ref: none
                          pattern: ^[a-z][a-z0-9_]{0,15}([.][A-Za-z0-9_-]{1,64}){1,7}$
                      uids:
                        description: 'Host user IDs that raw.idmap may map into containers. LXD: restricted.idmap.uid.'
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An ID such as "1000", or a range such as "1000-1999".
                          type: string
                          x-muster-ref: none
                          pattern: ^[0-9]{1,10}(-[0-9]{1,10})?$
                      gids:
                        description: 'Host group IDs that raw.idmap may map into containers. LXD: restricted.idmap.gid.'
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An ID such as "1000", or a range such as "1000-1999".
                          type: string
                          x-muster-ref: none
                          pattern: ^[0-9]{1,10}(-[0-9]{1,10})?$
                      rawLxc:
                        description: >-
                          Allows raw.lxc, which can run programs as the host's root. Grant this only to users whom you would trust with
                          the host itself.
                        type: boolean
                      networks:
                        description: The Networks that get rawDnsmasq.
                        type: array
                        minItems: 1
                        maxItems: 500
                        x-kubernetes-list-type: set
                        items:
                          description: The name of a Network, or "*" for all.
                          type: string
                          x-muster-ref: { kind: Network, right: none }
                          pattern: ^(\*|[a-z][a-z0-9.-]{1,14})$
                      rawDnsmasq:
                        description: Allows these networks raw.dnsmasq, which can read files and run programs as the host's root.
                        type: boolean
                cpuBaselines:
                  description: >-
                    The CPU model that virtual machines see, so that they can move live between different hosts. A VM uses the
                    first entry that matches the member on which it boots, and keeps it until it stops. Without a match it sees
                    the host's CPU.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A CPU model, and the members that offer it.
                    type: object
                    required: [model]
                    properties:
                      model:
                        description: A name from "qemu-system-x86_64 -cpu help", such as Skylake-Server-v4 or EPYC-Rome.
                        type: string
                        x-muster-ref: none
                        maxLength: 64
                        pattern: ^[A-Za-z0-9][A-Za-z0-9_-]*$
                        x-kubernetes-validations:
                          - rule: "!(self in ['host', 'max', 'help'])"
                            message: name a model that is the same on every member, such as EPYC-Rome
                      flags:
                        description: >-
                          Features to add to the model or remove from it, such as +md-clear or -xsaves. Nested virtualization is
                          set with security.nesting of each instance instead.
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: set
                        items:
                          description: A plus or minus sign, and a flag from "qemu-system-x86_64 -cpu help".
                          type: string
                          x-muster-ref: none
                          maxLength: 41
                          pattern: ^[+-][a-z0-9][a-z0-9._-]*$
                          x-kubernetes-validations:
                            - rule: "!(self in ['+vmx', '+svm'])"
                              message: set security.nesting of the instance instead
                      clusterGroup:
                        description: >-
                          Applies only to the members of this group. Default: all members.
                        type: string
                        x-muster-ref: { kind: ClusterGroup, right: none, rename: follow, deletion: warn }
                        maxLength: 63
                acme:
                  description: >-
                    A certificate from an ACME CA such as Let's Encrypt, which every member serves to clients that request one of
                    the domains. It is renewed when a third of its lifetime is left. LXD: acme.*.
                  type: object
                  x-kubernetes-validations:
                    - rule: "has(self.dnsHook) || !has(self.domains) || self.domains.all(domain, !domain.startsWith('*'))"
                      message: a wildcard requires DNS-01, which needs dnsHook
                    - rule: '!has(self.dnsHook) || !has(self.httpPort)'
                      message: httpPort is for HTTP-01, and dnsHook chooses DNS-01; remove one of the two
                    - rule: has(self.dnsHook) || !has(self.dnsWaitSeconds)
                      message: dnsWaitSeconds is for DNS-01, which needs dnsHook
                  properties:
                    domains:
                      description: The DNS names of the certificate. Without any, no certificate is requested or served.
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: set
                      items:
                        description: A DNS name in lower case, which may begin with "*.".
                        type: string
                        x-muster-ref: none
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^(\*\.)?([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$')
                            message: write a DNS name in lower case, such as api.example.com or *.example.com, and no IP address
                    agreeToTerms:
                      description: >-
                        Confirms that you agree to the CA's terms of service. No certificate is requested until this is true.
                      type: boolean
                    email:
                      description: A contact address for the CA, which gets it with the next request for a certificate. Default none.
                      type: string
                      x-muster-ref: none
                      maxLength: 254
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[^@\s,?]+@[A-Za-z0-9.-]+$')
                          message: write one address, such as ops@example.com
                    directoryURL:
                      description: >-
                        The https URL of the ACME directory. Default: Let's Encrypt.
                      type: string
                      x-muster-ref: none
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https://[!-~]+$')
                          message: write a URL that begins with https:// and has no spaces
                      maxLength: 2048
                    caBundle:
                      description: >-
                        CA certificates in PEM that verify the server of directoryURL. Default: the host's CAs.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                    httpPort:
                      description: >-
                        The port on which every member answers HTTP-01 challenges, on all its addresses. The CA always connects to
                        port 80, so another port needs a forward or proxy. Default 80.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                    dnsHook:
                      description: >-
                        Selects DNS-01: the name of a program that root has installed in acme-hooks in the data directory, on
                        every member that can become the leader. Its arguments are "present" or "cleanup", the name of a TXT
                        record, and its value.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9][a-z0-9_.-]{0,62}$')
                          message: >-
                            write a file name in the directory acme-hooks, not a path, of at most 63 lower-case letters, digits,
                            dots, hyphens and underscores
                    dnsWaitSeconds:
                      description: How long to wait after the hook for the record to reach all name servers. Default 60.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 1200
                virtualAddress:
                  description: >-
                    A virtual IP address for API clients, held by a ready member; if that member fails, another takes over.
                    Members that can hold it run keepalived, which must be installed. The Member's VirtualAddress condition
                    reports the state.
                  type: object
                  required: [address]
                  properties:
                    address:
                      description: An unused IPv4 or IPv6 address in a subnet of the members that may hold it.
                      type: string
                      x-muster-ref: none
                      minLength: 2
                      maxLength: 45
                      pattern: ^[0-9A-Fa-f:.]+$
                    port:
                      description: The API port at that address. Default 8443.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                    interface:
                      description: >-
                        The interface that gets the address. Default: on each member, the one with an address in the same subnet;
                        a member without one never holds the address.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 15
                      pattern: ^[^/\s]+$
                    routerID:
                      description: >-
                        The VRRP virtual router ID, 1 to 255. Set it if other routers on the network also use VRRP. Default 51.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 255
                ovn:
                  description: >-
                    An external OVN deployment for networks of type ovn. For ssl addresses, the Secret ovn-client in muster-system
                    must contain ca.crt, tls.crt and tls.key. Default: Muster runs the OVN databases.
                  type: object
                  required: [northbound, southbound]
                  properties:
                    northbound:
                      description: 'The servers of the northbound database. LXD: network.ovn.northbound_connection.'
                      type: array
                      minItems: 1
                      maxItems: 9
                      x-kubernetes-list-type: set
                      items:
                        description: ssl:ADDRESS:PORT or tcp:ADDRESS:PORT, an IPv6 address in brackets.
                        type: string
                        x-muster-ref: none
                        maxLength: 300
                        pattern: ^(ssl|tcp):(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9.-]+):[0-9]{1,5}$
                    southbound:
                      description: The servers of the southbound database.
                      type: array
                      minItems: 1
                      maxItems: 9
                      x-kubernetes-list-type: set
                      items:
                        description: ssl:ADDRESS:PORT or tcp:ADDRESS:PORT, an IPv6 address in brackets.
                        type: string
                        x-muster-ref: none
                        maxLength: 300
                        pattern: ^(ssl|tcp):(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9.-]+):[0-9]{1,5}$
                shutdown:
                  description: >-
                    Prepares all hosts to be powered off: stops the instances in order, closes the shared pools, and stops Ceph.
                    The shutdown ends, and the instances start again, when a host is back or when this field is removed.
                    The cluster removes it when the shutdown has ended.
                  type: object
                  required: [request]
                  properties:
                    request:
                      description: Any string, such as the time. Each new value starts one shutdown.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 64
                    killAfterSeconds:
                      description: >-
                        Instances that still run after this time are killed. After half of it, they no longer wait for their turn.
                        Default 600.
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 3600
                upgrade:
                  description: >-
                    Updates the packages of all hosts, one at a time: each is evacuated, updated, rebooted if needed, and
                    restored. Removing this field stops the upgrade at its current step.
                  type: object
                  required: [request]
                  properties:
                    request:
                      description: Any string, such as the time. A new value starts an upgrade, or resumes a paused one.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 64
                    allowDowntime:
                      description: >-
                        Allows the upgrade of a single-member cluster, which stops its instances and API. Default false.
                      type: boolean
                upgradeHold:
                  description: >-
                    After an upgrade of Muster, the cluster holds its feature level, so that the previous release can be installed
                    again. This sets when the hold ends, which cannot be undone.
                  type: object
                  properties:
                    hours:
                      description: >-
                        The hold ends once every member has run the new release for this long, and all are online. 0 does not hold
                        the level, and -1 holds it until finish is set. Default 168, a week.
                      type: integer
                      format: int32
                      minimum: -1
                      maximum: 87600
                    finish:
                      description: >-
                        Ends the hold as soon as every member is online with the new release. It has no effect on later upgrades.
                      type: object
                      required: [level]
                      properties:
                        level:
                          description: The level to rise to, from status.upgradeHold.level.
                          type: integer
                          format: int32
                          minimum: 1
                        withoutMembers:
                          description: >-
                            Members that are not waited for while they are offline. One that returns with the previous release is
                            Blocked until it is upgraded.
                          type: array
                          maxItems: 1000
                          items:
                            description: The name of a member.
                            type: string
                            x-muster-ref: { kind: Member, right: none, rename: follow }
                            minLength: 1
                            maxLength: 63
                oidc:
                  description: >-
                    An OpenID Connect provider whose ID tokens authenticate users, in addition to client certificates and
                    ServiceAccount tokens. User and group names that begin with "system:" are never accepted from it. LXD: oidc.*.
                  type: object
                  required: [issuerURL, clientID]
                  properties:
                    issuerURL:
                      description: >-
                        The provider's https URL. Its configuration is read from .well-known/openid-configuration below it, and
                        the tokens' "iss" claim must match it exactly.
                      type: string
                      x-muster-ref: none
                      pattern: ^https://
                      maxLength: 2048
                    clientID:
                      description: The required audience ("aud") of the tokens.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 253
                    clientSecretName:
                      description: >-
                        A Secret in muster-system whose key clientSecret is sent when the web page signs a user in, for
                        providers that require one, such as Google. Default none: a public client. LXD: oidc.client.secret.
                      type: string
                      x-muster-ref: { kind: Secret, right: get, namespace: muster-system, deletion: warn }
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    usernameClaim:
                      description: The claim with the user's name. Default sub. With email, the address must be verified.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 253
                    usernamePrefix:
                      description: >-
                        A prefix for user names; "-" for none. Default: the issuer followed by "#", or none if the claim is email.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                    groupsClaim:
                      description: The claim with the user's groups; without it there are none.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 253
                    groupsPrefix:
                      description: A prefix for group names. Default none.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                    groupMappings:
                      description: >-
                        Maps the provider's groups to additional groups in the cluster, from each user's next request on. LXD: lxc
                        auth identity-provider-group.
                      type: array
                      maxItems: 500
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [providerGroup]
                      items:
                        description: One group of the provider.
                        type: object
                        required: [providerGroup, groups]
                        properties:
                          providerGroup:
                            description: The group as it appears in the claim, without groupsPrefix.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 253
                          groups:
                            description: The cluster groups that its users get.
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: set
                            items:
                              description: The name of a group, which does not begin with "system:".
                              type: string
                              x-muster-ref: none
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: "!self.startsWith('system:')"
                                  message: groups that begin with "system:" are reserved
                    caBundle:
                      description: >-
                        CA certificates in PEM that verify the provider. Default: the host's CAs.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                lxdAPI:
                  description: >-
                    LXD's REST API, for lxc, incus and their libraries. Each member always serves it on a Unix socket.
                  type: object
                  properties:
                    https:
                      description: >-
                        Also serves /1.0 on the HTTPS port of every member. Default: false. LXD: core.https_address.
                      type: boolean
                    grantIn:
                      description: >-
                        The namespaces in which an administrator's request to LXD's API grants the host access that it asks for,
                        also through a profile. List only namespaces whose profiles no tenant can change. Default: none.
                      type: array
                      maxItems: 500
                      x-kubernetes-list-type: set
                      items:
                        description: The name of a namespace, or * for all.
                        type: string
                        x-muster-ref: { kind: Namespace, right: none, rename: follow }
                        maxLength: 63
                        pattern: ^(\*|[a-z0-9]([a-z0-9-]*[a-z0-9])?)$
                proxy:
                  description: >-
                    The HTTP proxies through which members reach image servers, registries, Git servers, the identity
                    provider, S3 and the ACME CA. Traffic between members and to linked clusters never uses them.
                    LXD: core.proxy_*.
                  type: object
                  properties:
                    http:
                      description: >-
                        The proxy for http:// URLs, such as http://proxy.example.com:3128. Default: musterd's variable
                        http_proxy or HTTP_PROXY. LXD: core.proxy_http.
                      type: string
                      x-muster-ref: none
                      maxLength: 300
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?://([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?/?$')
                          message: write http://HOST:PORT or https://HOST:PORT; a user and a password belong in the Secret that credentialsSecretName names
                    https:
                      description: >-
                        The proxy for https:// URLs, such as http://proxy.example.com:3128. Default: musterd's variable
                        https_proxy or HTTPS_PROXY. LXD: core.proxy_https.
                      type: string
                      x-muster-ref: none
                      maxLength: 300
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?://([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?/?$')
                          message: write http://HOST:PORT or https://HOST:PORT; a user and a password belong in the Secret that credentialsSecretName names
                    ignoreHosts:
                      description: >-
                        The servers that are reached directly. Default: musterd's variable no_proxy or NO_PROXY.
                        LXD: core.proxy_ignore_hosts.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: set
                      items:
                        description: >-
                          A domain, which includes its subdomains, or an IP address, either with an optional port; a subnet,
                          which matches URLs that have an IP address; or * for all.
                        type: string
                        x-muster-ref: none
                        maxLength: 300
                        x-kubernetes-validations:
                          - rule: self.matches(r'^(\*|((\*?\.)?[A-Za-z0-9_][A-Za-z0-9_.-]*|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?|[0-9.]+/([12]?[0-9]|3[0-2])|[0-9A-Fa-f.]*:[0-9A-Fa-f:.]+(/([1-9]?[0-9]|1[01][0-9]|12[0-8]))?)$')
                            message: write one domain, IP address or subnet, such as example.com, 10.0.0.5:8443 or 10.0.0.0/8
                    credentialsSecretName:
                      description: >-
                        A Secret in muster-system with the keys username and password, for the proxies in http and https
                        (Basic authentication). Default none.
                      type: string
                      x-muster-ref: { kind: Secret, right: get, namespace: muster-system, deletion: warn }
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
            status:
              description: What the cluster's controllers and members report.
              type: object
              default: {}
              # A leader of 0.4.0 knows no hold, but enforces this rule on its own writes.
              x-kubernetes-validations:
                - rule: '!has(self.upgradeHold) || !has(self.featureLevel) || self.featureLevel < self.upgradeHold.level'
                  message: the feature level is held until the upgrade is finished
              properties:
                observedGeneration:
                  description: >-
                    The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value
                    than the object's generation means that the status is out of date.
                  type: integer
                  format: int64
                  default: -1
                id:
                  description: >-
                    The cluster's unique id, fixed when it was created. LXD: volatile.uuid.
                  type: string
                  x-muster-ref: none
                featureLevel:
                  description: >-
                    The feature level that all members support, which increases with releases. It rises when an upgrade is
                    finished (see spec.upgradeHold), and never decreases.
                  type: integer
                  format: int32
                leader:
                  description: The name of the database leader, which also runs the controllers.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow }
                memberCount:
                  description: The number of members, in any state.
                  type: integer
                  format: int32
                ovn:
                  description: The state of OVN; absent while there is no network of type ovn.
                  type: object
                  properties:
                    id:
                      description: Identifies the databases that Muster runs. A new value means that they were recreated.
                      type: string
                      x-muster-ref: none
                    authority:
                      description: OVN's own CA certificate, in PEM.
                      type: string
                      x-muster-ref: none
                    databases:
                      description: The members that run OVN's databases and northd.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One entry.
                        type: object
                        required: [member, address, since]
                        properties:
                          member:
                            description: The name of the Member.
                            type: string
                            x-muster-ref: { kind: Member, rename: follow }
                          address:
                            description: The IP address on which it serves them.
                            type: string
                            x-muster-ref: none
                          since:
                            description: When the member was chosen. Any older database files on it are invalid.
                            type: string
                            format: date-time
                          isFounder:
                            description: Whether this member bootstraps the databases, which the others then join.
                            type: boolean
                    retired:
                      description: Servers that are still in the databases' Raft configuration, and will be removed.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: An IP address.
                        type: string
                        x-muster-ref: none
                    tunnelAddresses:
                      description: The members' tunnel endpoints. Instances may not send tunnel traffic to them.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: An IP address.
                        type: string
                        x-muster-ref: none
                acme:
                  description: The state of the certificate for spec.acme; see also the ACMECertificateIssued condition.
                  type: object
                  properties:
                    expiresAt:
                      description: When the current certificate expires.
                      type: string
                      format: date-time
                    nextAttemptAt:
                      description: The time of the next request to the CA.
                      type: string
                      format: date-time
                    attempts:
                      description: The number of requests since the last success, or the last change of the settings.
                      type: integer
                      format: int32
                    settings:
                      description: A digest of the settings used for the last request.
                      type: string
                      x-muster-ref: none
                    limitedBy:
                      description: >-
                        The ACME directory whose rate limit lasts until nextAttemptAt. Changing other settings does not end the
                        wait.
                      type: string
                      x-muster-ref: none
                shutdown:
                  description: The progress of spec.shutdown.
                  type: object
                  required: [request, state, since, message]
                  properties:
                    request:
                      description: The spec.shutdown.request of this shutdown.
                      type: string
                      x-muster-ref: none
                    state:
                      description: 'Down: the hosts may be powered off. Ended: the cluster is in service again.'
                      type: string
                      enum: [StoppingInstances, ClosingPools, StoppingCeph, Down, Ended]
                    since:
                      description: When it entered this state.
                      type: string
                      format: date-time
                    message:
                      description: What the shutdown is waiting for, or why it ended.
                      type: string
                      x-muster-ref: none
                    members:
                      description: The members that were in service when it began. The restart of one of them ends it.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                    problems:
                      description: What did not stop cleanly, in at most 100 entries.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One problem.
                        type: string
                        x-muster-ref: none
                upgrade:
                  description: The progress of spec.upgrade.
                  type: object
                  required: [request, state, since, message]
                  properties:
                    request:
                      description: The spec.upgrade.request of this upgrade.
                      type: string
                      x-muster-ref: none
                    state:
                      description: Paused means that a step failed or timed out; a new request resumes the upgrade.
                      type: string
                      enum: [Running, Paused, Completed]
                    member:
                      description: The member that is being upgraded. Absent between two members.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    step:
                      description: The current step on that member.
                      type: string
                      enum: [Evacuating, Updating, Rebooting, Restoring]
                    since:
                      description: When this step, or the wait for the next member, began.
                      type: string
                      format: date-time
                    message:
                      description: What the upgrade is doing or waiting for, or why it is paused.
                      type: string
                      x-muster-ref: none
                    done:
                      description: The members that have been upgraded.
                      type: array
                      items:
                        description: The name of a member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                upgradeHold:
                  description: >-
                    Present while a member supports a higher feature level than the cluster's. A leader of 0.4.0 neither updates nor
                    removes it.
                  type: object
                  required: [level]
                  properties:
                    level:
                      description: The feature level of the new release.
                      type: integer
                      format: int32
                    until:
                      description: When the hold ends by itself. Absent until every member is upgraded, or if the hold is unlimited.
                      type: string
                      format: date-time
                    message:
                      description: What the end of the hold waits for.
                      type: string
                      x-muster-ref: none
                    blockers:
                      description: What an administrator must do before the hold can end.
                      type: array
                      items:
                        description: A problem, and the command that solves it.
                        type: string
                        x-muster-ref: none
                    waiting:
                      description: The fixes and features that need the new level.
                      type: array
                      items:
                        description: A summary.
                        type: string
                        x-muster-ref: none
                wireGuardPeers:
                  description: The members' WireGuard tunnels; absent without spec.tunnelEncryption.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One member.
                    type: object
                    required: [member, address]
                    properties:
                      member:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                      address:
                        description: Its IPv4 address inside the tunnels.
                        type: string
                        x-muster-ref: none
                        pattern: ^[0-9.]{7,15}$
                      endpoint:
                        description: The IP address at which the others reach it; absent if that is not known.
                        type: string
                        x-muster-ref: none
                        pattern: ^[0-9a-f:.]{2,45}$
                      publicKey:
                        description: Its public key; absent until it has reported one.
                        type: string
                        x-muster-ref: none
                        pattern: ^[A-Za-z0-9+/]{43}=$
                voterCount:
                  description: The number of database voters, including the leader.
                  type: integer
                  format: int32
                conditions:
                  description: >-
                    The state of cluster-wide work, such as obtaining certificates. A Cluster has no Ready condition.
                    SettingsApplied is present, and False, while a field of the spec does not work; its message names the field.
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
