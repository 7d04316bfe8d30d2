apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: members.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: Member
    listKind: MemberList
    plural: members
    singular: member
    shortNames: [mb]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .status.state
        - jsonPath: .spec.failureDomain
      additionalPrinterColumns:
        - name: State
          type: string
          description: Online, Offline, Evacuating, Evacuated, Restoring, Blocked or Leaving.
          jsonPath: .status.state
        - name: Roles
          type: string
          description: The roles that the member holds now.
          jsonPath: .status.roles[*]
        - name: Address
          type: string
          description: Where the other members reach it.
          jsonPath: .spec.address
        - name: Instances
          type: integer
          description: How many instances are placed on it.
          jsonPath: .status.instanceCount
        - name: Architecture
          type: string
          description: The machine's architecture.
          jsonPath: .status.architecture
          priority: 1
        - name: Failure-Domain
          type: string
          description: What it shares its fate with.
          jsonPath: .spec.failureDomain
          priority: 1
        - name: CPUs
          type: integer
          description: Logical CPUs of the host.
          jsonPath: .status.capacity.cpus
          priority: 1
        - name: Version
          type: string
          description: The version of musterd.
          jsonPath: .status.version
          priority: 1
        - name: Message
          type: string
          description: Why it is in this state.
          jsonPath: .status.message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A host that belongs to the cluster. It comes into being when the host joins (`musterd join`); deleting it
            removes the host from the cluster.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Member.
              type: string
            metadata:
              description: The name is the member's name, chosen when it joined.
              type: object
            spec:
              description: What you want of this member.
              type: object
              required: [address]
              properties:
                address:
                  description: >-
                    Where the other members reach it, and clients too unless clientAddresses says more, host:port; port
                    8443 by custom. A DNS name, an IPv4 address, or an IPv6 address in brackets; never a wildcard. LXD:
                    cluster.https_address.
                  type: string
                  minLength: 3
                  maxLength: 300
                  pattern: ^(\[[0-9A-Fa-f:.%]+\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):[0-9]{1,5}$
                clientAddresses:
                  description: >-
                    Where it serves clients besides, each host:port: in a network of its own, or on every address of the
                    host with 0.0.0.0 or [::]. Only the API is served there, never the other members. Clients are given
                    the first one that is no wildcard, else spec.address. They are opened and closed while it runs; the
                    condition Listening says which of them cannot be had. LXD: core.https_address.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: set
                  items:
                    description: One address, host:port.
                    type: string
                    minLength: 3
                    maxLength: 300
                    pattern: ^(\[[0-9A-Fa-f:.%]+\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):[0-9]{1,5}$
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                failureDomain:
                  description: >-
                    A name for what the member shares its fate with: a rack, a room, a power feed. Database roles are
                    spread over failure domains; instances are not (see PlacementGroup). Default "default". LXD:
                    failure_domain.
                  type: string
                  minLength: 1
                  maxLength: 255
                roles:
                  description: >-
                    Roles that you give; the database's own are assigned automatically and shown in status.roles. When
                    three or more members have control-plane, only those get database roles. event-hub marks members over
                    which events would be exchanged; here every member gets all events without it. ovn-chassis marks a
                    gateway for OVN networks; while no member has it, all are gateways.
                  type: array
                  maxItems: 3
                  x-kubernetes-list-type: set
                  items:
                    description: One role.
                    type: string
                    enum: [control-plane, ovn-chassis, event-hub]
                groups:
                  description: >-
                    The cluster groups that it belongs to, at least one. Default: the group "default". LXD: groups.
                  type: array
                  minItems: 1
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a ClusterGroup.
                    type: string
                    minLength: 1
                    maxLength: 253
                scheduling:
                  description: >-
                    Which instances may be placed here automatically. all: any. group: only those that ask for a group
                    of this member. manual: none, only those that name this member. Default all. LXD:
                    scheduler.instance.
                  type: string
                  enum: [all, group, manual]
                evacuated:
                  description: >-
                    Takes the member out of service for maintenance: it gives up its database roles, and its instances
                    move away or stop. Set back to false, they return. Default false. LXD: lxc cluster evacuate and
                    restore.
                  type: boolean
                evacuation:
                  description: How it is evacuated and restored.
                  type: object
                  properties:
                    mode:
                      description: >-
                        Takes the place of spec.evacuation of every instance. LXD: lxc cluster evacuate --action.
                      type: string
                      enum: [auto, migrate, live-migrate, stop, stateful-stop, force-stop, refresh-migrate]
                    ignoreQuorum:
                      description: >-
                        Whether it may be evacuated although the database has no majority without it. Default false.
                        LXD: --force.
                      type: boolean
                    ignoreBudgets:
                      description: >-
                        Whether its instances go and return whatever their DisruptionBudgets say. Default false.
                      type: boolean
                    skipReturn:
                      description: >-
                        Whether the instances that have moved away stay there when it is restored. Default false. LXD:
                        lxc cluster restore --action=skip.
                      type: boolean
                ovn:
                  description: Its part in networks of type ovn.
                  type: object
                  properties:
                    tunnelAddress:
                      description: >-
                        An IP address that the host has, on which OVN's tunnels end. Default: that of spec.address.
                      type: string
                      minLength: 2
                      maxLength: 45
                      pattern: ^[0-9A-Fa-f:.]+$
                update:
                  description: >-
                    Set by "muster cluster upgrade": any text. Once for each, while it is evacuated, the host updates its packages and reboots
                    if that is needed. Only where status.canUpdate says so.
                  type: string
                  minLength: 1
                  maxLength: 64
                watchdog:
                  description: >-
                    A watchdog device of the host that nothing else uses, such as /dev/watchdog. It is armed while healable
                    instances are here, and resets the host when they cannot be stopped at the end of their run leases. The
                    condition WatchdogArmed says how it stands. Default: none.
                  type: string
                  pattern: ^/dev/watchdog[0-9]{0,3}$
                config:
                  description: Free-form keys for your own use; each starts with "user.".
                  type: object
                  maxProperties: 200
                  x-muster-served: [user.]
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    maxLength: 65536
            status:
              description: What the member and the controllers report.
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
                  description: The member's id in the database, a number of up to 63 bits written as text. Never used again.
                  type: string
                state:
                  description: >-
                    Online: heard from in time. Offline: not heard from for longer than the offline threshold; its
                    instances may well be running. Evacuating: its instances and roles are leaving. Evacuated: out of
                    service, and may be switched off. Restoring: its instances are returning. Blocked: online, but of a
                    version that cannot work with the others. Leaving: its Member is deleted; the message says what keeps
                    it.
                  type: string
                  enum: [Online, Offline, Evacuating, Evacuated, Restoring, Blocked, Leaving]
                evacuation:
                  description: What is left to do while it is Evacuating or Restoring.
                  type: object
                  required: [remaining]
                  properties:
                    remaining:
                      description: How many instances are not done yet.
                      type: integer
                      format: int32
                    instances:
                      description: The first 50 of them, those under way before those that wait.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: What happens to one instance.
                        type: object
                        required: [name, action]
                        properties:
                          name:
                            description: The instance, as NAMESPACE/NAME.
                            type: string
                          action:
                            description: Move to another member; Stop, Save, Kill or Start where it is; or Stay as it is.
                            type: string
                            enum: [Move, Stop, Save, Kill, Start, Stay]
                          to:
                            description: The member that it moves to.
                            type: string
                          message:
                            description: Why, how far it is, or what it waits for.
                            type: string
                address:
                  description: >-
                    Where the other members reach it while it cannot move to spec.address; absent when it is there. The
                    condition Listening says what is in the way.
                  type: string
                message:
                  description: Why it is in this state, in one sentence.
                  type: string
                since:
                  description: When it came into this state.
                  type: string
                  format: date-time
                roles:
                  description: >-
                    The roles that it holds now: database-leader, database-voter or database-standby, and those of
                    spec.roles.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One role.
                    type: string
                databaseRole:
                  description: >-
                    Its part in the database. voter: a copy and a vote. stand-by: a copy. spare: neither.
                  type: string
                  enum: [voter, stand-by, spare]
                architecture:
                  description: The machine's architecture in the kernel's words, such as x86_64 or aarch64.
                  type: string
                version:
                  description: The version of musterd that runs there.
                  type: string
                featureLevels:
                  description: >-
                    What its release can do, as numbers that rise from release to release. The cluster works at the
                    level of its oldest live member.
                  type: object
                  properties:
                    newest:
                      description: The highest level at which it can work.
                      type: integer
                      format: int32
                    oldest:
                      description: The lowest level at which it can still work.
                      type: integer
                      format: int32
                virtualMachines:
                  description: >-
                    How it runs virtual machines: with kvm, or emulated and much slower with tcg. Absent where it lacks QEMU.
                  type: string
                  enum: [kvm, tcg]
                kernel:
                  description: The release of its kernel.
                  type: string
                addresses:
                  description: The IP addresses of the host, loopback and managed networks left out.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: An IPv4 or IPv6 address.
                    type: string
                capacity:
                  description: What the host has.
                  type: object
                  properties:
                    cpus:
                      description: Logical CPUs.
                      type: integer
                      format: int32
                    memoryBytes:
                      description: Memory, in bytes.
                      type: integer
                      format: int64
                hardware:
                  description: Its graphics cards and USB devices, as of the last minute. Placement asks for them.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One card or device.
                    type: object
                    required: [type]
                    properties:
                      type:
                        description: The type of device by which an instance asks for it.
                        type: string
                        enum: [gpu, usb]
                      vendorId:
                        description: The id of the vendor.
                        type: string
                      productId:
                        description: The id of the product.
                        type: string
                      pci:
                        description: The PCI address of a card.
                        type: string
                      serial:
                        description: The serial number of a USB device.
                        type: string
                ovn:
                  description: Its part in OVN; absent while there is no network of type ovn.
                  type: object
                  properties:
                    message:
                      description: What keeps it from doing its part.
                      type: string
                    chassis:
                      description: Its name in OVN.
                      type: string
                    datapath:
                      description: Where Open vSwitch forwards packets. Userspace is much slower, and needs no kernel module.
                      type: string
                      enum: [Kernel, Userspace]
                    tunnelAddress:
                      description: Where its tunnels end.
                      type: string
                    uplinks:
                      description: The uplinks that work there.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a Network.
                        type: string
                    publicKey:
                      description: Of the key with which it speaks to OVN's databases, in PEM.
                      type: string
                    certificate:
                      description: What OVN's authority has signed for that key, in PEM. Written by the controllers.
                      type: string
                    databaseAddress:
                      description: Where it could serve OVN's databases; absent where their programs are not installed.
                      type: string
                    database:
                      description: Present while its servers are part of OVN's databases, and know a leader.
                      type: object
                      required: [since, servers]
                      properties:
                        since:
                          description: As in its entry of the Cluster's status.ovn.databases.
                          type: string
                          format: date-time
                        servers:
                          description: The servers that the databases count on.
                          type: array
                          x-kubernetes-list-type: atomic
                          items:
                            description: An IP address.
                            type: string
                ceph:
                  description: Its part in the CephCluster; absent while there is none.
                  type: object
                  properties:
                    message:
                      description: What keeps it from doing its part.
                      type: string
                    version:
                      description: Of the Ceph that is installed there.
                      type: string
                    address:
                      description: Where it could run a monitor.
                      type: string
                      pattern: ^[0-9a-f:.]{2,45}$
                    monitor:
                      description: The monitor whose data it has.
                      type: string
                    daemons:
                      description: Those that it runs.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One daemon.
                        type: object
                        required: [name, state]
                        properties:
                          name:
                            description: As Ceph calls it, such as osd.2.
                            type: string
                          state:
                            description: Outdated runs with other packages or options than those of now, and waits for its turn.
                            type: string
                            enum: [Starting, Running, Outdated, Failed]
                          message:
                            description: Why it has failed.
                            type: string
                    disks:
                      description: Those of its CephDisks that have no daemon.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One disk.
                        type: object
                        required: [uid, state]
                        properties:
                          uid:
                            description: Of the CephDisk.
                            type: string
                          state:
                            description: Released is one that is deleted, and of which the member has nothing any more.
                            type: string
                            enum: [Failed, Released]
                          message:
                            description: Why it cannot be used.
                            type: string
                instanceCount:
                  description: How many instances are placed on it, running or not.
                  type: integer
                  format: int32
                shutDownAt:
                  description: >-
                    When its musterd said that it stops on purpose, which is no failure; absent once it runs again. Said only
                    while healing is on.
                  type: string
                  format: date-time
                healing:
                  description: How it stands with healing; absent while that is off.
                  type: object
                  required: [state, message]
                  properties:
                    state:
                      description: >-
                        Watched: online. Waiting: offline, and nothing is done yet. Fencing: its run leases are revoked.
                        Fenced: they have ended. Quarantined: it has come back after that, and gets no instances yet.
                      type: string
                      enum: [Watched, Waiting, Fencing, Fenced, Quarantined]
                    message:
                      description: What is being done or waited for.
                      type: string
                    boundSeconds:
                      description: >-
                        Within so many seconds of its failure its healable instances start elsewhere, unless the message names
                        something that holds them back. Includes 20 seconds for an election and for the start.
                      type: integer
                      format: int64
                    switchedOffBy:
                      description: The FenceDevice that has switched its host off during this outage.
                      type: string
                    reconciled:
                      description: The member's own word, in quarantine, that it has removed the instances that were healed.
                      type: boolean
                publicKeySha256:
                  description: >-
                    The fingerprint by which the other members know it: SHA-256 in hex over its public key (DER,
                    SubjectPublicKeyInfo).
                  type: string
                canUpdate:
                  description: True where Muster was installed from its package and the host runs systemd; absent elsewhere.
                  type: boolean
                update:
                  description: What has become of spec.update.
                  type: object
                  required: [request, state]
                  properties:
                    request:
                      description: What spec.update said.
                      type: string
                    state:
                      description: Whether the packages are being updated, the host is rebooting, or how it has ended.
                      type: string
                      enum: [Updating, Rebooting, Done, Failed]
                    message:
                      description: What went wrong, or what it waits for.
                      type: string
                strayVolumes:
                  description: >-
                    Volumes in the local pools of this host that the cluster does not know there. They are kept until
                    "muster stray discard" names them. At most 100 are listed.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [id]
                  items:
                    description: One volume that is here and should not be.
                    type: object
                    required: [id, namespace, name, state, reason]
                    properties:
                      id:
                        description: Its name in its pool.
                        type: string
                      namespace:
                        description: The namespace that it was in.
                        type: string
                      name:
                        description: The name that it had there.
                        type: string
                      state:
                        description: VolumeInUse while an instance runs with it.
                        type: string
                        enum: [Volume, VolumeInUse]
                      reason:
                        description: >-
                          Unknown: the cluster has no such volume. PlacedElsewhere: it believes it on another member, and
                          these files may be the only ones.
                        type: string
                        enum: [Unknown, PlacedElsewhere]
                strays:
                  description: >-
                    Instances that are on this host and that the cluster does not know there, as after its database was
                    recovered from a copy that lagged. Nothing of them is removed until somebody says so: see "muster
                    stray". At most 100 are listed; the condition Strays counts them.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [id]
                  items:
                    description: One instance that is here and should not be, or not so.
                    type: object
                    required: [id, namespace, name, state, reason]
                    properties:
                      id:
                        description: Names it on this host, also beside another instance of the same name.
                        type: string
                      namespace:
                        description: The namespace that it was in.
                        type: string
                      name:
                        description: The name that it had there.
                        type: string
                      state:
                        description: What it is doing. Disk means that no more than its disk is left.
                        type: string
                        enum: [Running, Stopped, Disk]
                      reason:
                        description: >-
                          Unknown: the cluster has no instance of this name. Replaced: it has another one. PlacedElsewhere:
                          it is placed on another member, and was stopped here.
                        type: string
                        enum: [Unknown, Replaced, PlacedElsewhere]
                      manifest:
                        description: >-
                          The Instance as JSON, as the cluster last had it. Absent when this host never wrote it down, or
                          while others take up the room.
                        type: string
                conditions:
                  description: >-
                    Online is True while the leader hears from the member in time; NeedsReboot while its host has updates that wait for one; DiskPressure while the disk of its
                    database is nearly full; InstancesBounded while instances cannot take the memory and the processes
                    that the host itself needs; Strays while its host has instances or volumes that the cluster does not know there
                    (Unknown from a recovery of the database until the host has listed them).
                    SysctlsSufficient, KernelModulesAvailable, UserNamespacesUnrestricted, ShutdownUnitActive and LxcfsRunning are
                    the checks of its host that "muster doctor" shows, refreshed every minute; those that do not apply are absent.
                    Each condition has one owner and says in its message what is missing and what would help.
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
