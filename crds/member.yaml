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
          description: Online, Offline, Evacuating, Evacuated, Restoring, Blocked, Leaving, Pending or Unreachable.
          jsonPath: .status.state
        - name: Roles
          type: string
          description: The member's current roles.
          jsonPath: .status.roles[*]
        - name: Address
          type: string
          description: Where the other members reach it.
          jsonPath: .spec.address
        - name: Instances
          type: integer
          description: The number of instances placed on it.
          jsonPath: .status.instanceCount
        - name: Architecture
          type: string
          description: The host's architecture.
          jsonPath: .status.architecture
          priority: 1
        - name: Failure-Domain
          type: string
          description: Its failure domain.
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
          x-muster-removal: { holds: data, loss: the membership of its host }
          description: >-
            A host in the cluster. The Member is created when the host joins (`musterd join`); deleting it removes the host from
            the cluster.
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
              description: The desired state of the member.
              type: object
              required: [address]
              x-kubernetes-validations:
                - rule: '!has(self.evacuation) || !has(self.evacuation.remove) || !self.evacuation.remove || (has(self.evacuated) && self.evacuated)'
                  message: evacuation.remove requires evacuated; unset both to cancel the removal
                - rule: "!has(self.roles) || !('witness' in self.roles) || !('ovn-chassis' in self.roles || 'event-hub' in self.roles)"
                  fieldPath: .roles
                  message: a witness runs nothing, so it cannot also be an ovn-chassis or an event-hub
              properties:
                address:
                  description: >-
                    The host:port at which other members reach it, and clients too unless clientAddresses is set; the usual port
                    is 8443. The host is a DNS name, an IPv4 address, or an IPv6 address in brackets, but never a wildcard, a multicast
                    address or another member's. A loopback address works only if all members have one. LXD:
                    cluster.https_address.
                  type: string
                  x-muster-ref: none
                  minLength: 3
                  maxLength: 300
                  pattern: ^(\[[0-9A-Fa-f:.%]+\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):[0-9]{1,5}$
                clientAddresses:
                  description: >-
                    Additional listen addresses for clients, each host:port: on a separate network, or on all addresses with
                    0.0.0.0 or [::]. They serve only the API, not traffic between members. Clients are given the first one that is
                    not a wildcard, or else spec.address. Changes apply without a restart; the Listening condition reports
                    addresses that cannot be opened. LXD: core.https_address.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: set
                  items:
                    description: One address, host:port.
                    type: string
                    x-muster-ref: none
                    minLength: 3
                    maxLength: 300
                    pattern: ^(\[[0-9A-Fa-f:.%]+\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):[0-9]{1,5}$
                preSharedKeySecret:
                  description: >-
                    The name of a Secret in namespace muster-system whose entry "key" contains a random key of 32 to 1024
                    characters. The host then joins with "muster join --key-file", and no token is issued. A key serves one Member,
                    once; the Joined condition reports a missing, weak or used key. Setting it requires permission to read that
                    Secret and the Secret join-token-NAME.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, namespace: muster-system }
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                failureDomain:
                  description: >-
                    The member's failure domain, such as a rack, a room or a power feed. Database roles are spread over failure
                    domains; instances are not (see PlacementGroup). Default "default". LXD: failure_domain.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 255
                roles:
                  description: >-
                    Manually assigned roles. Database roles are assigned automatically, and shown in status.roles. If three or
                    more members have control-plane, only those get database roles. If members with event-hub are online, only they
                    relay changes to the members without the database. ovn-chassis marks a gateway for OVN networks; if no member
                    has it, all are gateways. A witness votes in the database and runs nothing, but it holds all keys.
                  type: array
                  maxItems: 3
                  x-kubernetes-list-type: set
                  items:
                    description: One role.
                    type: string
                    enum: [control-plane, ovn-chassis, event-hub, witness]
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
                    x-muster-ref: { kind: ClusterGroup, right: none, rename: follow, deletion: block }
                    minLength: 1
                    maxLength: 253
                scheduling:
                  description: >-
                    Which instances may be placed here automatically. all: any. group: only those that target a group of this
                    member. manual: only those that name this member. Default all. LXD: scheduler.instance.
                  type: string
                  enum: [all, group, manual]
                evacuated:
                  description: >-
                    Takes the member out of service for maintenance: it gives up its database roles, and its instances move away
                    or stop. They return when this is set back to false. Default false. LXD: lxc cluster evacuate and restore.
                  type: boolean
                evacuation:
                  description: Options for evacuation and restore.
                  type: object
                  properties:
                    mode:
                      description: >-
                        Overrides spec.evacuation of every instance. LXD: lxc cluster evacuate --action.
                      type: string
                      enum: [auto, migrate, live-migrate, stop, stateful-stop, force-stop, refresh-migrate]
                    ignoreQuorum:
                      description: >-
                        Allows the evacuation even if the database has no quorum without this member. Default false. LXD: --force.
                      type: boolean
                    ignoreBudgets:
                      description: Moves the instances away and back regardless of their DisruptionBudgets. Default false.
                      type: boolean
                    skipReturn:
                      description: >-
                        Leaves moved instances on their new members when this one is restored. Default false. LXD: lxc cluster
                        restore --action=skip.
                      type: boolean
                    remove:
                      description: >-
                        Removes the member once it is evacuated: drains and deletes its CephDisks, drops its entries from the pool
                        local-disk and the network uplink, and deletes the Member. Setting it requires the permissions for these
                        steps. Default false. Set by "muster cloud remove".
                      type: boolean
                ovn:
                  description: The member's settings for networks of type ovn.
                  type: object
                  properties:
                    tunnelAddress:
                      description: >-
                        The host's IP address for OVN tunnels. Default: the host of spec.address.
                      type: string
                      x-muster-ref: none
                      minLength: 2
                      maxLength: 45
                      pattern: ^[0-9A-Fa-f:.]+$
                update:
                  description: >-
                    Internal. Set by the controller during "muster cluster upgrade", to any string. For each new value, the
                    evacuated host updates its packages and reboots if needed. Requires status.canUpdate.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 64
                watchdog:
                  description: >-
                    An otherwise unused watchdog device of the host, such as /dev/watchdog. It is armed while the member has
                    healable instances, and resets the host if they cannot be stopped when their run leases expire. The
                    WatchdogArmed condition reports its state. Default: none.
                  type: string
                  x-muster-ref: none
                  pattern: ^/dev/watchdog[0-9]{0,3}$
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
            status:
              description: What the member and the controllers report.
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
                id:
                  description: >-
                    The member's Raft ID: a number of up to 63 bits, as a string. It is never reused.
                  type: string
                  x-muster-ref: none
                state:
                  description: >-
                    Online: its heartbeat is current. Offline: no heartbeat for longer than the offline threshold; its instances
                    may still be running. Evacuating: its instances and roles are leaving. Evacuated: out of service, and may be
                    powered off. Restoring: its instances are returning. Blocked: online, but its version is incompatible with the
                    others. Leaving: its Member is being deleted; the message shows what blocks that. Pending: it is declared, and
                    no host has joined yet. Unreachable: it sends heartbeats and keeps its instances, but the other members cannot
                    connect to it. Below feature level 7, the former is an absent state, and the latter is Blocked.
                  type: string
                  enum:
                    [
                      Online,
                      Offline,
                      Evacuating,
                      Evacuated,
                      Restoring,
                      Blocked,
                      Leaving,
                      Pending,
                      Unreachable,
                    ]
                evacuation:
                  description: The remaining work while the member is Evacuating or Restoring.
                  type: object
                  required: [remaining]
                  properties:
                    remaining:
                      description: The number of instances that are not done yet.
                      type: integer
                      format: int32
                    instances:
                      description: The first 50 of them; those in progress come first.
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
                            x-muster-ref: { kind: Instance, form: key }
                          action:
                            description: Move to another member; Stop, Save, Kill or Start in place; or Stay unchanged.
                            type: string
                            enum: [Move, Stop, Save, Kill, Start, Stay]
                          to:
                            description: The member that it moves to.
                            type: string
                            x-muster-ref: { kind: Member }
                          message:
                            description: The reason, the progress, or what it is waiting for.
                            type: string
                            x-muster-ref: none
                address:
                  description: >-
                    The member's actual address while it cannot move to spec.address; otherwise absent. The Listening condition
                    reports the cause.
                  type: string
                  x-muster-ref: none
                message:
                  description: Why it is in this state, in one sentence.
                  type: string
                  x-muster-ref: none
                since:
                  description: When it entered this state.
                  type: string
                  format: date-time
                roles:
                  description: >-
                    Its current roles: database-leader, database-voter or database-standby, and those in spec.roles.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One role.
                    type: string
                    x-muster-ref: none
                databaseRole:
                  description: >-
                    Its Raft role. voter: replicates the database and votes. stand-by: only replicates it. spare: does neither.
                  type: string
                  enum: [voter, stand-by, spare]
                follows:
                  description: >-
                    The member from which it receives changes: the leader, or a member that relays for it. Absent on the leader,
                    and while it is offline.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow }
                architecture:
                  description: The host's architecture as the kernel names it, such as x86_64 or aarch64.
                  type: string
                  x-muster-ref: none
                version:
                  description: The running version of musterd.
                  type: string
                  x-muster-ref: none
                featureLevels:
                  description: >-
                    The feature levels that its release supports, which increase with releases. The cluster's level is at most that of
                    its oldest member.
                  type: object
                  properties:
                    newest:
                      description: The highest supported level. A level above 5 appears once a member of 0.5.0 or later has led the cluster.
                      type: integer
                      format: int32
                    oldest:
                      description: The lowest supported level.
                      type: integer
                      format: int32
                    since:
                      description: When it began to run a release with the newest level. Present while the cluster is below that level.
                      type: string
                      format: date-time
                virtualMachines:
                  description: >-
                    How it runs virtual machines: with kvm, or with much slower emulation (tcg). Absent if QEMU is not installed.
                  type: string
                  enum: [kvm, tcg]
                kernel:
                  description: The release of its kernel.
                  type: string
                  x-muster-ref: none
                hostname:
                  description: Its host name, by which an NFS server tells its clients apart.
                  type: string
                  x-muster-ref: none
                addresses:
                  description: The host's IP addresses, except those of loopback, managed networks and interfaces that are down.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: An IPv4 or IPv6 address.
                    type: string
                    x-muster-ref: none
                capacity:
                  description: The host's total resources.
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
                  description: The host's GPUs and USB devices, updated every minute. Placement uses them.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One GPU or USB device.
                    type: object
                    required: [type]
                    properties:
                      type:
                        description: The device type that an instance uses to request it.
                        type: string
                        enum: [gpu, usb]
                      vendorId:
                        description: The vendor ID.
                        type: string
                        x-muster-ref: none
                      productId:
                        description: The product ID.
                        type: string
                        x-muster-ref: none
                      pci:
                        description: The PCI address of a GPU.
                        type: string
                        x-muster-ref: none
                      serial:
                        description: The serial number of a USB device.
                        type: string
                        x-muster-ref: none
                ovn:
                  description: The member's OVN state; absent while there is no network of type ovn.
                  type: object
                  properties:
                    message:
                      description: Why OVN does not work on this member.
                      type: string
                      x-muster-ref: none
                    chassis:
                      description: Its chassis name in OVN.
                      type: string
                      x-muster-ref: none
                    datapath:
                      description: The Open vSwitch datapath. Userspace is much slower, but needs no kernel module.
                      type: string
                      enum: [Kernel, Userspace]
                    tunnelAddress:
                      description: Its tunnel endpoint.
                      type: string
                      x-muster-ref: none
                    uplinks:
                      description: The uplinks that work on this member.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a Network.
                        type: string
                        x-muster-ref: { kind: Network }
                    publicKey:
                      description: The public key with which it connects to the OVN databases, in PEM.
                      type: string
                      x-muster-ref: none
                    certificate:
                      description: The certificate that OVN's CA issued for that key, in PEM. Written by the controllers.
                      type: string
                      x-muster-ref: none
                    databaseAddress:
                      description: >-
                        The address on which it could serve the OVN databases; absent if their programs are not installed.
                      type: string
                      x-muster-ref: none
                    database:
                      description: Present while its servers belong to the OVN databases and know a leader.
                      type: object
                      required: [since, servers]
                      properties:
                        since:
                          description: The same as in its entry in the Cluster's status.ovn.databases.
                          type: string
                          format: date-time
                        servers:
                          description: The servers in the databases' Raft configuration.
                          type: array
                          x-kubernetes-list-type: atomic
                          items:
                            description: An IP address.
                            type: string
                            x-muster-ref: none
                ceph:
                  description: The member's Ceph state; absent while there is no CephCluster.
                  type: object
                  properties:
                    message:
                      description: Why OVN does not work on this member.
                      type: string
                      x-muster-ref: none
                    version:
                      description: The installed Ceph version.
                      type: string
                      x-muster-ref: none
                    address:
                      description: The address on which it could run a monitor.
                      type: string
                      x-muster-ref: none
                      pattern: ^[0-9a-f:.]{2,45}$
                    monitor:
                      description: The monitor whose data it has.
                      type: string
                      x-muster-ref: none
                    daemons:
                      description: The Ceph daemons that it runs.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One daemon.
                        type: object
                        required: [name, state]
                        properties:
                          name:
                            description: The daemon's name in Ceph, such as osd.2.
                            type: string
                            x-muster-ref: none
                          state:
                            description: >-
                              The daemon's state. Outdated: it runs with old packages or options, and is waiting for its turn to
                              restart.
                            type: string
                            enum: [Starting, Running, Outdated, Failed]
                          message:
                            description: Why it failed.
                            type: string
                            x-muster-ref: none
                    disks:
                      description: Its CephDisks that have no daemon.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One disk.
                        type: object
                        required: [uid, state]
                        properties:
                          uid:
                            description: The uid of the CephDisk.
                            type: string
                            x-muster-ref: none
                          state:
                            description: >-
                              The disk's state. Released: the CephDisk is deleted, and the member has no more data of it.
                            type: string
                            enum: [Failed, Released]
                          message:
                            description: Why it cannot be used.
                            type: string
                            x-muster-ref: none
                instanceCount:
                  description: The number of instances placed on it, running or not.
                  type: integer
                  format: int32
                shutDownAt:
                  description: >-
                    When musterd announced a planned stop, which does not count as a failure; absent once it runs again. Reported
                    only while healing is enabled, or for a shutdown of the cluster.
                  type: string
                  format: date-time
                awaitedSince:
                  description: >-
                    Present while the member is missing during a shutdown of the cluster, or late after all hosts were off. Its
                    instances are not healed meanwhile. See healing.coldStartSeconds of the Cluster.
                  type: string
                  format: date-time
                restartedDuring:
                  description: Internal. The request of the last shutdown of the cluster during which its musterd started.
                  type: string
                  x-muster-ref: none
                shutdown:
                  description: Internal. The member's part in the Cluster's spec.shutdown.
                  type: object
                  required: [request, state]
                  properties:
                    request:
                      description: The spec.shutdown.request that this status refers to.
                      type: string
                      x-muster-ref: none
                    state:
                      description: The last step that it has completed.
                      type: string
                      enum: [PoolsClosed, CephStopped]
                    armedLinks:
                      description: The linked clusters that may take over, because they have not confirmed the shutdown.
                      type: array
                      items:
                        description: The name of a ClusterLink.
                        type: string
                        x-muster-ref: { kind: ClusterLink }
                    failed:
                      description: Whether the step failed. The member's log has the cause.
                      type: boolean
                healing:
                  description: The member's healing state; absent while healing is disabled.
                  type: object
                  required: [state, message]
                  properties:
                    state:
                      description: >-
                        Watched: online. Waiting: offline, and no action has been taken yet. Fencing: its run leases are revoked.
                        Fenced: they have expired. Quarantined: it came back after fencing, and accepts no instances yet.
                      type: string
                      enum: [Watched, Waiting, Fencing, Fenced, Quarantined]
                    message:
                      description: What healing is doing or waiting for.
                      type: string
                      x-muster-ref: none
                    boundSeconds:
                      description: >-
                        The maximum time from the member's failure until its healable instances start elsewhere, unless the
                        message names an obstacle. Includes 20 seconds for an election and for the start.
                      type: integer
                      format: int64
                    switchedOffBy:
                      description: The FenceDevice that powered its host off during this outage.
                      type: string
                      x-muster-ref: none
                    reconciled:
                      description: Set by a quarantined member once it has removed the instances that were healed.
                      type: boolean
                rotationID:
                  description: The SHA-256 of the new CA in the rotation that the condition AuthorityTrusted is about.
                  type: string
                  x-muster-ref: none
                customCertificateSha256:
                  description: The fingerprint of the custom certificate that it serves to clients.
                  type: string
                  x-muster-ref: none
                publicKeySha256:
                  description: >-
                    The fingerprint by which other members identify it: the SHA-256 in hex of its public key (DER,
                    SubjectPublicKeyInfo).
                  type: string
                  x-muster-ref: none
                encryption:
                  description: >-
                    Whether the host encrypts its data at rest, with dm-crypt, ZFS or fscrypt. Plain means that at least one disk is not
                    encrypted, and Unknown that the storage cannot be inspected. Each pool reports its own.
                  type: object
                  properties:
                    dataDirectory:
                      description: The directory with the store, the Secrets and the keys.
                      type: string
                      enum: [Encrypted, Plain, Unknown]
                    swap:
                      description: Absent if the host swaps to no disk.
                      type: string
                      enum: [Encrypted, Plain, Unknown]
                    cephDisks:
                      description: Absent if the member has no CephDisk.
                      type: string
                      enum: [Encrypted, Plain, Unknown]
                hasWireGuard:
                  description: True if the host has wireguard-tools, and either the kernel module or wireguard-go; otherwise absent.
                  type: boolean
                wireGuardKey:
                  description: Its public key for the Cluster's spec.tunnelEncryption. The private key never leaves the host.
                  type: string
                  x-muster-ref: none
                  pattern: ^[A-Za-z0-9+/]{43}=$
                manifestSources:
                  description: Internal. The IDs of the directories that the member applies, from "musterd run --manifests".
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The ID with which the annotation muster.dev/manifest of its objects begins.
                    type: string
                    x-muster-ref: none
                canUpdate:
                  description: True if Muster was installed from its package and the host runs systemd; otherwise absent.
                  type: boolean
                update:
                  description: The progress of spec.update.
                  type: object
                  required: [request, state]
                  properties:
                    request:
                      description: The spec.update that this status refers to.
                      type: string
                      x-muster-ref: none
                    state:
                      description: Whether the packages are being updated, the host is rebooting, or how the update ended.
                      type: string
                      enum: [Updating, Rebooting, Done, Failed]
                    message:
                      description: What went wrong, or what the update is waiting for.
                      type: string
                      x-muster-ref: none
                strayVolumes:
                  description: >-
                    Orphaned volumes: volumes in this host's local pools that the cluster does not expect there. They are kept
                    until "muster stray discard" removes them. At most 100 are listed.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [id]
                  items:
                    description: One orphaned volume.
                    type: object
                    required: [id, namespace, name, state, reason]
                    properties:
                      id:
                        description: Its name in its pool.
                        type: string
                        x-muster-ref: none
                      namespace:
                        description: The namespace that it was in.
                        type: string
                        x-muster-ref: { kind: Namespace }
                      name:
                        description: The name that it had in that namespace.
                        type: string
                        x-muster-ref: none
                      state:
                        description: VolumeInUse while a running instance uses it.
                        type: string
                        enum: [Volume, VolumeInUse]
                      inTrash:
                        description: >-
                          Its disk is a TrashItem, and is in the way of no move and no replica.
                        type: boolean
                      reason:
                        description: >-
                          Unknown: the cluster has no such volume. PlacedElsewhere: the cluster expects it on another member, but
                          these files may be the only copy.
                        type: string
                        enum: [Unknown, PlacedElsewhere]
                strays:
                  description: >-
                    Orphaned instances: instances on this host that the cluster does not expect there, for example after the
                    database was recovered from an outdated copy. They are kept until you adopt or discard them: see "muster
                    stray". At most 100 are listed; the Strays condition has the total.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [id]
                  items:
                    description: One orphaned instance.
                    type: object
                    required: [id, namespace, name, state, reason]
                    properties:
                      id:
                        description: Identifies it on this host, even if another instance has the same name.
                        type: string
                        x-muster-ref: none
                      namespace:
                        description: The namespace that it was in.
                        type: string
                        x-muster-ref: { kind: Namespace }
                      name:
                        description: The name that it had in that namespace.
                        type: string
                        x-muster-ref: none
                      state:
                        description: Its state. Disk means that only its disk is left.
                        type: string
                        enum: [Running, Stopped, Disk]
                      inTrash:
                        description: >-
                          Its disk is a TrashItem, and is in the way of no move and no replica.
                        type: boolean
                      reason:
                        description: >-
                          Unknown: the cluster has no instance of this name. Replaced: it has another one. PlacedElsewhere:
                          it is placed on another member, and was stopped here.
                        type: string
                        enum: [Unknown, Replaced, PlacedElsewhere]
                      manifest:
                        description: >-
                          The last known Instance, as JSON. Absent if this host never recorded it, or if other strays use up the
                          space in this status.
                        type: string
                        x-muster-ref: none
                conditions:
                  description: >-
                    Online is True while the leader receives the member's heartbeats. Reachable: the other members can connect
                    to it (the last result, while it is offline; Unknown if only some can). ClockTrusted: the host's clock has not jumped,
                    or agrees with the majority. NeedsReboot: the host has updates that need
                    a reboot. DiskPressure: the database's disk is nearly full. InstancesBounded: instances cannot use up the
                    memory and processes that the host needs. Strays: the host has instances or volumes that the cluster does not
                    expect there (Unknown after a database recovery, until the host has listed them). SysctlsSufficient,
                    KernelModulesAvailable, UserNamespacesUnrestricted, ShutdownUnitActive and LxcfsRunning are the host checks
                    that "muster doctor" shows, refreshed every minute; those that do not apply are absent. ManifestProblems: a file
                    in one of the member's manifests directories was not applied, or has a warning. Simulated: the member's
                    instances, disks and networks are not real (absent on a real member). SettingsApplied is present, and False,
                    while a field of the spec does not work; so are CPUBaselineSupported, WireGuardUp and ZoneServerUp for fields of
                    the Cluster that fail on this host.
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
