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
          description: The member that leads the database.
          jsonPath: .status.leader
        - name: Members
          type: integer
          description: How many members the cluster has.
          jsonPath: .status.memberCount
        - name: Voters
          type: integer
          description: How many members vote in the database.
          jsonPath: .status.voterCount
        - name: ID
          type: string
          description: The cluster's unique id.
          jsonPath: .status.id
          priority: 1
        - name: Max-Voters
          type: integer
          description: How many voters are wanted.
          jsonPath: .spec.maxVoters
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            The settings that hold for the whole cluster. There is exactly one, named "cluster"; `musterd init` creates
            it. A field that is left out has its documented default, also after an upgrade changes that default.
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
              description: The settings that you want.
              type: object
              properties:
                zonePort:
                  description: 'The port at which members serve NetworkZones, once there is one. Default 8853. LXD: core.dns_address.'
                  type: integer
                  format: int32
                  minimum: 1024
                  maximum: 65535
                maxVoters:
                  description: >-
                    How many members hold a voting copy of the database. An odd number of 3 or more; default 3. With one
                    or two members there is one voter. 3 voters survive the loss of one, 5 of two. LXD:
                    cluster.max_voters.
                  type: integer
                  format: int32
                  enum: [3, 5, 7, 9, 11, 13, 15]
                maxStandby:
                  description: >-
                    How many members hold a copy of the database without a vote, ready to become a voter; 0 to 5,
                    default 2. LXD: cluster.max_standby.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 5
                offlineThresholdSeconds:
                  description: >-
                    A member from which nothing was heard for this many seconds is Offline. At least 11; default 20.
                    Liveness is checked at half this interval or oftener. LXD: cluster.offline_threshold.
                  type: integer
                  format: int32
                  minimum: 11
                  maximum: 86400
                healingThresholdSeconds:
                  description: >-
                    After how many seconds of silence a member has failed, and healing of its healable instances begins;
                    never sooner than it is Offline. 0, the default, turns healing off. LXD: cluster.healing_threshold.
                  type: integer
                  format: int32
                  minimum: 0
                healing:
                  description: How much is healed at once, and on what proof.
                  type: object
                  properties:
                    maxMembers:
                      description: How many members are fenced at a time; the others wait for their turn. Default 1.
                      type: integer
                      format: int32
                      minimum: 1
                    maxInstances:
                      description: How many healed instances are being made and started at a time. Default 10.
                      type: integer
                      format: int32
                      minimum: 1
                    requireFencing:
                      description: >-
                        Whether it takes a watchdog, a FenceDevice or the word of a person before instances start elsewhere.
                        Default false: the end of their run leases is enough, on a member without a FenceDevice.
                      type: boolean
                imagesMinimalReplica:
                  description: >-
                    On how many members each image is kept; -1 for all of them, default 3. A cluster of fewer members
                    keeps it on every one. Lowering the number deletes nothing. LXD: cluster.images_minimal_replica.
                  type: integer
                  format: int32
                  minimum: -1
                  not:
                    enum: [0]
                imagesAutoUpdateHours:
                  description: >-
                    Every how many hours the remote of an Image with autoUpdate is asked for a newer version; default 6,
                    0 for never. LXD: images.auto_update_interval.
                  type: integer
                  format: int32
                  minimum: 0
                imagesCacheExpiryDays:
                  description: >-
                    After how many days without an instance a cached Image is deleted; default 10, 0 for never. LXD:
                    images.remote_cache_expiry.
                  type: integer
                  format: int32
                  minimum: 0
                rebalancing:
                  description: >-
                    Moves instances from the fullest member to emptier ones. A member's load is the mean of the shares
                    of its CPUs and memory that instances reserve.
                  type: object
                  properties:
                    enabled:
                      description: Whether it happens. Each move restarts an instance. Default false.
                      type: boolean
                    thresholdPercent:
                      description: >-
                        By how many points the loads of two members must differ; default 20. Incus:
                        cluster.rebalance.threshold.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                    holdSeconds:
                      description: For how long they must have differed so; default 300.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 86400
                    minimumGainPercent:
                      description: By how many points a move must narrow the difference; default 2.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100
                    cooldownSeconds:
                      description: >-
                        For how long an instance is left alone after a move; default 21600, six hours. Incus:
                        cluster.rebalance.cooldown.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 31536000
                    maxMoves:
                      description: >-
                        How many instances move in one round, after which the hold time begins anew; default 1. Incus:
                        cluster.rebalance.batch.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 20
                joinTokenExpiry:
                  description: >-
                    How long a join token is good for: numbers with the units S, M, H, d, w, m (months) and y, each unit
                    at most once, as in "1d 3H". Default "3H"; empty for ever. LXD: cluster.join_token_expiry.
                  type: string
                  maxLength: 100
                  pattern: ^([0-9]+[SMHdwmy]( +[0-9]+[SMHdwmy])*)?$
                  not:
                    pattern: S.*S|M.*M|H.*H|d.*d|w.*w|m.*m|y.*y
                placement:
                  description: How members are chosen for instances.
                  type: object
                  properties:
                    cpuPercent:
                      description: How much of a member's CPUs the resources.cpus of its instances may add up to; default 1000.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    memoryPercent:
                      description: >-
                        How much of the memory that a member has for instances their resources.memory may add up to;
                        default 100.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    diskPercent:
                      description: >-
                        How much of a member's part of a pool the sizes of root disks and volumes may add up to;
                        default 100.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    filters:
                      description: >-
                        Each has to be true for a member to be chosen. They are not asked when an instance names its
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
                            description: What explanations call it.
                            type: string
                            minLength: 1
                            maxLength: 63
                          expression:
                            description: CEL of type bool over member, instance and reason.
                            type: string
                            minLength: 1
                            maxLength: 2048
                    scores:
                      description: The member with the highest score is preferred; a later one decides between equals.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: One expression.
                        type: object
                        required: [name, expression]
                        properties:
                          name:
                            description: What explanations call it.
                            type: string
                            minLength: 1
                            maxLength: 63
                          expression:
                            description: CEL of type int over member, instance and reason.
                            type: string
                            minLength: 1
                            maxLength: 2048
                gitServers:
                  description: >-
                    Where GitRepositories of all namespaces may be fetched from although it is not on the public Internet.
                    Passwords are sent over http:// only to these.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: A repository or a folder of them, such as https://git.lan/ or ssh://git@10.0.0.5/teams/.
                    type: string
                    maxLength: 1024
                    pattern: ^(https?|ssh)://[^\s/?#\\]+(/[^\s?#]*)?$
                hostAccess:
                  description: >-
                    What instances may have of their members beyond their own disk, addresses and share. Without an entry
                    here nobody gets any of it, whatever an Instance or Profile says. What is taken back stays with what
                    runs until its next start. A Restriction can forbid a namespace more. LXD: restricted.devices.disk.paths.
                  type: array
                  maxItems: 500
                  items:
                    description: What some instances may have.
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
                      paths:
                        description: >-
                          Folders of the members that their disks may show, with everything below them. Links in them
                          lead nowhere.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An absolute path without a slash at its end.
                          type: string
                          maxLength: 4096
                          pattern: ^/(.*[^/])?$
                      nodes:
                        description: Device nodes of the members that they may use, such as /dev/ttyUSB0.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: The path of a node below /dev.
                          type: string
                          maxLength: 4096
                          pattern: ^/dev/.
                      datasets:
                        description: ZFS datasets of the members that may be delegated to them, with everything below.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: The name of a dataset, such as tank/blue.
                          type: string
                          maxLength: 255
                          pattern: ^[A-Za-z][A-Za-z0-9_./-]*$
                      gpus:
                        description: Graphics cards of the members that they may use.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: A PCI address such as "0000:01:00.0", or "*" for all.
                          type: string
                          pattern: ^(\*|[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7])$
                      pci:
                        description: PCI devices of the members that virtual machines may take.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: A PCI address such as "0000:01:00.0".
                          type: string
                          pattern: ^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$
                      usb:
                        description: USB devices of the members that they may use.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: VENDOR:PRODUCT as lsusb shows it, VENDOR:* or "*" for all.
                          type: string
                          pattern: ^(\*|[0-9a-f]{4}:(\*|[0-9a-f]{4}))$
                      tpm:
                        description: Whether containers may have an emulated TPM, which is a device of the member's kernel.
                        type: boolean
                      addresses:
                        description: >-
                          Addresses of the members at which their proxies may listen, or to which they may connect, each as
                          the proxy writes it, such as "tcp:0.0.0.0:8080". A range of ports allows each part of it.
                        type: array
                        maxItems: 100
                        x-kubernetes-list-type: set
                        items:
                          description: An address of a member.
                          type: string
                          maxLength: 100
                      hugePages:
                        description: >-
                          Whether virtual machines may take their memory from the huge pages that a member has set aside.
                        type: boolean
                      nesting:
                        description: >-
                          Whether containers may run inside them. What runs inside sees more of the kernel, which is the
                          member's.
                        type: boolean
                      privileged:
                        description: >-
                          Whether root inside them may be root on the member. Allow it only to whom you would give the member
                          itself.
                        type: boolean
                cpuBaselines:
                  description: >-
                    The processor that virtual machines see, so that they can move live between unlike members. A machine
                    takes the first entry that fits the member on which it boots, and keeps it until it is stopped. Without
                    one it sees the processor of that member.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A processor, and the members that offer it.
                    type: object
                    required: [model]
                    properties:
                      model:
                        description: A name from "qemu-system-x86_64 -cpu help", such as Skylake-Server-v4 or EPYC-Rome.
                        type: string
                        maxLength: 64
                        pattern: ^[A-Za-z0-9][A-Za-z0-9_-]*$
                        x-kubernetes-validations:
                          - rule: "!(self in ['host', 'max', 'help'])"
                            message: name a model that is the same on every member, such as EPYC-Rome
                      clusterGroup:
                        description: Only for the members of this group. By default for all.
                        type: string
                        maxLength: 63
                acme:
                  description: >-
                    A certificate from an ACME authority such as Let's Encrypt, which every member shows to clients that ask
                    for one of the domains. It is renewed when a third of its life is left. LXD: acme.*.
                  type: object
                  x-kubernetes-validations:
                    - rule: "has(self.dnsHook) || !has(self.domains) || self.domains.all(domain, !domain.startsWith('*'))"
                      message: a wildcard is proven only by DNS-01, which needs dnsHook
                    - rule: '!has(self.dnsHook) || !has(self.httpPort)'
                      message: httpPort is for HTTP-01, and dnsHook chooses DNS-01; remove one of the two
                    - rule: has(self.dnsHook) || !has(self.dnsWaitSeconds)
                      message: dnsWaitSeconds is for DNS-01, which needs dnsHook
                  properties:
                    domains:
                      description: The names that the certificate carries. Without any, none is asked for or shown.
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: set
                      items:
                        description: A DNS name in lower case, which may begin with "*.".
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^(\*\.)?([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$')
                            message: write a DNS name in lower case, such as api.example.com or *.example.com, and no IP address
                    agreeToTerms:
                      description: That you agree to the authority's terms of service. Nothing is asked for until it is true.
                      type: boolean
                    email:
                      description: Where the authority may write to you. Default nowhere.
                      type: string
                      maxLength: 254
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[^@\s,?]+@[A-Za-z0-9.-]+$')
                          message: write one address, such as ops@example.com
                    directoryURL:
                      description: The directory of the authority, https. Default that of Let's Encrypt.
                      type: string
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https://[!-~]+$')
                          message: write a URL that begins with https:// and has no spaces
                      maxLength: 2048
                    caBundle:
                      description: The authorities in PEM that vouch for the server of directoryURL. Default those of the host.
                      type: string
                      maxLength: 65536
                    httpPort:
                      description: >-
                        Where every member answers HTTP-01, on all its addresses. The authority asks port 80 of the domain,
                        so another one needs something in between. Default 80.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                    dnsHook:
                      description: >-
                        Chooses DNS-01: the name of a program that root has put into the folder acme-hooks of the data
                        directory, on every member that can lead. It is run with "present" or "cleanup", the name of a TXT
                        record and its value.
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9][a-z0-9_.-]{0,62}$')
                          message: write the name of a file in the folder acme-hooks, not a path, in at most 63 lower-case letters, digits, dots, hyphens and underscores
                    dnsWaitSeconds:
                      description: How long the name servers may take after the hook until all have the record. Default 60.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 1200
                virtualAddress:
                  description: >-
                    One more address for the API, which is always held by a member that is ready: when that one fails,
                    another takes it. Each member that can hold it runs keepalived for it, which has to be installed
                    there; the condition VirtualAddress of the Member says how it stands. It is for clients only.
                  type: object
                  required: [address]
                  properties:
                    address:
                      description: An IPv4 or IPv6 address that nobody else uses, in a subnet of the members that may hold it.
                      type: string
                      minLength: 2
                      maxLength: 45
                      pattern: ^[0-9A-Fa-f:.]+$
                    port:
                      description: The port of the API there. Default 8443.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                    interface:
                      description: >-
                        The interface of the members that gets the address. Default: on each member the one that has an
                        address in the same subnet; a member without one never holds it.
                      type: string
                      minLength: 1
                      maxLength: 15
                      pattern: ^[^/\s]+$
                    routerID:
                      description: >-
                        The VRRP virtual router, 1 to 255: to be chosen where other routers on that network use VRRP
                        too. Default 51.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 255
                ovn:
                  description: >-
                    An OVN that somebody else runs, for the networks of type ovn. For ssl addresses the Secret ovn-client in
                    muster-system holds ca.crt, tls.crt and tls.key. Default: Muster runs OVN's databases itself.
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
                        maxLength: 300
                        pattern: ^(ssl|tcp):(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9.-]+):[0-9]{1,5}$
                upgrade:
                  description: >-
                    Updates the packages of all hosts, one after the other: each is evacuated, updated, rebooted if that is needed, and
                    restored. Taken away, it ends where it is.
                  type: object
                  required: [request]
                  properties:
                    request:
                      description: Any text, such as the time. A new one begins an upgrade, or lets one go on that has paused.
                      type: string
                      minLength: 1
                      maxLength: 64
                    allowDowntime:
                      description: Whether a cluster of one member is upgraded, whose instances and API stop meanwhile. Default false.
                      type: boolean
                oidc:
                  description: >-
                    An identity provider whose ID tokens log people in, besides client certificates and tokens of
                    ServiceAccounts. Names and groups that begin with "system:" are never taken from it. LXD: oidc.*.
                  type: object
                  required: [issuerURL, clientID]
                  properties:
                    issuerURL:
                      description: >-
                        Where the provider is, https. Its configuration is read from
                        .well-known/openid-configuration below it, and "iss" of the tokens must be the same text.
                      type: string
                      pattern: ^https://
                      maxLength: 2048
                    clientID:
                      description: For whom the tokens must be issued ("aud").
                      type: string
                      minLength: 1
                      maxLength: 253
                    clientSecretName:
                      description: >-
                        A Secret in muster-system whose key clientSecret is sent when the web page signs a user in, for
                        providers that require one, such as Google. Default none: a public client. LXD: oidc.client.secret.
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    usernameClaim:
                      description: The claim with the user's name. Default sub. With email, the address must be verified.
                      type: string
                      minLength: 1
                      maxLength: 253
                    usernamePrefix:
                      description: >-
                        Put before the name; "-" is none. Default: the issuer and "#", and none for the claim email.
                      type: string
                      maxLength: 253
                    groupsClaim:
                      description: The claim with the user's groups; without it there are none.
                      type: string
                      minLength: 1
                      maxLength: 253
                    groupsPrefix:
                      description: Put before each group. Default none.
                      type: string
                      maxLength: 253
                    groupMappings:
                      description: >-
                        Puts those who are in a group of the provider into groups of the cluster too, from their next
                        request on. LXD: lxc auth identity-provider-group.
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
                            description: As it stands in the claim, without groupsPrefix.
                            type: string
                            minLength: 1
                            maxLength: 253
                          groups:
                            description: The groups that its users are in.
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: set
                            items:
                              description: The name of a group, which does not begin with "system:".
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: "!self.startsWith('system:')"
                                  message: groups that begin with "system:" are the cluster's own
                    caBundle:
                      description: The authorities in PEM that vouch for the provider. Default those of the host.
                      type: string
                      maxLength: 65536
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
                      maxLength: 300
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?://([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?/?$')
                          message: write http://HOST:PORT or https://HOST:PORT; a user and a password belong in the Secret that credentialsSecretName names
                    https:
                      description: >-
                        The proxy for https:// URLs, such as http://proxy.example.com:3128. Default: musterd's variable
                        https_proxy or HTTPS_PROXY. LXD: core.proxy_https.
                      type: string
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
                        maxLength: 300
                        x-kubernetes-validations:
                          - rule: self.matches(r'^(\*|((\*?\.)?[A-Za-z0-9_][A-Za-z0-9_.-]*|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?|[0-9.]+/([12]?[0-9]|3[0-2])|[0-9A-Fa-f.]*:[0-9A-Fa-f:.]+(/([1-9]?[0-9]|1[01][0-9]|12[0-8]))?)$')
                            message: write one domain, IP address or subnet, such as example.com, 10.0.0.5:8443 or 10.0.0.0/8
                    credentialsSecretName:
                      description: >-
                        A Secret in muster-system with the keys username and password, for the proxies in http and https
                        (Basic authentication). Default none.
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
            status:
              description: What the cluster's controllers and members report.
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
                id:
                  description: >-
                    The cluster's unique id, fixed when it was created. LXD: volatile.uuid.
                  type: string
                featureLevel:
                  description: >-
                    What all members can do, as a number that rises from release to release. It follows when the last
                    live member has been upgraded, and never falls.
                  type: integer
                  format: int32
                leader:
                  description: The name of the member that leads the database and runs the controllers.
                  type: string
                memberCount:
                  description: How many members the cluster has, in whatever state.
                  type: integer
                  format: int32
                ovn:
                  description: How OVN is run; absent while there is no network of type ovn.
                  type: object
                  properties:
                    id:
                      description: Of the databases that Muster runs. Another one means that they were founded anew.
                      type: string
                    authority:
                      description: The certificate of OVN's own authority, in PEM.
                      type: string
                    databases:
                      description: The members that run OVN's databases and northd.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One of them.
                        type: object
                        required: [member, address, since]
                        properties:
                          member:
                            description: The name of the Member.
                            type: string
                          address:
                            description: The IP address on which it serves them.
                            type: string
                          since:
                            description: When it was chosen. What it has from an earlier time is void.
                            type: string
                            format: date-time
                          isFounder:
                            description: Whether it is to make the databases, which the others then join.
                            type: boolean
                    retired:
                      description: Servers that the databases still count on, and are to forget.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: An IP address.
                        type: string
                    tunnelAddresses:
                      description: Where the tunnels of the members end. No instance may send to a tunnel there.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: An IP address.
                        type: string
                acme:
                  description: How the certificate of spec.acme stands; the condition ACMECertificateIssued says it in words.
                  type: object
                  properties:
                    expiresAt:
                      description: The end of the certificate that there is.
                      type: string
                      format: date-time
                    nextAttemptAt:
                      description: When the authority is asked next.
                      type: string
                      format: date-time
                    attempts:
                      description: How often it has been asked since the last success, or the last change of the settings.
                      type: integer
                      format: int32
                    settings:
                      description: A digest of the settings with which it was asked last.
                      type: string
                    limitedBy:
                      description: >-
                        The directory that has itself asked for the pause until nextAttemptAt, which no change of other
                        settings ends.
                      type: string
                upgrade:
                  description: What has become of spec.upgrade.
                  type: object
                  required: [request, state, since, message]
                  properties:
                    request:
                      description: What spec.upgrade.request said.
                      type: string
                    state:
                      description: Paused means that something has failed or taken too long; a new request lets it go on.
                      type: string
                      enum: [Running, Paused, Completed]
                    member:
                      description: The member whose turn it is. Absent between two of them.
                      type: string
                    step:
                      description: What is being done to that member.
                      type: string
                      enum: [Evacuating, Updating, Rebooting, Restoring]
                    since:
                      description: When this step, or the wait for the next member, began.
                      type: string
                      format: date-time
                    message:
                      description: What it does, what it waits for, or why it has paused.
                      type: string
                    done:
                      description: The members that are upgraded.
                      type: array
                      items:
                        description: The name of one.
                        type: string
                voterCount:
                  description: How many members vote in the database, the leader included.
                  type: integer
                  format: int32
                conditions:
                  description: >-
                    Ready is True when as many members vote and stand by as the settings ask for and the cluster's size
                    allows. Each condition has one owner and says in its message what is missing and what would help.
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
