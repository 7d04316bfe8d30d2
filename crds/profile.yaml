apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: profiles.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Profile
    listKind: ProfileList
    plural: profiles
    singular: profile
    shortNames: [prof]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Used-By
          type: integer
          description: How many instances build on it.
          jsonPath: .status.usedByCount
        - name: Description
          type: string
          description: The note for people.
          jsonPath: .spec.description
        - name: CPUs
          type: integer
          description: How many CPUs it grants.
          jsonPath: .spec.resources.cpus
          priority: 1
        - name: Memory
          type: string
          description: How much memory it grants.
          jsonPath: .spec.resources.memory
          priority: 1
        - name: Message
          type: string
          description: What keeps the profile once it is deleted.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            Settings that several instances share. A change reaches every instance that builds on it: at once where that
            is possible, otherwise when the instance is started the next time.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Profile.
              type: string
            metadata:
              description: The name is what instances of the same namespace list in spec.profiles.
              type: object
            spec:
              description: The settings.
              type: object
              properties:
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                evacuation:
                  description: >-
                    What happens to the instance when its member is evacuated. refresh-migrate: copied while it runs,
                    and stopped only for the last changes. migrate: stopped, then moved. stop: shut down until the
                    member is restored. force-stop: the same, but killed. auto, the default: refresh-migrate, or stop if
                    it has devices of its member. What no other member can take is stopped. live-migrate: a virtual
                    machine with migration.stateful keeps running, as with auto; others move as with refresh-migrate.
                    stateful-stop: as stop, but a virtual machine keeps its memory. LXD: cluster.evacuate.
                  type: string
                  enum: [auto, migrate, live-migrate, stop, stateful-stop, force-stop, refresh-migrate]
                resources:
                  description: How much of its member it may use.
                  type: object
                  properties:
                    cpus:
                      description: >-
                        How many CPUs it may use, 1 to 4096. A container is pinned to that many. Default: all of the member's,
                        and 1 for a VM. LXD: limits.cpu.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 4096
                    cpuSet:
                      description: >-
                        Which of its member's CPUs it may use, such as "0-3,7". Default: any. LXD: limits.cpu with a set.
                      type: string
                      maxLength: 1024
                      pattern: ^[0-9]+(-[0-9]+)?(,[0-9]+(-[0-9]+)?)*$
                    cpuAllowance:
                      description: >-
                        Its share of the CPUs. "50%" counts when others want them too: it gets half of what one without
                        an allowance gets. "25ms/100ms" always holds: so much time in so much. Default 100%. LXD:
                        limits.cpu.allowance.
                      type: string
                      pattern: ^([1-9][0-9]{0,3}%|[1-9][0-9]{0,6}ms/([1-9][0-9]{0,2}|1000)ms)$
                    cpuPriority:
                      description: >-
                        Who goes first among instances with the same allowance, 0 to 10; default 10. LXD:
                        limits.cpu.priority.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 10
                    memory:
                      description: >-
                        How much memory it may use: a number with Ki, Mi, Gi, Ti (powers of 1024) or k, M, G, T (of
                        1000), with or without a closing B: "512Mi", "512MiB", "2GB". Default: all of the member's, and
                        1GiB for a virtual machine. LXD: limits.memory.
                      type: string
                      maxLength: 32
                      pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                      x-kubernetes-validations:
                        - rule: "!self.matches('^[0-9]{1,6}([.][0-9]+)?B?$')"
                          message: that is a number of bytes, too few to run in; give it a unit, as in 512MiB
                    softMemory:
                      description: >-
                        From how much memory on it is slowed down and has to give back what it can do without, written as
                        memory is. Default: none. LXD: limits.memory with limits.memory.enforce=soft.
                      type: string
                      maxLength: 32
                      pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                    hugePages:
                      description: >-
                        Whether the memory of a virtual machine is taken from the huge pages of its member. Default false;
                        containers take no notice. The hostAccess of the Cluster has to allow it. LXD: limits.memory.hugepages.
                      type: boolean
                    swap:
                      description: >-
                        How much swap it may use besides its memory, written as that is; 0 for none. Default: as much as
                        its member has. It takes a limit of the memory as well. LXD: limits.memory.swap, where false is 0.
                      type: string
                      maxLength: 32
                      pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                    processes:
                      description: >-
                        How many processes and threads it may have at a time. Default: a quarter of what all instances of
                        its member may have together, at most 16384. LXD: limits.processes.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 4194304
                cloudInit:
                  description: >-
                    The seed that cloud-init reads at the first boot of the instance. Anyone who can read the object can read
                    the seed, so give passwords as hashes only. Images without cloud-init ignore it. Where cloud-init runs,
                    the instance is Ready when it has finished without errors.
                  type: object
                  properties:
                    userData:
                      description: >-
                        For the one who owns the instance, such as a text that begins with "#cloud-config". LXD:
                        cloud-init.user-data.
                      type: string
                      maxLength: 65536
                    vendorData:
                      description: 'The same from whoever runs the cluster; user data wins. LXD: cloud-init.vendor-data.'
                      type: string
                      maxLength: 65536
                    networkConfig:
                      description: >-
                        The network configuration. Default for a container: that of the image's templates, else DHCP on each
                        NIC. Default for a VM: DHCP on the first NIC. LXD: cloud-init.network-config.
                      type: string
                      maxLength: 65536
                readiness:
                  description: >-
                    When what runs inside is ready. The instance is Ready only then; it is started and stopped regardless.
                  type: object
                  properties:
                    command:
                      description: >-
                        A program inside with its arguments, run as root, that has to end with 0 within 10 seconds. It is run
                        again every second or less often until it does, and then twice a minute.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        maxLength: 4096
                    port:
                      description: Something inside has to listen at this TCP port.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                boot:
                  description: In which order a namespace's instances start with their member, and how long one may take to stop.
                  type: object
                  properties:
                    priority:
                      description: >-
                        When the member starts, those with a higher number start first; default 0. Those of one number
                        start together. LXD: boot.autostart.priority.
                      type: integer
                      format: int32
                      minimum: -1000000
                      maximum: 1000000
                    delaySeconds:
                      description: >-
                        How long those of a lower priority wait after this one was started, 0 to 3600; default 0. LXD:
                        boot.autostart.delay.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                    stopSeconds:
                      description: >-
                        How long it may take to shut down before it is killed, 0 to 3600; default 30. LXD:
                        boot.host_shutdown_timeout.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                security:
                  description: What it may do to the member, and what may be done to it.
                  type: object
                  properties:
                    nesting:
                      description: >-
                        Whether containers can run inside it, also those of Docker. The hostAccess of the Cluster has to
                        allow it. Default false. LXD: security.nesting.
                      type: boolean
                    privileged:
                      description: >-
                        Whether root inside is root on the member, who may well get out. The hostAccess of the Cluster has to
                        allow it. Default false: inside, root has the id of a nobody. LXD: security.privileged.
                      type: boolean
                    idmapSize:
                      description: >-
                        How many user and group IDs an unprivileged container has. Its root disk reserves them when it is
                        created, so a higher value needs a copy of the instance. Default 65536. LXD: security.idmap.size.
                      type: integer
                      format: int32
                      minimum: 65536
                      maximum: 16777216
                    secureBoot:
                      description: >-
                        Whether a virtual machine boots only what is signed with Microsoft's keys, as the boot loaders of the
                        large distributions are. Default false; containers take no notice. LXD: security.secureboot.
                      type: boolean
                    protectedFromDeletion:
                      description: >-
                        Whether deleting it is refused, and deleting its namespace with it. Default false. LXD:
                        security.protection.delete.
                      type: boolean
                    protectedFromStart:
                      description: >-
                        Whether it stays stopped whatever running says. What runs already runs on. Default false. LXD:
                        security.protection.start.
                      type: boolean
                migration:
                  description: How it moves from member to member.
                  type: object
                  properties:
                    stateful:
                      description: >-
                        Whether a virtual machine keeps running while it moves. Default false; containers take no notice.
                        LXD: migration.stateful.
                      type: boolean
                    bandwidth:
                      description: >-
                        How fast a live move may send disk and memory together while the machine runs, such as "500Mbit"
                        or "2Gbit". Default: no limit.
                      type: string
                      maxLength: 16
                      pattern: ^[1-9][0-9]*[MG]bit$
                    maxPauseMilliseconds:
                      description: >-
                        How long a live move may pause the machine before the hand-over, 100 to 600000; default 10000. After
                        that the move fails, and the machine goes on where it was.
                      type: integer
                      format: int32
                      minimum: 100
                      maximum: 600000
                config:
                  description: >-
                    Further settings by key: "environment." and the name of a variable that everything inside sees,
                    "user." and a name for your own use. Other keys are refused: those of LXD are fields here, or not
                    served. The instance's own value wins over its profiles', a later profile's over an earlier one's.
                  type: object
                  maxProperties: 500
                  x-muster-served: [environment., user.]
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    maxLength: 1048576
                devices:
                  description: >-
                    Disks, network cards and so on, by a name of your choice. A device of the same name in a later
                    profile, or in the instance itself, takes the place of the earlier one as a whole.
                  type: object
                  maxProperties: 100
                  additionalProperties:
                    description: One device. What its type needs stands under the field of that name.
                    type: object
                    required: [type]
                    properties:
                      type:
                        description: >-
                          What it is. none leaves out the device of that name that a profile brings.
                        type: string
                        enum:
                          [
                            none,
                            disk,
                            nic,
                            unix-char,
                            unix-block,
                            unix-hotplug,
                            usb,
                            gpu,
                            infiniband,
                            proxy,
                            tpm,
                            pci,
                          ]
                        x-muster-served: [none, disk, nic, unix-char, unix-block, usb, gpu, proxy, tpm, pci]
                      disk:
                        description: For type disk. Every instance needs one with path "/", its root disk.
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.path) || has(self.volume)
                            message: a disk needs a path, unless it is a volume of the content type block or iso
                          - rule: "self.?path.orValue('') == '/' ? !has(self.source) && !has(self.volume) : has(self.source) != has(self.volume)"
                            message: every disk but the root disk, whose path is "/", needs a source or a volume; the root disk has neither
                          - rule: "has(self.source) && self.source == 'tmpfs:' ? has(self.size) : !has(self.size) || self.?path.orValue('') == '/'"
                            message: a tmpfs needs a size, the root disk can have one, and other disks have none
                          - rule: "self.?propagation.orValue('private') == 'private' || self.?source.orValue('').startsWith('/') && !self.?readOnly.orValue(false) && !self.?shifted.orValue(false)"
                            message: rslave needs a folder of the member that is neither readOnly nor shifted, because later mounts would be neither
                          - rule: self.?path.orValue('') == '/' || !(has(self.readLimit) || has(self.writeLimit))
                            message: only the root disk has limits for reading and writing
                        properties:
                          path:
                            description: >-
                              Where it is mounted inside. "/" is the root disk. A block or iso volume has none. LXD: path.
                            type: string
                            maxLength: 4096
                            pattern: ^/
                          source:
                            description: >-
                              A folder of its member, as far as the hostAccess of the Cluster allows it, or "tmpfs:" for
                              one in memory that is empty at each start. Every disk but the root disk needs one. LXD:
                              source.
                            type: string
                            maxLength: 4096
                            pattern: ^(tmpfs:$|/)
                          volume:
                            description: >-
                              The StorageVolume of the same namespace that is there. Several instances of its member may have
                              it at the same time. LXD: source, with pool.
                            type: string
                            minLength: 1
                            maxLength: 253
                          size:
                            description: >-
                              How much it may hold, written as the memory of an instance is, also while it runs. A tmpfs needs
                              one, which counts as memory. The root disk can have one on btrfs or with project quotas, and the
                              image counts as well; default as much as there is. That of a virtual machine can have one in any
                              pool, default 10GiB, and only grows. LXD: size.
                            type: string
                            maxLength: 32
                            pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                          bootPriority:
                            description: >-
                              A virtual machine tries its root disk and its block and iso volumes from the highest down, and among
                              equals the root disk first. Default 0; containers take no notice. LXD: boot.priority.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                          readLimit:
                            description: >-
                              How much the instance may read from the root disk in a second: bytes, written as its memory, or
                              "200iops". LXD: limits.read.
                            type: string
                            pattern: ^[1-9][0-9]{0,8}([KMG]iB?|[kKMG]B?|B|iops)$
                          writeLimit:
                            description: 'How much it may write there, written in the same way. LXD: limits.write.'
                            type: string
                            pattern: ^[1-9][0-9]{0,8}([KMG]iB?|[kKMG]B?|B|iops)$
                          readOnly:
                            description: 'Whether nothing can be written there. Default false. LXD: readonly.'
                            type: boolean
                          propagation:
                            description: >-
                              With rslave, what the member mounts below its folder later appears inside too. Nothing ever passes
                              the other way. Default private. LXD: propagation.
                            type: string
                            enum: [private, rslave]
                          recursive:
                            description: >-
                              Whether what is mounted below the member's folder is shown too. Default false. LXD: recursive.
                            type: boolean
                          required:
                            description: >-
                              With false the instance starts without a folder that its member lacks, and gets it at a later
                              start. Default true. LXD: required.
                            type: boolean
                          shifted:
                            description: >-
                              Whether files of the member's folder belong inside to the same users as on the member, so
                              that root inside writes files of root. Default false: they belong to nobody, and inside may do
                              what everybody may. LXD: shift.
                            type: boolean
                          pool:
                            description: >-
                              The StoragePool that keeps it. Needed for the root disk. LXD: pool.
                            type: string
                            minLength: 1
                            maxLength: 253
                      proxy:
                        description: >-
                          For type proxy: passes connections on between the member and the instance.
                        type: object
                        required: [listen, connect]
                        x-kubernetes-validations:
                          - rule: "!self.?proxyProtocol.orValue(false) || self.listen.startsWith('tcp:') && !self.connect.startsWith('udp:')"
                            message: proxyProtocol needs a proxy that listens on tcp and connects to tcp or unix
                          - rule: "!self.?nat.orValue(false) || self.?bind.orValue('host') == 'host' && !self.?proxyProtocol.orValue(false)"
                            message: nat needs a proxy that listens on the member, without proxyProtocol
                          - rule: "!has(self.mode) || self.listen.startsWith('unix:/')"
                            message: only a proxy that listens at a path has a mode
                        properties:
                          listen:
                            description: >-
                              Where it listens: tcp:ADDRESS:PORT, udp:ADDRESS:PORT, unix:PATH or unix:@NAME, an IPv6
                              address in brackets. PORT may be FIRST-LAST, up to 256 ports. LXD: listen.
                            type: string
                            maxLength: 100
                            pattern: ^((tcp|udp):([0-9.]+|\[[0-9a-f:]+\]):[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?|unix:[/@][^\s]+)$
                          connect:
                            description: 'Where each connection goes, written in the same way. LXD: connect.'
                            type: string
                            maxLength: 100
                            pattern: ^((tcp|udp):([0-9.]+|\[[0-9a-f:]+\]):[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?|unix:[/@][^\s]+)$
                          nat:
                            description: >-
                              Whether the kernel forwards what comes from other machines, so that the instance sees the client's
                              address. It has to connect to the ipv4Address or ipv6Address of one of the instance's cards. Default
                              false. LXD: nat.
                            type: boolean
                          proxyProtocol:
                            description: >-
                              Whether each connection begins with a line that names the client (PROXY protocol, version 1).
                              Default false. LXD: proxy_protocol.
                            type: boolean
                          mode:
                            description: 'Who may use the socket that it listens at, in octal digits. Default 0755. LXD: mode.'
                            type: string
                            pattern: ^0?[0-7]{3}$
                          bind:
                            description: >-
                              On which side it listens; it connects on the other. Default host, the member. The hostAccess of
                              the Cluster has to name the address that is the member's. LXD: bind.
                            type: string
                            enum: [host, instance]
                      gpu:
                        description: >-
                          For type gpu: every graphics card of its member that matches all that is given here and that the
                          hostAccess of the Cluster allows. There has to be one.
                        type: object
                        properties:
                          pci:
                            description: 'The PCI address, such as "0000:01:00.0". LXD: pci.'
                            type: string
                            pattern: ^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$
                          vendorId:
                            description: 'The id of the vendor, four hexadecimal digits in small letters. LXD: vendorid.'
                            type: string
                            pattern: ^[0-9a-f]{4}$
                          productId:
                            description: 'The id of the product, four hexadecimal digits in small letters. LXD: productid.'
                            type: string
                            pattern: ^[0-9a-f]{4}$
                          mode:
                            description: 'Who may do what with its nodes, in octal digits. Default 0660. LXD: mode.'
                            type: string
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: 'The user that its nodes belong to inside. Default 0. LXD: uid.'
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: 'The group that its nodes belong to inside. Default 0. LXD: gid.'
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                      usb:
                        description: >-
                          For type usb: every USB device of its member that matches all that is given here and that the
                          hostAccess of the Cluster allows, also one that is plugged in later.
                        type: object
                        properties:
                          vendorId:
                            description: 'The id of the vendor, four hexadecimal digits in small letters. LXD: vendorid.'
                            type: string
                            pattern: ^[0-9a-f]{4}$
                          productId:
                            description: 'The id of the product, four hexadecimal digits in small letters. LXD: productid.'
                            type: string
                            pattern: ^[0-9a-f]{4}$
                          serial:
                            description: 'The serial number. LXD: serial.'
                            type: string
                            maxLength: 255
                          required:
                            description: 'Whether the instance waits with its start until there is one. Default false. LXD: required.'
                            type: boolean
                          mode:
                            description: 'Who may do what with its nodes, in octal digits. Default 0660. LXD: mode.'
                            type: string
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: 'The user that its nodes belong to inside. Default 0. LXD: uid.'
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: 'The group that its nodes belong to inside. Default 0. LXD: gid.'
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                      pci:
                        description: >-
                          For type pci: a device of its member that is bound to vfio-pci, for a virtual machine alone. The
                          hostAccess of the Cluster has to allow it.
                        type: object
                        required: [address]
                        properties:
                          address:
                            description: 'Such as "0000:01:00.0". LXD: address.'
                            type: string
                            pattern: ^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$
                      tpm:
                        description: >-
                          For type tpm: an emulated TPM 2.0, whose state is kept with the root disk. For a container the
                          hostAccess of the Cluster has to allow it.
                        type: object
                        properties:
                          path:
                            description: 'Where it is in a container. Default /dev/tpm0. LXD: path.'
                            type: string
                            maxLength: 4096
                            pattern: ^/
                          resourceManagerPath:
                            description: 'Where its resource manager is in a container. Default /dev/tpmrm0. LXD: pathrm.'
                            type: string
                            maxLength: 4096
                            pattern: ^/
                      unixDevice:
                        description: For the types unix-char and unix-block.
                        type: object
                        required: [source]
                        x-kubernetes-validations:
                          - rule: "!has(self.dataset) || self.source == '/dev/zfs' && self.?required.orValue(true)"
                            message: a dataset needs the source /dev/zfs, and is always required
                        properties:
                          dataset:
                            description: >-
                              With the source /dev/zfs: a ZFS dataset of its member, in which root inside may make, mount and
                              snapshot datasets. The hostAccess of the Cluster has to name it. LXD: zfs.delegate.
                            type: string
                            maxLength: 255
                            pattern: ^[A-Za-z][A-Za-z0-9_./-]*$
                          source:
                            description: >-
                              The device of its member, such as /dev/ttyUSB0. The hostAccess of the Cluster has to name it.
                              LXD: source.
                            type: string
                            maxLength: 4096
                            pattern: ^/dev/.
                          path:
                            description: 'Where it is inside. Default: as on the member. LXD: path.'
                            type: string
                            maxLength: 4096
                            pattern: ^/
                          required:
                            description: >-
                              With false the instance starts without it, and the node comes and goes with the member's.
                              Default true. LXD: required.
                            type: boolean
                          mode:
                            description: 'Who may do what with it, in octal digits. Default 0660. LXD: mode.'
                            type: string
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: 'The user that it belongs to inside. Default 0. LXD: uid.'
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: 'The group that it belongs to inside. Default 0. LXD: gid.'
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                      nic:
                        description: For type nic.
                        type: object
                        required: [network]
                        properties:
                          network:
                            description: >-
                              The Network that it is attached to. LXD: network.
                            type: string
                            minLength: 1
                            maxLength: 15
                          name:
                            description: >-
                              The interface's name inside, at most 15 characters. Default: the device's name. LXD: name.
                            type: string
                            minLength: 1
                            maxLength: 15
                            pattern: ^[^/\s:]+$
                          hwaddr:
                            description: >-
                              Its MAC address, in small letters. By default worked out from the instance, so that it
                              stays the same. LXD: hwaddr.
                            type: string
                            pattern: ^[0-9a-f][02468ace](:[0-9a-f]{2}){5}$
                          mtu:
                            description: >-
                              The largest packet, in bytes. Default: the network's. LXD: mtu.
                            type: integer
                            format: int32
                            minimum: 68
                            maximum: 9216
                          isolated:
                            description: >-
                              Whether the bridge passes nothing between it and other cards that are isolated too. Default false. LXD:
                              security.port_isolation.
                            type: boolean
                          acls:
                            description: >-
                              NetworkACLs of the same namespace that guard it, besides those that select the instance.
                              While one is missing, nothing passes. LXD: security.acls.
                            type: array
                            maxItems: 16
                            x-kubernetes-list-type: set
                            items:
                              description: The name of a NetworkACL.
                              type: string
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                          vlan:
                            description: >-
                              The VLAN of the Network's parent that it is in, which the grants of the Network have to allow.
                              Default: the Network's. LXD: vlan.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 4094
                          taggedVlans:
                            description: >-
                              Further VLANs, whose frames it sends and receives with their tags, on a Network of the type
                              host-bridge. The grants have to allow them. LXD: vlan.tagged.
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: set
                            items:
                              description: The id of a VLAN.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 4094
                          queueLength:
                            description: 'How many packets may wait to be sent. Default 1000. LXD: queue.tx.length.'
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 10000
                          hostName:
                            description: >-
                              An alternative name for the member's end of a container's card. It begins with "veth-", so that it
                              cannot stand for an interface of the member. LXD: host_name.
                            type: string
                            pattern: ^veth-[a-z0-9-]{1,10}$
                          priority:
                            description: >-
                              The priority that its packets have in the queues of its member. The grants of the Network have to
                              allow it. LXD: limits.priority.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          ipv4Routes:
                            description: >-
                              IPv4 subnets that its member routes to it, and from which it may send. The grants of the Network have
                              to allow them. LXD: ipv4.routes.
                            type: array
                            maxItems: 16
                            x-kubernetes-list-type: set
                            items:
                              description: A subnet such as 192.0.2.0/28.
                              type: string
                              maxLength: 43
                              format: cidr
                              pattern: ^[0-9.]+/[1-9][0-9]{0,2}$
                          ipv6Routes:
                            description: >-
                              IPv6 subnets that its member routes to it, and from which it may send. The grants of the Network have
                              to allow them. LXD: ipv6.routes.
                            type: array
                            maxItems: 16
                            x-kubernetes-list-type: set
                            items:
                              description: A subnet such as 2001:db8:1::/64.
                              type: string
                              maxLength: 43
                              format: cidr
                              pattern: ^[0-9a-f:]+/[1-9][0-9]{0,2}$
                          ingressLimit:
                            description: >-
                              How fast it may receive, in bits a second, such as 100Mbit. More is dropped. Default: no limit.
                              LXD: limits.ingress.
                            type: string
                            pattern: ^[1-9][0-9]{0,5}[kMGT]bit$
                          egressLimit:
                            description: 'How fast it may send, written in the same way. LXD: limits.egress.'
                            type: string
                            pattern: ^[1-9][0-9]{0,5}[kMGT]bit$
                          ipv4Address:
                            description: >-
                              The IPv4 address that DHCP always gives to it, within the network's subnet. LXD:
                              ipv4.address.
                            type: string
                            format: ipv4
                            pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                          ipv6Address:
                            description: >-
                              The IPv6 address that DHCPv6 always gives to it, within the network's subnet. LXD:
                              ipv6.address.
                            type: string
                            format: ipv6
            status:
              description: What the controllers report.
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
                usedByCount:
                  description: How many instances build on it.
                  type: integer
                  format: int32
                conditions:
                  description: >-
                    Resolved is True when the pools and networks that it names exist; InUse while an instance builds on
                    it. Each condition has one owner and says in its message what is missing and what would help.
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
