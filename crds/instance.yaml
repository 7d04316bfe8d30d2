apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: instances.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Instance
    listKind: InstanceList
    plural: instances
    singular: instance
    shortNames: [inst]
    categories: [muster, all]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .status.member
        - jsonPath: .status.state
        - jsonPath: .status.move.from
        - jsonPath: .status.move.to
        - jsonPath: .status.standby.member
        - jsonPath: .spec.image
      additionalPrinterColumns:
        - name: Type
          type: string
          description: container or virtual-machine.
          jsonPath: .status.type
        - name: State
          type: string
          description: The current state.
          jsonPath: .status.state
        - name: Member
          type: string
          description: The member that it is placed on.
          jsonPath: .status.member
        - name: Address
          type: string
          description: Its first address.
          jsonPath: .status.addresses[0].address
        - name: Ready
          type: string
          description: Whether it matches its spec.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Image
          type: string
          description: The image that it was created from.
          jsonPath: .spec.image
          priority: 1
        - name: Profiles
          type: string
          description: The profiles that it uses.
          jsonPath: .spec.profiles[*]
          priority: 1
        - name: Placement-Group
          type: string
          description: The placement group that it belongs to.
          jsonPath: .spec.placement.placementGroup
          priority: 1
        - name: Message
          type: string
          description: Why it is not ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: data, loss: its root disk and addresses }
          description: >-
            A system container or virtual machine, created from an image and placed on one member. It stays on that member until
            it is moved, and keeps running while musterd restarts.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: >-
                self.spec.?image.orValue('') == oldSelf.spec.?image.orValue('') || !oldSelf.?status.imageDigest.hasValue() ||
                self.spec.?rebuildOnImageUpdate.orValue(false) || oldSelf.?status.operation.action.orValue('') == 'Rebuild'
              fieldPath: .spec.image
              message: >-
                the image cannot be changed once the instance is created from it; create a new instance, or rebuild this one
                with "muster rebuild" or an Operation
            - rule: >-
                has(self.spec.renamedFrom) ? self.spec.renamedFrom == oldSelf.spec.?renamedFrom.orValue('') :
                !has(oldSelf.spec.renamedFrom) || !oldSelf.?status.member.hasValue() || oldSelf.?status.imageDigest.hasValue()
              fieldPath: .spec.renamedFrom
              message: it can be set only when the instance is created, and removed before or after the rename, but not during it
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Instance.
              type: string
            metadata:
              description: The name is also the host name, so it has at most 63 letters, digits and dashes.
              type: object
              properties:
                name:
                  description: Lower-case letters, digits and dashes, beginning with a letter; at most 63.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: The desired instance.
              type: object
              x-kubernetes-validations:
                - rule: >-
                    has(self.image) || !has(self.rebuild) && (self.?type.orValue('container') == 'virtual-machine' ||
                    has(self.from) || has(self.renamedFrom) || oldSelf.hasValue() && !has(oldSelf.value().image))
                  optionalOldSelf: true
                  fieldPath: .image
                  reason: FieldValueRequired
                  message: >-
                    only a virtual machine, or an instance that starts from another disk, can have no image, and it then cannot be
                    rebuilt
                - rule: "!has(self.application) || self.?type.orValue('container') == 'container'"
                  fieldPath: .application
                  message: only a container can run an application instead of an init
                - rule: "!self.?statefulStop.orValue(false) || self.?type.orValue('container') == 'virtual-machine'"
                  fieldPath: .statefulStop
                  message: only a virtual machine can be stopped with its memory state
                - rule: "!has(self.hardwareVersion) || self.?type.orValue('container') == 'virtual-machine'"
                  fieldPath: .hardwareVersion
                  message: only a virtual machine has a hardware version
                - rule: "!has(self.guestOS) || self.?type.orValue('container') == 'virtual-machine'"
                  fieldPath: .guestOS
                  message: only a virtual machine has a guest OS
                - rule: self.?type.orValue('container') == oldSelf.?type.orValue('container')
                  fieldPath: .type
                  message: the type of an instance cannot be changed; create a new instance
                - rule: has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from)
                  fieldPath: .from
                  message: the origin of an instance cannot be changed; create a new instance
                - rule: '!has(self.from) || !has(self.renamedFrom)'
                  fieldPath: .renamedFrom
                  message: an instance starts from a snapshot or from the disk of another instance, not from both
              properties:
                type:
                  description: >-
                    container: shares the host's kernel. virtual-machine: has its own. Default container. Cannot be changed.
                  type: string
                  enum: [container, virtual-machine]
                  x-muster-served: [container, virtual-machine]
                image:
                  description: >-
                    The name of an Image in the same namespace. It is used when the instance is created, and can be changed later
                    only by an Operation with the action Rebuild, or with rebuildOnImageUpdate. A virtual machine without an image
                    starts with an empty disk.
                  type: string
                  x-muster-ref: { kind: Image, right: content, deletion: block }
                  minLength: 1
                  maxLength: 253
                profiles:
                  description: >-
                    The Profiles in the same namespace to apply, in order. A later profile overrides an earlier one, and the
                    instance's own settings override all. Default: the profile "default"; an empty list for none.
                  type: array
                  maxItems: 50
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Profile.
                    type: string
                    x-muster-ref:
                      { kind: Profile, right: get, rename: follow, deletion: block, restore: require }
                    minLength: 1
                    maxLength: 253
                running:
                  description: >-
                    Whether the instance should run. Default true. false shuts it down, and true starts it again. LXD: lxc start
                    and stop.
                  type: boolean
                ephemeral:
                  description: >-
                    Deletes the instance, with its root disk and snapshots, when it is stopped, shuts itself down, or its host
                    reboots. A restart, a move or an evacuation does not delete it. Default false. LXD: ephemeral.
                  type: boolean
                expiresAt:
                  description: >-
                    When the instance is deleted, as if by a user, unless it is protected from deletion. Copies, exports and restores
                    do not inherit it. An earlier time needs the permission to delete. Default: never, or what the Restriction's
                    maxLifetimeSeconds allows. Requires feature level 7.
                  type: string
                  format: date-time
                hold:
                  description: >-
                    Internal. Set by a Transfer, "muster adopt" or "lxc copy". It keeps the instance stopped, regardless of running, while
                    its disk is transferred to or from another cluster. Remove it only if you know that the instance is not
                    running there.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 64
                live:
                  description: >-
                    Internal. Set by a Transfer for a live move; only meaningful with hold. The original keeps running until the
                    final step of the move, and the copy stays frozen until then.
                  type: object
                  required: [step]
                  properties:
                    step:
                      description: >-
                        Send: the other cluster may fetch the VM. End: the other cluster has it, so it is terminated here if it
                        has not run since. Receive: it is fetched from the other cluster.
                      type: string
                      enum: [Send, End, Receive]
                    cluster:
                      description: The ClusterLink to the other cluster.
                      type: string
                      x-muster-ref: { kind: ClusterLink, right: conditional }
                      maxLength: 253
                    name:
                      description: For Receive, the name of the original.
                      type: string
                      x-muster-ref: none
                      maxLength: 63
                      pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                    uid:
                      description: For Receive, the uid of the original.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                statefulStop:
                  description: >-
                    Saves a virtual machine's memory state to its disk when it stops, and resumes from it at the next start.
                    Default false. LXD: lxc stop --stateful.
                  type: boolean
                frozen:
                  description: >-
                    Pauses the running instance: its processes keep their memory, but do not run. Default false. LXD: lxc pause.
                  type: boolean
                from:
                  description: >-
                    The source of the root disk, instead of the image: a Snapshot in the same namespace. The instance is placed on
                    the snapshot's member, unless placement specifies another. With a Transfer or an Adoption, the disk starts
                    empty and is filled from another cluster or by "muster adopt". With Empty, a container starts with no files,
                    and the name has no meaning. Used once, and cannot be changed. LXD: lxc copy NAME/SNAPSHOT NEW; lxc init --empty.
                  type: object
                  required: [kind, name]
                  properties:
                    kind:
                      description: The kind of that object.
                      type: string
                      enum: [Snapshot, Transfer, Adoption, Empty]
                    name:
                      description: Its name.
                      type: string
                      x-muster-ref: { kind: [Snapshot], right: content, form: withKind }
                      minLength: 1
                      maxLength: 253
                renamedFrom:
                  description: >-
                    The name of an Instance in the same namespace whose root disk and snapshots this one takes over. That instance
                    is stopped and then deleted, which requires permission to delete it. It must exist when this one is created; a
                    later instance of that name is left alone. Used once. LXD: lxc rename.
                  type: string
                  x-muster-ref: { kind: Instance, right: conditional }
                  minLength: 1
                  maxLength: 63
                moveToPool:
                  description: >-
                    Moves the root disk with its snapshots into this pool on the same member. The root device must name the same pool. A running
                    instance is stopped for the copy. Neither pool may be shared. LXD: lxc move --storage.
                  type: string
                  x-muster-ref: { kind: StoragePool, right: restriction }
                  minLength: 1
                  maxLength: 253
                rebuild:
                  description: >-
                    Removed. A stored value has no effect, and a new one is refused. Use an Operation with the action Rebuild.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 64
                rebuildOnImageUpdate:
                  description: >-
                    Shuts the instance down and rebuilds it whenever its Image differs from the one that its root disk was created
                    from: after an update, or when image names another. The root disk's data is lost; snapshots and volumes are
                    kept. The rebuild waits while security.protectedFromDeletion is set. Default false.
                  type: boolean
                application:
                  description: >-
                    The application that a container runs instead of an init. An OCI image provides defaults for these fields;
                    values set here override them from the next start. Set the environment in env or config.
                  type: object
                  properties:
                    command:
                      description: >-
                        The program and its first arguments, without a shell. Replaces the image's entry point and its arguments.
                        Incus: oci.entrypoint.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: One argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 65536
                    args:
                      description: The arguments after the entry point. Replaces the image's command.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: One argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 65536
                    workingDir:
                      description: >-
                        The working directory, which is created if it is missing. Incus: oci.cwd.
                      type: string
                      x-muster-ref: none
                      maxLength: 4096
                      pattern: ^/
                    user:
                      description: "A number up to 65535, or a name in the image's /etc/passwd. Incus: oci.uid."
                      type: string
                      x-muster-ref: none
                      pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$
                    group:
                      description: >-
                        A number, or a name in the image's /etc/group. Default: the user's groups. Incus: oci.gid.
                      type: string
                      x-muster-ref: none
                      pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$
                    additionalGroups:
                      description: 'More groups for the user, besides its own. Compose: group_add.'
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        description: A number, or a name in the image's /etc/group.
                        type: string
                        x-muster-ref: none
                        pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$
                    stopSignal:
                      description: >-
                        The signal that stops the application, such as SIGQUIT. Default: the image's, or SIGTERM.
                      type: string
                      x-muster-ref: none
                      pattern: ^[A-Za-z0-9+-]{1,16}$
                    capabilities:
                      description: >-
                        The Linux capabilities that the application can have. They apply within the container's user namespace, and
                        a user other than root gets them only from a setuid program or file capabilities. Default: all that add
                        accepts.
                      type: object
                      properties:
                        add:
                          description: >-
                            Capabilities to keep even if drop names them, or has ALL. Compose: cap_add.
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: set
                          items:
                            description: A capability without the prefix CAP_, such as NET_ADMIN, or ALL.
                            type: string
                            enum:
                              [
                                ALL,
                                AUDIT_CONTROL,
                                AUDIT_READ,
                                AUDIT_WRITE,
                                BLOCK_SUSPEND,
                                BPF,
                                CHECKPOINT_RESTORE,
                                CHOWN,
                                DAC_OVERRIDE,
                                DAC_READ_SEARCH,
                                FOWNER,
                                FSETID,
                                IPC_LOCK,
                                IPC_OWNER,
                                KILL,
                                LEASE,
                                LINUX_IMMUTABLE,
                                MKNOD,
                                NET_ADMIN,
                                NET_BIND_SERVICE,
                                NET_BROADCAST,
                                NET_RAW,
                                PERFMON,
                                SETFCAP,
                                SETGID,
                                SETPCAP,
                                SETUID,
                                SYSLOG,
                                SYS_ADMIN,
                                SYS_BOOT,
                                SYS_CHROOT,
                                SYS_NICE,
                                SYS_PACCT,
                                SYS_PTRACE,
                                SYS_RESOURCE,
                                SYS_TTY_CONFIG,
                                WAKE_ALARM,
                              ]
                        drop:
                          description: >-
                            Capabilities to remove from the bounding set. Compose: cap_drop.
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: set
                          items:
                            description: A capability without the prefix CAP_, such as NET_ADMIN, or ALL.
                            type: string
                            enum:
                              [
                                ALL,
                                AUDIT_CONTROL,
                                AUDIT_READ,
                                AUDIT_WRITE,
                                BLOCK_SUSPEND,
                                BPF,
                                CHECKPOINT_RESTORE,
                                CHOWN,
                                DAC_OVERRIDE,
                                DAC_READ_SEARCH,
                                FOWNER,
                                FSETID,
                                IPC_LOCK,
                                IPC_OWNER,
                                KILL,
                                LEASE,
                                LINUX_IMMUTABLE,
                                MAC_ADMIN,
                                MAC_OVERRIDE,
                                MKNOD,
                                NET_ADMIN,
                                NET_BIND_SERVICE,
                                NET_BROADCAST,
                                NET_RAW,
                                PERFMON,
                                SETFCAP,
                                SETGID,
                                SETPCAP,
                                SETUID,
                                SYSLOG,
                                SYS_ADMIN,
                                SYS_BOOT,
                                SYS_CHROOT,
                                SYS_MODULE,
                                SYS_NICE,
                                SYS_PACCT,
                                SYS_PTRACE,
                                SYS_RAWIO,
                                SYS_RESOURCE,
                                SYS_TIME,
                                SYS_TTY_CONFIG,
                                WAKE_ALARM,
                              ]
                    noNewPrivileges:
                      description: >-
                        Prevents the application from gaining privileges through setuid programs and file capabilities. Default
                        false. Compose: no-new-privileges in security_opt.
                      type: boolean
                    readOnlyRoot:
                      description: >-
                        Mounts the root disk read-only before the application starts. Other disks stay writable. Root in the
                        container can undo this, unless the capability SYS_ADMIN is dropped. Default false. Compose: read_only.
                      type: boolean
                    hostname:
                      description: >-
                        The host name that the application sees. It is not a DNS name, unless dnsAliases lists it too. Default: the
                        instance's name. Compose: hostname.
                      type: string
                      x-muster-ref: none
                      pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$
                    environment:
                      description: >-
                        Environment variables whose values have several lines, which config cannot hold. A variable in config takes
                        precedence.
                      type: object
                      maxProperties: 100
                      x-kubernetes-validations:
                        - rule: self.all(name, name.matches('^[A-Za-z_][A-Za-z0-9_.-]*$'))
                          message: a variable name has letters, digits, underscores, dots and dashes, and begins with a letter or an underscore
                      additionalProperties:
                        description: The value of the variable.
                        type: string
                        x-muster-ref: none
                        maxLength: 65536
                    extraHosts:
                      description: 'More entries for /etc/hosts. Compose: extra_hosts.'
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      items:
                        description: A name and its address.
                        type: object
                        required: [name, address]
                        properties:
                          name:
                            description: The host name.
                            type: string
                            x-muster-ref: none
                            pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,252}$
                          address:
                            description: An IP address, or "gateway" for the router that DHCP names. On a bridge, that is the member.
                            type: string
                            x-muster-ref: none
                            maxLength: 45
                            pattern: ^(gateway|[0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$
                    nameServers:
                      description: >-
                        Replace the network's name servers in /etc/resolv.conf, so the names of instances may no longer resolve.
                        Compose: dns.
                      type: array
                      maxItems: 3
                      x-kubernetes-list-type: atomic
                      items:
                        description: An IP address.
                        type: string
                        x-muster-ref: none
                        maxLength: 45
                        pattern: ^([0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$
                    searchDomains:
                      description: "More search domains for /etc/resolv.conf, after the network's. Compose: dns_search."
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        description: A domain.
                        type: string
                        x-muster-ref: none
                        pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,252}$
                restore:
                  description: >-
                    Internal. The Snapshot through which a Transfer delivers the root disk. Any other value has no effect, and is
                    refused if it is new. Use an Operation with the action Restore.
                  type: object
                  required: [snapshot]
                  properties:
                    snapshot:
                      description: The name of the Snapshot, in the same namespace.
                      type: string
                      x-muster-ref: { kind: Snapshot, right: none }
                      minLength: 1
                      maxLength: 253
                    request:
                      description: Any string, such as the time. A new value restores the same snapshot again.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                snapshots:
                  description: Scheduled snapshots.
                  type: object
                  properties:
                    schedule:
                      description: >-
                        The schedule in UTC: five cron fields (minute, hour, day of the month, month, day of the week), or
                        @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly, or @startup for soon after each
                        start; separate several with ", ". LXD:
                        snapshots.schedule.
                      type: string
                      x-muster-ref: none
                      maxLength: 256
                    expiry:
                      description: >-
                        How long each snapshot is kept, such as "7d" or "1w 12H"; the units are S, M, H, d, w, m, y. Default:
                        forever. LXD: snapshots.expiry.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^([0-9]{1,9}[SMHdwmy]( +|$))*$
                    withVolumes:
                      description: Scheduled snapshots include the volumes that only the instance writes. Default true.
                      type: boolean
                    freezeSeconds:
                      description: >-
                        How long the instance may be frozen for any snapshot, backup or copy. One that needs longer is torn. Default 30
                        for each disk of a container, and 7200 for each disk of a VM.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 7200
                    whenStopped:
                      description: >-
                        Also takes snapshots while the instance is stopped. Default false. LXD: snapshots.schedule.stopped.
                      type: boolean
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                dnsAliases:
                  description: >-
                    More DNS names for the instance. Each resolves as the instance's own name does, within its namespace. A name
                    that several instances have resolves to all of them. Compose: container_name, hostname and aliases.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items:
                    description: A name in lower case, such as shop_db.
                    type: string
                    x-muster-ref: none
                    maxLength: 63
                    pattern: ^[a-z0-9_][a-z0-9_-]*(\.[a-z0-9_][a-z0-9_-]*)*$
                architecture:
                  description: >-
                    The architecture that its member must have, such as x86_64 or aarch64. Default: the image's. LXD:
                    architecture.
                  type: string
                  enum: [x86_64, i686, aarch64, armv8l, armv7l, armv6l, ppc64le, s390x, riscv64, loongarch64]
                hardwareVersion:
                  description: >-
                    A virtual machine's virtual hardware. 1: the root disk is /dev/vda. 2: it is /dev/sda, disks and NICs have
                    several queues, and the agent loaders of LXD's and Incus' images work. A new VM gets the newest, and a copy
                    that of its original. An update without the field keeps it; a VM that has none has version 1. A change applies
                    at the next start.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 2
                guestOS:
                  description: >-
                    Windows gives a virtual machine SATA CD drives, a USB tablet, a clock in the host's local time and, under KVM,
                    Hyper-V enlightenments. Default: Windows if the property os of its Image says so and hardwareVersion is at
                    least 2, otherwise Other. A change applies at the next start. Incus: image.os.
                  type: string
                  enum: [Other, Windows]
                placement:
                  description: >-
                    Controls which member the instance is placed on. Default: the member with the fewest instances. Changing
                    member or clusterGroup moves the instance; other changes do not.
                  type: object
                  properties:
                    member:
                      description: >-
                        Pins the instance to this Member, regardless of the member's scheduling mode and the other placement
                        fields. The member must have the architecture, devices and capacity. An instance on another member moves
                        there with its snapshots as soon as the member is available. LXD: --target=MEMBER.
                      type: string
                      x-muster-ref:
                        { kind: Member, right: restriction, rename: follow, deletion: warn, restore: drop }
                      minLength: 1
                      maxLength: 253
                    clusterGroup:
                      description: >-
                        Places the instance on a member of this ClusterGroup. LXD: --target=@GROUP.
                      type: string
                      x-muster-ref:
                        {
                          kind: ClusterGroup,
                          right: restriction,
                          rename: follow,
                          deletion: block,
                          restore: drop,
                        }
                      minLength: 1
                      maxLength: 253
                    placementGroup:
                      description: >-
                        Applies the policy of this PlacementGroup in the same namespace. LXD: placement.group.
                      type: string
                      x-muster-ref: { kind: PlacementGroup, right: none, deletion: block, restore: require }
                      minLength: 1
                      maxLength: 253
                    priority:
                      description: >-
                        When capacity becomes free, the namespace's pending instances get it in order of descending priority;
                        default 0. Placed instances are never preempted.
                      type: integer
                      format: int32
                      minimum: -1000000
                      maximum: 1000000
                    memberAffinity:
                      description: >-
                        Required or preferred labels of the member. Kubernetes: nodeAffinity.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: One affinity term.
                        type: object
                        required: [labelSelector]
                        properties:
                          labelSelector:
                            description: A Kubernetes label selector. An empty one selects everything.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must have these values.
                                type: object
                                maxProperties: 16
                                additionalProperties:
                                  description: The value of the label.
                                  type: string
                                  x-muster-ref: none
                                  maxLength: 253
                              matchExpressions:
                                description: Requirements that must all match.
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                items:
                                  description: One requirement.
                                  x-kubernetes-validations:
                                    - rule: has(self.values) == (self.operator in ['In', 'NotIn'])
                                      message: In and NotIn need values; Exists and DoesNotExist take none
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key:
                                      description: The name of the label.
                                      type: string
                                      x-muster-ref: none
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      description: The operator.
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        description: A value of the label.
                                        type: string
                                        x-muster-ref: none
                                        maxLength: 253
                          weight:
                            description: With a weight, 1 to 100, it is a preference; without, a requirement.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 100
                    affinity:
                      description: >-
                        Instances in the same namespace to place this one with. Kubernetes: podAffinity.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: A set of instances, and the topology that defines co-location.
                        type: object
                        required: [labelSelector, topologyKey]
                        properties:
                          labelSelector:
                            description: A Kubernetes label selector. An empty one selects everything.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must have these values.
                                type: object
                                maxProperties: 16
                                additionalProperties:
                                  description: The value of the label.
                                  type: string
                                  x-muster-ref: none
                                  maxLength: 253
                              matchExpressions:
                                description: Requirements that must all match.
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                items:
                                  description: One requirement.
                                  x-kubernetes-validations:
                                    - rule: has(self.values) == (self.operator in ['In', 'NotIn'])
                                      message: In and NotIn need values; Exists and DoesNotExist take none
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key:
                                      description: The name of the label.
                                      type: string
                                      x-muster-ref: none
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      description: The operator.
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        description: A value of the label.
                                        type: string
                                        x-muster-ref: none
                                        maxLength: 253
                          topologyKey:
                            description: >-
                              A member label; members with the same value form one topology domain. Every member has
                              kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 317
                          weight:
                            description: With a weight, 1 to 100, it is a preference; without, a requirement.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 100
                    antiAffinity:
                      description: >-
                        Instances in the same namespace to keep this one apart from; a requirement also applies to instances that
                        are placed later. Kubernetes: podAntiAffinity.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: A set of instances, and the topology that defines co-location.
                        type: object
                        required: [labelSelector, topologyKey]
                        properties:
                          labelSelector:
                            description: A Kubernetes label selector. An empty one selects everything.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must have these values.
                                type: object
                                maxProperties: 16
                                additionalProperties:
                                  description: The value of the label.
                                  type: string
                                  x-muster-ref: none
                                  maxLength: 253
                              matchExpressions:
                                description: Requirements that must all match.
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                items:
                                  description: One requirement.
                                  x-kubernetes-validations:
                                    - rule: has(self.values) == (self.operator in ['In', 'NotIn'])
                                      message: In and NotIn need values; Exists and DoesNotExist take none
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key:
                                      description: The name of the label.
                                      type: string
                                      x-muster-ref: none
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      description: The operator.
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        description: A value of the label.
                                        type: string
                                        x-muster-ref: none
                                        maxLength: 253
                          topologyKey:
                            description: >-
                              A member label; members with the same value form one topology domain. Every member has
                              kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 317
                          weight:
                            description: With a weight, 1 to 100, it is a preference; without, a requirement.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 100
                    topologySpreadConstraints:
                      description: How evenly instances of the same namespace are spread, as in Kubernetes.
                      type: array
                      maxItems: 4
                      x-kubernetes-list-type: atomic
                      items:
                        description: A set of instances, and the topology to spread them over.
                        type: object
                        required: [labelSelector, topologyKey, maxSkew]
                        properties:
                          labelSelector:
                            description: A Kubernetes label selector. An empty one selects everything.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must have these values.
                                type: object
                                maxProperties: 16
                                additionalProperties:
                                  description: The value of the label.
                                  type: string
                                  x-muster-ref: none
                                  maxLength: 253
                              matchExpressions:
                                description: Requirements that must all match.
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                items:
                                  description: One requirement.
                                  x-kubernetes-validations:
                                    - rule: has(self.values) == (self.operator in ['In', 'NotIn'])
                                      message: In and NotIn need values; Exists and DoesNotExist take none
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key:
                                      description: The name of the label.
                                      type: string
                                      x-muster-ref: none
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      description: The operator.
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        description: A value of the label.
                                        type: string
                                        x-muster-ref: none
                                        maxLength: 253
                          topologyKey:
                            description: >-
                              A member label; members with the same value form one topology domain. Every member has
                              kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 317
                          maxSkew:
                            description: >-
                              The maximum difference between the number of these instances in the chosen domain and in the
                              emptiest eligible domain.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000000
                          whenUnsatisfiable:
                            description: >-
                              DoNotSchedule, the default: the instance waits. ScheduleAnyway: the emptiest domain is only
                              preferred.
                            type: string
                            enum: [DoNotSchedule, ScheduleAnyway]
                evacuation:
                  description: >-
                    What happens to the instance when its member is evacuated. auto, the default: refresh-migrate, or stop if it
                    uses host devices. refresh-migrate: copied while it runs, and stopped only for the last changes. migrate:
                    stopped, then moved. live-migrate: a virtual machine with migration.stateful keeps running, as with auto;
                    others use refresh-migrate. stop: shut down until the member is restored. force-stop: the same, but killed.
                    stateful-stop: like stop, but a virtual machine saves its memory state. An instance that no other member can
                    take is stopped. LXD: cluster.evacuate.
                  type: string
                  enum: [auto, migrate, live-migrate, stop, stateful-stop, force-stop, refresh-migrate]
                healing:
                  description: >-
                    What happens to the instance when its member fails, if the Cluster has a healingThresholdSeconds. auto, the
                    default: it starts on another member if its root disk is in a shared pool or has a standby copy. recreate:
                    without either, it is recreated from its image, and the root disk's data is lost. never: it is not healed. A
                    member kills its healable instances after 30 seconds without contact to the cluster. The Healable condition
                    reports any obstacle.
                  type: string
                  enum: [auto, never, recreate]
                mustSurvive:
                  description: >-
                    Declares that the instance must keep running, or be healed, whichever member fails. The
                    condition Survivable reports whether that would be so, and a plan reports a change that ends it. It does
                    not change placement or healing.
                  type: object
                  properties:
                    loss:
                      description: What may fail; default Member. FailureDomain means all members of any one failure domain.
                      type: string
                      enum: [Member, FailureDomain]
                standby:
                  description: >-
                    Keeps a standby copy of the root disk, and of the volumes that only this instance uses, on another member for
                    healing. Not supported for a root disk in a shared pool.
                  type: object
                  required: [everySeconds]
                  x-kubernetes-validations:
                    - rule: '!has(self.maxAgeSeconds) || self.maxAgeSeconds > self.everySeconds'
                      fieldPath: .maxAgeSeconds
                      message: must be more than everySeconds, or each copy would be too old before the next one
                  properties:
                    everySeconds:
                      description: The interval between updates of the copy.
                      type: integer
                      format: int32
                      minimum: 10
                    maxAgeSeconds:
                      description: >-
                        The maximum data loss in healing. A copy that was older than this when the member went offline is not
                        used. Default: twice everySeconds plus five minutes.
                      type: integer
                      format: int32
                      minimum: 10
                    member:
                      description: >-
                        The Member that keeps the copy, unless the instance itself is on it. By default the scheduler chooses.
                      type: string
                      x-muster-ref:
                        { kind: Member, right: restriction, rename: follow, deletion: warn, restore: drop }
                      minLength: 1
                      maxLength: 253
                resources:
                  description: Resource limits.
                  type: object
                  properties:
                    cpus:
                      description: >-
                        The number of CPUs, 1 to 4096. A container is pinned to that many. Default: all of the host's, or 1 for a
                        VM. LXD: limits.cpu.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 4096
                    cpuSet:
                      description: >-
                        The host CPUs that the instance may use, such as "0-3,7". Default: any. LXD: limits.cpu with a set.
                      type: string
                      x-muster-ref: none
                      maxLength: 1024
                      pattern: ^[0-9]+(-[0-9]+)?(,[0-9]+(-[0-9]+)?)*$
                    cpuAllowance:
                      description: >-
                        The instance's CPU share. A percentage applies only under contention: "50%" gets half as much as an
                        instance without an allowance. "25ms/100ms" is a hard limit: that much CPU time in each period. Default
                        100%. LXD: limits.cpu.allowance.
                      type: string
                      x-muster-ref: none
                      pattern: ^([1-9][0-9]{0,3}%|[1-9][0-9]{0,6}ms/([1-9][0-9]{0,2}|1000)ms)$
                    cpuPriority:
                      description: >-
                        The scheduling priority among instances with the same allowance, 0 to 10; default 10. LXD:
                        limits.cpu.priority.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 10
                    memory:
                      description: >-
                        The memory limit: a number with Ki, Mi, Gi, Ti (powers of 1024) or k, M, G, T (powers of 1000), and an
                        optional B: "512Mi", "512MiB", "2GB". Or a percentage of the member's memory, from "1%" to "100%".
                        Default: all of the host's memory, or 1GiB for a virtual machine. LXD: limits.memory.
                      type: string
                      x-muster-ref: none
                      maxLength: 32
                      pattern: ^([0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?|([1-9][0-9]?|100)%)$
                      x-kubernetes-validations:
                        - rule: "!self.matches('^[0-9]{1,6}([.][0-9]+)?B?$')"
                          message: a number without a unit is in bytes, which is too little; add a unit, as in 512MiB
                    softMemory:
                      description: >-
                        A soft memory limit, as a size like that of memory. Above it, the instance is throttled and its memory is
                        reclaimed. Default: none. LXD: limits.memory with limits.memory.enforce=soft.
                      type: string
                      x-muster-ref: none
                      maxLength: 32
                      pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                    hugePages:
                      description: >-
                        Backs a virtual machine's memory with the host's huge pages. Default false; no effect on containers.
                        Requires a grant in hostAccess of the Cluster. LXD: limits.memory.hugepages.
                      type: boolean
                    swap:
                      description: >-
                        The swap limit, in addition to memory: a size, which requires a memory limit; 0 for none; or "unlimited",
                        the default. LXD: limits.memory.swap, where false is 0 and true is unlimited.
                      type: string
                      x-muster-ref: none
                      maxLength: 32
                      pattern: ^([0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?|unlimited)$
                    processes:
                      description: >-
                        The maximum number of processes and threads. Default: a quarter of the limit for all instances on the
                        member, at most 16384. LXD: limits.processes.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 4194304
                cloudInit:
                  description: >-
                    The seed that cloud-init reads at the first boot of the instance. Anyone who can read the object can read
                    its literal fields, so take passwords from a Secret. Images without cloud-init ignore it; with sshKeys or a
                    reference they are not Ready. Where cloud-init runs, the instance is Ready when it has finished without
                    errors.
                  type: object
                  x-kubernetes-validations:
                    - rule: '!has(self.userData) || !has(self.userDataFrom)'
                      message: set userData or userDataFrom, not both
                    - rule: '!has(self.vendorData) || !has(self.vendorDataFrom)'
                      message: set vendorData or vendorDataFrom, not both
                    - rule: '!has(self.networkConfig) || !has(self.networkConfigFrom)'
                      message: set networkConfig or networkConfigFrom, not both
                  properties:
                    userData:
                      description: >-
                        The user data, such as a document that begins with "#cloud-config". LXD: cloud-init.user-data.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                    vendorData:
                      description: >-
                        The vendor data, usually from the cluster's operator; user data overrides it. LXD: cloud-init.vendor-data.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                    networkConfig:
                      description: >-
                        The network configuration. Default for a container: that of the image's templates, else DHCP on each
                        NIC. Default for a VM: DHCP on the first NIC. LXD: cloud-init.network-config.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                    userDataFrom:
                      description: The source of userData, which must be UTF-8 text.
                      type: object
                      x-kubernetes-validations:
                        - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          message: set exactly one of secretKeyRef and configMapKeyRef
                      properties:
                        secretKeyRef:
                          description: A key of a Secret in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the Secret.
                              type: string
                              x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                              type: boolean
                        configMapKeyRef:
                          description: A key of a ConfigMap in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the ConfigMap.
                              type: string
                              x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                              type: boolean
                    vendorDataFrom:
                      description: The source of vendorData, which must be UTF-8 text.
                      type: object
                      x-kubernetes-validations:
                        - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          message: set exactly one of secretKeyRef and configMapKeyRef
                      properties:
                        secretKeyRef:
                          description: A key of a Secret in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the Secret.
                              type: string
                              x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                              type: boolean
                        configMapKeyRef:
                          description: A key of a ConfigMap in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the ConfigMap.
                              type: string
                              x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                              type: boolean
                    networkConfigFrom:
                      description: The source of networkConfig, which must be UTF-8 text.
                      type: object
                      x-kubernetes-validations:
                        - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          message: set exactly one of secretKeyRef and configMapKeyRef
                      properties:
                        secretKeyRef:
                          description: A key of a Secret in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the Secret.
                              type: string
                              x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                              type: boolean
                        configMapKeyRef:
                          description: A key of a ConfigMap in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the ConfigMap.
                              type: string
                              x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                              type: boolean
                    sshKeys:
                      description: >-
                        Public SSH keys that cloud-init authorizes for the image's default user at the first boot. They
                        add to those of profiles.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: Lines of an authorized_keys file.
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.value) != has(self.valueFrom)
                            message: set exactly one of value and valueFrom
                        properties:
                          value:
                            description: The keys, one on each line.
                            type: string
                            x-muster-ref: none
                            maxLength: 16384
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(([ \t\r]*(#.*)?|(.*[ \t])?(ssh|ecdsa|sk)-\S+[ \t]+AAAA.*)(\n|$))*$')
                                message: each line must be a public SSH key, such as "ssh-ed25519 AAAA...", or a comment
                          valueFrom:
                            description: The source of the keys.
                            type: object
                            x-kubernetes-validations:
                              - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                                message: set exactly one of secretKeyRef and configMapKeyRef
                            properties:
                              secretKeyRef:
                                description: A key of a Secret in the same namespace.
                                type: object
                                required: [name, key]
                                properties:
                                  name:
                                    description: The name of the Secret.
                                    type: string
                                    x-muster-ref:
                                      { kind: Secret, right: get, deletion: warn, restore: require }
                                    maxLength: 253
                                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                                  key:
                                    description: The key.
                                    type: string
                                    x-muster-ref: none
                                    maxLength: 253
                                    pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                                  optional:
                                    description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                                    type: boolean
                              configMapKeyRef:
                                description: A key of a ConfigMap in the same namespace.
                                type: object
                                required: [name, key]
                                properties:
                                  name:
                                    description: The name of the ConfigMap.
                                    type: string
                                    x-muster-ref:
                                      { kind: ConfigMap, right: get, deletion: warn, restore: require }
                                    maxLength: 253
                                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                                  key:
                                    description: The key.
                                    type: string
                                    x-muster-ref: none
                                    maxLength: 253
                                    pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                                  optional:
                                    description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                                    type: boolean
                env:
                  description: >-
                    Environment variables, as in a Pod. They override envFrom and "environment.NAME" in config. A
                    container's first process gets them at its next start, and exec and probes at once. In a VM,
                    only exec and probes get them. An entry replaces that of an earlier profile with the same name.
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: One variable.
                    type: object
                    required: [name]
                    x-kubernetes-validations:
                      - rule: '!has(self.value) || !has(self.valueFrom)'
                        message: set value or valueFrom, not both
                    properties:
                      name:
                        description: The name of the variable.
                        type: string
                        x-muster-ref: none
                        maxLength: 253
                        pattern: ^[A-Za-z_][A-Za-z0-9_.-]*$
                      value:
                        description: >-
                          The value. $(NAME) is replaced by a variable of envFrom or of an earlier entry, and $$ by $.
                          Default: empty.
                        type: string
                        x-muster-ref: none
                        maxLength: 32768
                      valueFrom:
                        description: The source of the value, which must be UTF-8 text without NUL.
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                            message: set exactly one of secretKeyRef and configMapKeyRef
                        properties:
                          secretKeyRef:
                            description: A key of a Secret in the same namespace.
                            type: object
                            required: [name, key]
                            properties:
                              name:
                                description: The name of the Secret.
                                type: string
                                x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                                maxLength: 253
                                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                              key:
                                description: The key.
                                type: string
                                x-muster-ref: none
                                maxLength: 253
                                pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                              optional:
                                description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                                type: boolean
                          configMapKeyRef:
                            description: A key of a ConfigMap in the same namespace.
                            type: object
                            required: [name, key]
                            properties:
                              name:
                                description: The name of the ConfigMap.
                                type: string
                                x-muster-ref:
                                  { kind: ConfigMap, right: get, deletion: warn, restore: require }
                                maxLength: 253
                                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                              key:
                                description: The key.
                                type: string
                                x-muster-ref: none
                                maxLength: 253
                                pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                              optional:
                                description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                                type: boolean
                envFrom:
                  description: >-
                    Secrets and ConfigMaps whose keys all become environment variables, as in a Pod. A later entry
                    overrides an earlier one, and those of profiles come first.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: One Secret or ConfigMap.
                    type: object
                    x-kubernetes-validations:
                      - rule: has(self.secretRef) != has(self.configMapRef)
                        message: set exactly one of secretRef and configMapRef
                    properties:
                      prefix:
                        description: Put before each key.
                        type: string
                        x-muster-ref: none
                        maxLength: 63
                        pattern: ^[A-Za-z_][A-Za-z0-9_.-]*$
                      secretRef:
                        description: A Secret in the same namespace.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the Secret.
                            type: string
                            x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          optional:
                            description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                            type: boolean
                      configMapRef:
                        description: A ConfigMap in the same namespace.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the ConfigMap.
                            type: string
                            x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          optional:
                            description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                            type: boolean
                files:
                  description: >-
                    Directories on a tmpfs, with a file for each key of a Secret or ConfigMap. Their content follows
                    changes atomically; a new directory appears at the next start. Entries with the same path share
                    the directory, where a later file replaces an earlier one, and those of profiles come first. A
                    VM needs its guest agent.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: The files of one Secret or ConfigMap.
                    type: object
                    required: [path]
                    x-kubernetes-validations:
                      - rule: has(self.secretRef) != has(self.configMapRef)
                        message: set exactly one of secretRef and configMapRef
                      - rule: "!self.path.matches('^/((dev|proc|sys|tmp)(/|$)|(var/)?run$)|/[.][.]?(/|$)')"
                        fieldPath: .path
                        message: it cannot be /run, be in /dev, /proc, /sys or /tmp, or contain . or ..; use a directory such as /run/secrets
                    properties:
                      path:
                        description: The absolute path of the directory. It hides what the disk has there.
                        type: string
                        x-muster-ref: none
                        maxLength: 1024
                        pattern: ^(/[-\w.@+]+)+$
                      secretRef:
                        description: A Secret in the same namespace.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the Secret.
                            type: string
                            x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          optional:
                            description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                            type: boolean
                      configMapRef:
                        description: A ConfigMap in the same namespace.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the ConfigMap.
                            type: string
                            x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          optional:
                            description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                            type: boolean
                      items:
                        description: 'The keys to use. Default: all, each under its own name.'
                        type: array
                        minItems: 1
                        maxItems: 256
                        x-kubernetes-list-type: atomic
                        items:
                          description: One file.
                          type: object
                          required: [key]
                          properties:
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            path:
                              description: 'The name of the file, without a directory. Default: the key.'
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            mode:
                              description: The permissions of this file, in octal digits.
                              type: string
                              x-muster-ref: none
                              pattern: ^0?[0-7]{3}$
                      mode:
                        description: 'The permissions of the files, in octal digits. Default: 0644.'
                        type: string
                        x-muster-ref: none
                        pattern: ^0?[0-7]{3}$
                      uid:
                        description: 'The user ID that owns the files, in the instance. Default: 0.'
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                      gid:
                        description: 'The group ID that owns the files, in the instance. Default: 0.'
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                readiness:
                  description: >-
                    A readiness probe. The instance is Ready only when it succeeds; it does not affect starting or stopping.
                  type: object
                  properties:
                    command:
                      description: >-
                        A program with its arguments, run as root in the instance, that must exit with 0 within 10 seconds. It is
                        retried at most once a second until it succeeds, and then runs twice a minute.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                    port:
                      description: A TCP port on which something in the instance must be listening.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                backup:
                  description: >-
                    Commands that backups run as root in the instance. "before" and "after" are skipped while the instance is stopped
                    or frozen.
                  type: object
                  properties:
                    before:
                      description: >-
                        A program with its arguments that runs first, for example to dump a database. If it fails, the instance and
                        its volumes are missing from the backup.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                    after:
                      description: >-
                        A program with its arguments that runs once the disks are captured, and also after any failure. It runs
                        again if musterd was stopped before it had finished. Its failure is a Warning Event.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                    timeoutSeconds:
                      description: The time after which "before" or "after" is killed and counts as failed. Default 60.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 900
                    continueOnError:
                      description: Captures the disks even if "before" fails, with a Warning Event. Default false.
                      type: boolean
                    drillCommand:
                      description: >-
                        Replaces the readiness probe in a backup drill, where the instance has no network: a program with its
                        arguments that must exit with 0 within 10 seconds. Default: the readiness probe.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                liveness:
                  description: >-
                    A liveness probe. When it fails repeatedly, the instance is drained, shut down and started again, with the same
                    backoff as after a crash. It is suspended while the instance is frozen, moves, or waits for cloud-init.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.command) || has(self.port)
                      message: set command, port or both
                  properties:
                    command:
                      description: A program with its arguments, run as root in the instance, that must exit with 0 within 10 seconds.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                    port:
                      description: A TCP port on which something in the instance must be listening.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                    initialDelaySeconds:
                      description: The time from a start to the first probe. Default 30 for a container, 120 for a VM.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                    periodSeconds:
                      description: The interval between probes. Default 10.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3600
                    failureThreshold:
                      description: The number of consecutive failures that restarts the instance. Default 3.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                boot:
                  description: The start order of a namespace's instances on a member, the shutdown timeout, and a VM's firmware.
                  type: object
                  properties:
                    after:
                      description: >-
                        The instances and InstanceSets in this namespace that must serve, or have exited with 0, before this
                        instance starts. Of a set, one replica is enough. A later failure of theirs stops nothing. A cycle is refused.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items:
                        description: The name of an Instance or an InstanceSet.
                        type: string
                        x-muster-ref:
                          {
                            kind: [Instance, InstanceSet],
                            right: none,
                            rename: follow,
                            deletion: warn,
                            restore: note,
                          }
                        maxLength: 63
                        pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                    autostart:
                      description: >-
                        What happens when the instance's host boots. true: the instance starts, even if it was stopped. false: it stays
                        stopped until it is started. Default: it starts if running is true. LXD: boot.autostart.
                      type: boolean
                    restartPolicy:
                      description: >-
                        What happens when the instance exits or powers off by itself. Always: it is restarted. Never: it stays stopped
                        until it is started. OnFailure, only for containers: it stays stopped after the exit code 0 or a poweroff.
                        Default Always. Incus: boot.autorestart.
                      type: string
                      enum: [Always, OnFailure, Never]
                    priority:
                      description: >-
                        When several instances start, move or stop together, those with a higher priority start first and stop
                        last; default 0. Instances with the same priority run in parallel. LXD: boot.autostart.priority.
                      type: integer
                      format: int32
                      minimum: -1000000
                      maximum: 1000000
                    delaySeconds:
                      description: >-
                        How long instances with a lower priority wait after this one has started, 0 to 3600; default 0. LXD:
                        boot.autostart.delay.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                    firmware:
                      description: >-
                        What a virtual machine boots with, from its next start. Default UEFI. BIOS cannot be combined with
                        security.secureBoot. No effect on containers. LXD: security.csm.
                      type: string
                      enum: [UEFI, BIOS]
                    stopSeconds:
                      description: >-
                        How long the instance may take to shut down before it is killed, 0 to 3600; default 30. LXD:
                        boot.host_shutdown_timeout.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                security:
                  description: Privileges and protections.
                  type: object
                  properties:
                    nesting:
                      description: >-
                        Allows nested containers, including Docker. In a VM's own spec, it allows nested virtualization.
                        Requires a grant in hostAccess of the Cluster. Default false.
                        LXD: security.nesting.
                      type: boolean
                    privileged:
                      description: >-
                        Runs the container with the host's root as its root, which can escape to the host. Requires a grant in
                        hostAccess of the Cluster. Default false: the container's root is an unprivileged user on the host. LXD:
                        security.privileged.
                      type: boolean
                    idmapSize:
                      description: >-
                        How many user and group IDs an unprivileged container has. Its root disk reserves them when it is
                        created, so a higher value needs a copy of the instance. Default 65536. LXD: security.idmap.size.
                      type: integer
                      format: int32
                      minimum: 65536
                      maximum: 16777216
                    interceptMknod:
                      description: >-
                        Lets an unprivileged container create harmless device nodes, such as /dev/null, with mknod. Default false.
                        LXD: security.syscalls.intercept.mknod.
                      type: boolean
                    interceptSetxattr:
                      description: >-
                        Lets an unprivileged container set the attribute trusted.overlay.opaque, which marks a directory of an
                        overlay file system. Default false. LXD: security.syscalls.intercept.setxattr.
                      type: boolean
                    guestSocket:
                      description: >-
                        Gives a container /dev/lxd/sock and /dev/incus/sock from its next start. Through them its root reads
                        its own cloud-init data, user.* keys and devices. Default false. LXD: security.devlxd.
                      type: boolean
                    secureBoot:
                      description: >-
                        Enables UEFI Secure Boot with Microsoft's keys, which sign the boot loaders of the major distributions.
                        Default false; no effect on containers. LXD: security.secureboot.
                      type: boolean
                    protectedFromDeletion:
                      description: >-
                        Refuses the deletion of the instance, and of its namespace. Default false. LXD:
                        security.protection.delete.
                      type: boolean
                    protectedFromStart:
                      description: >-
                        Prevents the instance from starting, regardless of running. A running instance is not stopped. Default
                        false. LXD: security.protection.start.
                      type: boolean
                linux:
                  description: Kernel settings for a container. They apply at its next start.
                  type: object
                  properties:
                    kernelModules:
                      description: >-
                        Kernel modules that the host loads before the container starts. Requires a grant in hostAccess of the Cluster.
                        LXD: linux.kernel_modules.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a module, such as br_netfilter.
                        type: string
                        x-muster-ref: none
                        pattern: ^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$
                    sysctl:
                      description: >-
                        Kernel parameters by name, such as net.ipv4.ip_forward. One that is not namespaced is set for the whole host,
                        and requires a grant in hostAccess of the Cluster. LXD: linux.sysctl.*.
                      type: object
                      maxProperties: 100
                      x-kubernetes-validations:
                        - rule: self.all(name, name.matches('^[a-z][a-z0-9_]{0,15}([.][A-Za-z0-9_-]{1,64}){1,7}$'))
                          message: a name consists of words that are separated by dots, such as net.ipv4.ip_forward
                      additionalProperties:
                        description: The value, on one line.
                        type: string
                        x-muster-ref: none
                        maxLength: 1024
                        pattern: ^[\t -~]+$
                raw:
                  description: Low-level settings for a container. They apply at its next start.
                  type: object
                  properties:
                    idmap:
                      description: >-
                        Host user and group IDs to map into an unprivileged container, one per line: "uid", "gid" or "both", the ID or
                        range on the host, and the ID or range in the container, as in "both 1000 1000". Requires a grant in
                        hostAccess of the Cluster. LXD: raw.idmap.
                      type: string
                      x-muster-ref: none
                      maxLength: 4096
                    lxc:
                      description: >-
                        Lines of "KEY = VALUE" that are appended to the container's LXC configuration. Requires a grant in hostAccess
                        of the Cluster. LXD: raw.lxc.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                migration:
                  description: Settings for moves between members.
                  type: object
                  properties:
                    stateful:
                      description: >-
                        Moves a virtual machine live. Default false; no effect on containers. LXD: migration.stateful.
                      type: boolean
                    bandwidth:
                      description: >-
                        The bandwidth limit of a live move, for disk and memory together while the VM runs, such as "500Mbit" or
                        "2Gbit". Default: no limit.
                      type: string
                      x-muster-ref: none
                      maxLength: 16
                      pattern: ^[1-9][0-9]*[MG]bit$
                    maxPauseMilliseconds:
                      description: >-
                        How long a live move may pause the VM before the handover, 100 to 600000; default 10000. After that the
                        move fails, and the VM resumes on the source.
                      type: integer
                      format: int32
                      minimum: 100
                      maximum: 600000
                config:
                  description: >-
                    Additional settings: "environment.NAME" sets an environment variable in the instance, and "user.NAME" is for
                    your own use. Other keys are refused: LXD's keys are either fields here, or not supported. The instance's own
                    value overrides its profiles', and a later profile overrides an earlier one.
                  type: object
                  maxProperties: 500
                  x-muster-served: [environment., user.]
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    x-muster-ref: none
                    maxLength: 1048576
                devices:
                  description: >-
                    Disks, NICs and other devices, by a name of your choice. A device with the same name in a later profile, or in
                    the instance, replaces the earlier one completely.
                  type: object
                  maxProperties: 100
                  additionalProperties:
                    description: One device. Its settings are in the field named after its type.
                    type: object
                    required: [type]
                    properties:
                      type:
                        description: The device type. none masks a profile's device with the same name.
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
                      config:
                        description: 'Notes for your own use, each named "user.NAME". They have no effect on the device. LXD: user.*.'
                        type: object
                        maxProperties: 64
                        x-muster-served: [user.]
                        additionalProperties:
                          description: The value of the key.
                          type: string
                          x-muster-ref: none
                          maxLength: 4096
                      disk:
                        description: For type disk. Every instance needs one with path "/", its root disk.
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.path) || has(self.volume)
                            message: a disk needs a path, unless it is a volume of the content type block or iso
                          - rule: "self.?path.orValue('') == '/' ? !has(self.source) && !has(self.volume) : has(self.source) != has(self.volume)"
                            message: >-
                              every disk except the root disk, whose path is "/", needs a source or a volume; the root disk has
                              neither
                          - rule: "has(self.source) && self.source == 'tmpfs:' ? has(self.size) : !has(self.size) || self.?path.orValue('') == '/'"
                            message: a tmpfs needs a size, the root disk can have one, and other disks have none
                          - rule: "self.?propagation.orValue('private') == 'private' || self.?source.orValue('').startsWith('/') && !self.?readOnly.orValue(false) && !self.?shifted.orValue(false)"
                            message: >-
                              rslave needs a host directory that is neither readOnly nor shifted, because later mounts would be
                              neither
                          - rule: self.?path.orValue('') == '/' || !(has(self.readLimit) || has(self.writeLimit))
                            message: only the root disk supports read and write limits
                          - rule: self.?source.orValue('') == 'tmpfs:' || !(has(self.mode) || has(self.uid) || has(self.gid))
                            message: only a tmpfs has a mode, a uid or a gid
                        properties:
                          path:
                            description: >-
                              The mount path in the instance. "/" is the root disk. A block or iso volume has none. LXD: path.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/
                          source:
                            description: >-
                              A host directory or file that hostAccess of the Cluster grants, or "tmpfs:" for an in-memory file system
                              that is empty at each start. Every disk except the root disk needs a source or a volume. It cannot be a
                              device node, except one that every container has, such as /dev/null. LXD:
                              source.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^(tmpfs:$|/)
                          volume:
                            description: >-
                              The StorageVolume in the same namespace to attach. Several instances on its member may use it at the
                              same time. LXD: source, with pool.
                            type: string
                            x-muster-ref:
                              { kind: StorageVolume, right: patch, deletion: block, restore: rewrite }
                            minLength: 1
                            maxLength: 253
                          size:
                            description: >-
                              The size limit, in the same format as an instance's memory; it can be changed while the instance
                              runs. A tmpfs requires a size, which counts as memory. A container's root disk can have one on btrfs
                              or with project quotas, and the image counts towards it; default unlimited. A virtual machine's root
                              disk can have one in any pool, default 10GiB, and can only grow. LXD: size.
                            type: string
                            x-muster-ref: none
                            maxLength: 32
                            pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                          bootPriority:
                            description: >-
                              The boot order of a virtual machine's root disk and its block and iso volumes: highest first, and
                              the root disk first among equals. Default 0; no effect on containers. LXD: boot.priority.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                          readLimit:
                            description: >-
                              The read limit of the root disk per second: bytes, in the same format as memory, or "200iops". LXD:
                              limits.read.
                            type: string
                            x-muster-ref: none
                            pattern: ^[1-9][0-9]{0,8}([KMG]iB?|[kKMG]B?|B|iops)$
                          writeLimit:
                            description: >-
                              The write limit of the root disk, in the same format. LXD: limits.write.
                            type: string
                            x-muster-ref: none
                            pattern: ^[1-9][0-9]{0,8}([KMG]iB?|[kKMG]B?|B|iops)$
                          mode:
                            description: The mode of a tmpfs, in octal, such as "1777". Default 0755.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-7]{3,4}$
                          uid:
                            description: The owner of a tmpfs in the instance. Default 0.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: The group of a tmpfs in the instance. Default 0.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          readOnly:
                            description: >-
                              Mounts the disk read-only. Default false. LXD: readonly.
                            type: boolean
                          propagation:
                            description: >-
                              With rslave, later mounts below the host directory also appear in the instance. Mounts never
                              propagate to the host. Default private. LXD: propagation.
                            type: string
                            enum: [private, rslave]
                          recursive:
                            description: >-
                              Includes the mounts below the host directory. Default false. LXD: recursive.
                            type: boolean
                          required:
                            description: >-
                              With false, the instance starts even if the host directory is missing, and gets it at a later start.
                              Default true. LXD: required.
                            type: boolean
                          shifted:
                            description: >-
                              Maps file owners so that they are the same in the instance as on the host; root in the instance then
                              creates files owned by the host's root. Default false: the files appear owned by nobody, and the
                              instance has only the permissions of "other". LXD: shift.
                            type: boolean
                          pool:
                            description: >-
                              The StoragePool of the disk. Required for the root disk. LXD: pool.
                            type: string
                            x-muster-ref: { kind: StoragePool, right: restriction, deletion: block }
                            minLength: 1
                            maxLength: 253
                      proxy:
                        description: >-
                          For type proxy: forwards connections between the host and the instance.
                        type: object
                        required: [listen, connect]
                        x-kubernetes-validations:
                          - rule: "!self.?proxyProtocol.orValue(false) || self.listen.startsWith('tcp:') && !self.connect.startsWith('udp:')"
                            message: proxyProtocol needs a proxy that listens on tcp and connects to tcp or unix
                          - rule: "!self.?nat.orValue(false) || self.?bind.orValue('host') == 'host' && !self.?proxyProtocol.orValue(false)"
                            message: nat needs a proxy that listens on the member, without proxyProtocol
                          - rule: "!has(self.mode) || self.listen.startsWith('unix:/')"
                            message: only a proxy that listens on a path has a mode
                        properties:
                          listen:
                            description: >-
                              The listen address: tcp:ADDRESS:PORT, udp:ADDRESS:PORT, unix:PATH or unix:@NAME, with an IPv6
                              address in brackets. PORT may be FIRST-LAST, up to 256 ports. LXD: listen.
                            type: string
                            x-muster-ref: none
                            maxLength: 100
                            pattern: ^((tcp|udp):([0-9.]+|\[[0-9a-f:]+\]):[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?|unix:[/@][^\s]+)$
                          connect:
                            description: >-
                              The address to connect to, in the same format. In a container, 0.0.0.0 stands for its NIC's address,
                              and clients do not count as local; with 127.0.0.1 they do. LXD: connect.
                            type: string
                            x-muster-ref: none
                            maxLength: 100
                            pattern: ^((tcp|udp):([0-9.]+|\[[0-9a-f:]+\]):[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?|unix:[/@][^\s]+)$
                          nat:
                            description: >-
                              Forwards traffic from other hosts with kernel NAT, so that the instance sees the client's address.
                              connect must be the ipv4Address or ipv6Address of one of the instance's NICs, or 0.0.0.0 or [::] for the
                              first of those. Default false. LXD:
                              nat.
                            type: boolean
                          proxyProtocol:
                            description: >-
                              Sends the client's address at the start of each connection (PROXY protocol, version 1). Default
                              false. LXD: proxy_protocol.
                            type: boolean
                          mode:
                            description: >-
                              The mode of the listening socket, in octal. Default 0755. LXD: mode.
                            type: string
                            x-muster-ref: none
                            pattern: ^0?[0-7]{3}$
                          bind:
                            description: >-
                              The side on which the proxy listens; it connects on the other. Default host. The host-side address
                              requires a grant in hostAccess of the Cluster. LXD: bind.
                            type: string
                            enum: [host, instance]
                      gpu:
                        description: >-
                          For type gpu: every GPU of the host that matches all fields here and that hostAccess of the Cluster
                          grants. At least one must match.
                        type: object
                        properties:
                          pci:
                            description: 'The PCI address, such as "0000:01:00.0". LXD: pci.'
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$
                          vendorId:
                            description: >-
                              The vendor ID: four lower-case hexadecimal digits. LXD: vendorid.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}$
                          productId:
                            description: >-
                              The product ID: four lower-case hexadecimal digits. LXD: productid.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}$
                          mode:
                            description: >-
                              The mode of the device nodes, in octal. Default 0660. LXD: mode.
                            type: string
                            x-muster-ref: none
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: >-
                              The owner of the device nodes in the instance. Default 0. LXD: uid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: >-
                              The group of the device nodes in the instance. Default 0. LXD: gid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                      usb:
                        description: >-
                          For type usb: every USB device of the host that matches all fields here and that hostAccess of the
                          Cluster grants, including devices that are plugged in later.
                        type: object
                        properties:
                          vendorId:
                            description: >-
                              The vendor ID: four lower-case hexadecimal digits. LXD: vendorid.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}$
                          productId:
                            description: >-
                              The product ID: four lower-case hexadecimal digits. LXD: productid.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}$
                          serial:
                            description: 'The serial number. LXD: serial.'
                            type: string
                            x-muster-ref: none
                            maxLength: 255
                          required:
                            description: >-
                              Delays the start of the instance until a matching device is present. Default false. LXD: required.
                            type: boolean
                          mode:
                            description: >-
                              The mode of the device nodes, in octal. Default 0660. LXD: mode.
                            type: string
                            x-muster-ref: none
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: >-
                              The owner of the device nodes in the instance. Default 0. LXD: uid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: >-
                              The group of the device nodes in the instance. Default 0. LXD: gid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                      pci:
                        description: >-
                          For type pci: passes a host device that is bound to vfio-pci through to a virtual machine. Requires a
                          grant in hostAccess of the Cluster.
                        type: object
                        required: [address]
                        properties:
                          address:
                            description: 'Such as "0000:01:00.0". LXD: address.'
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$
                      tpm:
                        description: >-
                          For type tpm: an emulated TPM 2.0, whose state is stored with the root disk. For a container, it
                          requires a grant in hostAccess of the Cluster.
                        type: object
                        properties:
                          path:
                            description: >-
                              The device path in a container. Default /dev/tpm0. LXD: path.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/
                          resourceManagerPath:
                            description: >-
                              The resource manager's path in a container. Default /dev/tpmrm0. LXD: pathrm.
                            type: string
                            x-muster-ref: none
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
                              With the source /dev/zfs: a ZFS dataset on the host, in which the container's root may create, mount
                              and snapshot datasets. Requires a grant in hostAccess of the Cluster. LXD: zfs.delegate.
                            type: string
                            x-muster-ref: none
                            maxLength: 255
                            pattern: ^[A-Za-z][A-Za-z0-9_./-]*$
                          source:
                            description: >-
                              The host device, such as /dev/ttyUSB0. Requires a grant in hostAccess of the Cluster. LXD: source.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/dev/.
                          path:
                            description: >-
                              The path in the instance. Default: the same as on the host. LXD: path.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/
                          required:
                            description: >-
                              With false, the instance starts without the device, and the node is added and removed together with
                              the host's. Default true. LXD: required.
                            type: boolean
                          mode:
                            description: >-
                              The mode of the node, in octal. Default 0660. LXD: mode.
                            type: string
                            x-muster-ref: none
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: >-
                              The owner of the node in the instance. Default 0. LXD: uid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: >-
                              The group of the node in the instance. Default 0. LXD: gid.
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
                            x-muster-ref:
                              {
                                kind: Network,
                                right: restriction,
                                rename: follow,
                                deletion: block,
                                restore: require,
                              }
                            minLength: 1
                            maxLength: 15
                          name:
                            description: >-
                              The interface name in the instance, at most 15 characters. Default: the device's name. LXD: name.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 15
                            pattern: ^[^/\s:]+$
                          hwaddr:
                            description: >-
                              The MAC address, in lower case. Default: a stable address derived from the instance. LXD: hwaddr.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f][02468ace](:[0-9a-f]{2}){5}$
                          mtu:
                            description: >-
                              The MTU, in bytes. Default: the network's. LXD: mtu.
                            type: integer
                            format: int32
                            minimum: 68
                            maximum: 9216
                          isolated:
                            description: >-
                              Blocks traffic on the bridge between this NIC and other isolated NICs. Default false. LXD:
                              security.port_isolation.
                            type: boolean
                          acls:
                            description: >-
                              NetworkACLs in the same namespace that apply to this NIC, in addition to those that select the
                              instance. While one is missing, all traffic is dropped. LXD: security.acls.
                            type: array
                            maxItems: 16
                            x-kubernetes-list-type: set
                            items:
                              description: The name of a NetworkACL.
                              type: string
                              x-muster-ref:
                                {
                                  kind: NetworkACL,
                                  right: none,
                                  rename: follow,
                                  deletion: warn,
                                  restore: require,
                                }
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                          vlan:
                            description: >-
                              The VLAN on the Network's parent interface. Requires a grant in the Network. Default: the Network's
                              VLAN. LXD: vlan.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 4094
                          taggedVlans:
                            description: >-
                              Additional VLANs, whose frames are sent and received tagged, on a Network of type host-bridge.
                              Requires grants in the Network. LXD: vlan.tagged.
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: set
                            items:
                              description: The ID of a VLAN.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 4094
                          queueLength:
                            description: >-
                              The length of the transmit queue, in packets. Default 1000. LXD: queue.tx.length.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 10000
                          hostName:
                            description: >-
                              An alternative name for the host side of a container's NIC. It must begin with "veth", so that it
                              cannot be confused with a host interface. LXD: host_name.
                            type: string
                            x-muster-ref: none
                            pattern: ^veth[a-z0-9-]{1,11}$
                          priority:
                            description: >-
                              The priority of the NIC's packets in the host's queues. Requires a grant in the Network. LXD:
                              limits.priority.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          ipv4Routes:
                            description: >-
                              IPv4 subnets that the host routes to the NIC, and that it may use as source addresses. Requires
                              grants in the Network. LXD: ipv4.routes.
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
                              IPv6 subnets that the host routes to the NIC, and that it may use as source addresses. Requires
                              grants in the Network. LXD: ipv6.routes.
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
                              The ingress rate limit in bits per second, such as 100Mbit. Excess traffic is dropped. Default: no
                              limit. LXD: limits.ingress.
                            type: string
                            x-muster-ref: none
                            pattern: ^[1-9][0-9]{0,5}[kMGT]bit$
                          egressLimit:
                            description: >-
                              The egress rate limit, in the same format. Both count as at most 100Gbit. LXD: limits.egress.
                            type: string
                            x-muster-ref: none
                            pattern: ^[1-9][0-9]{0,5}[kMGT]bit$
                          ipv4Address:
                            description: >-
                              A reserved IPv4 address in the network's subnet, assigned by DHCP. LXD: ipv4.address.
                            type: string
                            format: ipv4
                            pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                          ipv6Address:
                            description: >-
                              A reserved IPv6 address in the network's subnet, assigned by DHCPv6. LXD: ipv6.address.
                            type: string
                            format: ipv6
            status:
              description: What the controllers and the member report.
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
                type:
                  description: The effective type, container or virtual-machine, also if the spec omits it.
                  type: string
                  enum: [container, virtual-machine]
                member:
                  description: >-
                    The member that the instance is placed on. Set by the controller; it changes only when the instance moves.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow, deletion: warn }
                placement:
                  description: >-
                    Why the member was chosen, or why none is suitable, as "muster explain placement" shows. Absent if no choice
                    was made.
                  type: object
                  properties:
                    member:
                      description: The member that was chosen.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    passedOver:
                      description: The other members, in the order in which they were eliminated.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: Members that were eliminated for the same reason.
                        type: object
                        required: [reason, suitable, members, count]
                        properties:
                          reason:
                            description: The reason.
                            type: string
                            x-muster-ref: none
                          suitable:
                            description: Whether they were suitable, but another member was preferred.
                            type: boolean
                          members:
                            description: The first 32 of them.
                            type: array
                            x-kubernetes-list-type: atomic
                            items:
                              description: The name of a Member.
                              type: string
                              x-muster-ref: { kind: Member }
                          count:
                            description: Their number.
                            type: integer
                            format: int32
                epoch:
                  description: >-
                    Internal. Incremented each time the instance is assigned to a member. A member that knows only an older epoch
                    must not start the instance, so that it never runs twice.
                  type: integer
                  format: int64
                move:
                  description: >-
                    The move in progress. A controller requests a move by writing to and reason, and cancels it by removing this
                    field before the phase Starting.
                  type: object
                  required: [to, reason]
                  properties:
                    to:
                      description: The target member.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    from:
                      description: The source member.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    reason:
                      description: What requested the move. Requested means spec.placement.
                      type: string
                      enum: [Requested, Evacuation, Restore, Rebalance]
                    live:
                      description: >-
                        Whether this is a live move of a virtual machine. If so, nothing stops in the phase Stopping, and disk and
                        memory are transferred in Finishing. Set by the controller.
                      type: boolean
                    volumes:
                      description: >-
                        The StorageVolumes that move with the instance, because no other instance uses them. Set by the
                        controller.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: A volume, as it was when the move began.
                        type: object
                        required: [name, uid, epoch]
                        properties:
                          name:
                            description: Its name, in the same namespace.
                            type: string
                            x-muster-ref: { kind: StorageVolume }
                          uid:
                            description: Its metadata.uid.
                            type: string
                            x-muster-ref: none
                          epoch:
                            description: Its status.epoch.
                            type: integer
                            format: int64
                    sharedVolumes:
                      description: >-
                        The instance's StorageVolumes in shared pools, which follow without being copied. Set by the controller.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a volume in the same namespace.
                        type: string
                        x-muster-ref: { kind: StorageVolume }
                    pool:
                      description: >-
                        The StoragePool that the root disk is copied to, if it moves into or out of a shared pool. Set by the
                        controller.
                      type: string
                      x-muster-ref: { kind: StoragePool }
                    cold:
                      description: Whether the instance is stopped first, instead of being copied while it runs.
                      type: boolean
                    phase:
                      description: >-
                        Pending: waiting for an offline member. Copying: the target fetches the disk while the instance runs.
                        Stopping: the source shuts the instance down. Finishing: the target fetches the rest. Copied: the target
                        has all data. Starting: the instance belongs to the target, and the source keeps its copy until it runs
                        there. Failed: a host aborted the move.
                      type: string
                      enum: [Pending, Copying, Stopping, Finishing, Copied, Starting, Failed]
                    attempt:
                      description: Internal. Changes each time the move begins, or resumes after a wait.
                      type: string
                      x-muster-ref: none
                    startedAt:
                      description: When it began.
                      type: string
                      format: date-time
                    handedOverAt:
                      description: >-
                        When the instance was handed over. The target has 30 seconds to start it before another move may begin.
                      type: string
                      format: date-time
                    message:
                      description: The progress of the phase, or what blocks it.
                      type: string
                      x-muster-ref: none
                    byteProgress:
                      description: The progress of the copy in this phase.
                      type: object
                      required: [done]
                      properties:
                        done:
                          description: The bytes so far.
                          type: integer
                          format: int64
                        total:
                          description: All bytes. Absent while that is not known, or if only differences are copied.
                          type: integer
                          format: int64
                clusterGroup:
                  description: >-
                    Internal. The value of spec.placement.clusterGroup when it was last satisfied. The instance does not move when
                    its member leaves that group.
                  type: string
                  x-muster-ref: { kind: ClusterGroup }
                live:
                  description: Internal. The member's report on the last live move between clusters.
                  type: object
                  required: [run, state]
                  properties:
                    run:
                      description: The spec.hold of that move.
                      type: string
                      x-muster-ref: none
                    state:
                      description: >-
                        For the original: Offered, then Ended, during the pause in which it was sent. For the copy: Receiving,
                        then Received and frozen. Failed is final for both.
                      type: string
                      enum: [Offered, Ended, Receiving, Received, Failed]
                    message:
                      description: The progress, or what went wrong.
                      type: string
                      x-muster-ref: none
                    bandwidth:
                      description: The migration.bandwidth with which it is offered.
                      type: string
                      x-muster-ref: none
                    maxPauseMilliseconds:
                      description: The migration.maxPauseMilliseconds with which it is offered.
                      type: integer
                      format: int32
                lastMove:
                  description: How the last move ended.
                  type: object
                  required: [to, reason, result, endedAt]
                  properties:
                    to:
                      description: The target member.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    from:
                      description: The source member.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    reason:
                      description: What requested the move.
                      type: string
                      enum: [Requested, Evacuation, Restore, Rebalance]
                    result:
                      description: The result.
                      type: string
                      enum: [Moved, Cancelled, Failed]
                    message:
                      description: Why it was cancelled or failed.
                      type: string
                      x-muster-ref: none
                    generation:
                      description: The metadata.generation when the move ended.
                      type: integer
                      format: int64
                    endedAt:
                      description: When it ended.
                      type: string
                      format: date-time
                arrivedEpoch:
                  description: >-
                    Internal. The epoch of the last successful move. Members delete the copies that moves of earlier epochs left
                    behind.
                  type: integer
                  format: int64
                renamedFrom:
                  description: The name of the instance whose disk this one took over.
                  type: string
                  x-muster-ref: { kind: Instance }
                heldAddresses:
                  description: >-
                    Internal. The MAC and IP addresses that its NICs reserve and that no other instance may take, each as
                    NETWORK/ADDRESS.
                  type: array
                  items:
                    description: A network and an address, such as lan/10.0.0.5.
                    type: string
                    x-muster-ref: none
                acls:
                  description: The NetworkACLs that apply to its NICs, including those of their networks.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The namespace and the name of one, as NAMESPACE/NAME.
                    type: string
                    x-muster-ref: none
                assignedAddresses:
                  description: >-
                    Internal. The IP addresses that its member has assigned to its NICs, also by DHCP or SLAAC. No other instance
                    may reserve them. Unlike addresses, the guest cannot influence them.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One address.
                    type: object
                    required: [address, since]
                    properties:
                      address:
                        description: A network and an address, such as lan/10.0.0.5.
                        type: string
                        x-muster-ref: none
                      since:
                        description: When it was first reported.
                        type: string
                        format: date-time
                profileLimits:
                  description: >-
                    Internal. The profiles that did not exist when a user who may not get all Secrets and ConfigMaps named them.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: What a profile that is created later may reference.
                    type: object
                    required: [name]
                    properties:
                      name:
                        description: The name of the Profile.
                        type: string
                        x-muster-ref: { kind: Profile }
                      uid:
                        description: The UID of the Profile that had this name then, to which no limit applies.
                        type: string
                        x-muster-ref: none
                      readable:
                        description: What the user who named the profile could get, at most 100 entries.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: Secret/NAME or ConfigMap/NAME. The name * stands for all.
                          type: string
                          x-muster-ref: none
                requestedBy:
                  description: >-
                    The user who created it with spec.renamedFrom. The audit log has the deletion of the former instance under that user.
                  type: string
                  x-muster-ref: none
                renamedTo:
                  description: >-
                    Internal. The instance that is taking over this one's disk. This one no longer runs, and is deleted next.
                  type: object
                  required: [name, uid]
                  properties:
                    name:
                      description: Its name.
                      type: string
                      x-muster-ref: { kind: Instance }
                    uid:
                      description: Its uid.
                      type: string
                      x-muster-ref: none
                rebuilt:
                  description: Internal. Identifies the last rebuild.
                  type: string
                  x-muster-ref: none
                state:
                  description: >-
                    The instance's state. Pending: waiting for its image, pool, network or a member. Preparing: its disk is being
                    created. Stopped, Starting, Running, Stopping and Frozen have their usual meanings. Error: its member is
                    retrying; the conditions show what is wrong. Unknown: its member is offline; pid, startedAt and addresses are
                    the last reported values.
                  type: string
                  enum: [Pending, Preparing, Stopped, Starting, Running, Stopping, Frozen, Error, Unknown]
                runLease:
                  description: >-
                    Internal. Present while the instance is healable. Its member may run it only while it keeps renewing this
                    lease.
                  type: object
                  required: [epoch]
                  properties:
                    epoch:
                      description: The epoch that the lease is for. It is invalid in any other epoch.
                      type: integer
                      format: int64
                    heldBy:
                      description: >-
                        What stops the instance when the lease expires, as reported by the member. Guard: a process separate from
                        musterd. Watchdog: the same, and a host reset if that process fails. Absent: nothing does.
                      type: string
                      enum: [Guard, Watchdog]
                    unclaimed:
                      description: >-
                        The lease came with a handover, and the member has not claimed it yet. Until then, the member does not run
                        the instance.
                      type: boolean
                    revocation:
                      description: While this is set, the lease cannot be renewed. Each revocation has a unique value.
                      type: string
                      x-muster-ref: none
                setBackID:
                  description: >-
                    Internal. Changes whenever a standby copy or a cluster's backup takes the place of the disk, so that a VM
                    gets a new generation ID.
                  type: string
                  x-muster-ref: none
                setBackEpoch:
                  description: >-
                    Internal. The last epoch that began from a standby copy. A member's disk from an earlier epoch may have newer
                    writes, and is kept until an operator discards it.
                  type: integer
                  format: int64
                healed:
                  description: The last time that the instance was assigned to another member because its member had failed.
                  type: object
                  required: [from, epoch, at]
                  properties:
                    from:
                      description: The name of the failed member at that time.
                      type: string
                      x-muster-ref: { kind: Member }
                    epoch:
                      description: The epoch that began with the healing.
                      type: integer
                      format: int64
                    at:
                      description: When the instance was assigned to the other member.
                      type: string
                      format: date-time
                    disk:
                      description: >-
                        The disk that the instance continued with. Image, the default: a new disk. Shared: its own, in a shared
                        pool. Standby: its standby copy. Source: the disk that it had left on the source of a move. In the last
                        two cases, the failed member keeps the disk that the instance ran on, as a stray.
                      type: string
                      enum: [Image, Shared, Standby, Source]
                    promoted:
                      description: Internal. The member has turned the standby copy into the disk, and never does so again.
                      type: boolean
                    copiedAt:
                      description: The point in time of the standby copy.
                      type: string
                      format: date-time
                standby:
                  description: The standby copy. The StandbyFresh condition reports whether it is recent enough.
                  type: object
                  required: [member, pool]
                  properties:
                    member:
                      description: The member that keeps it.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    pool:
                      description: The StoragePool of the root disk on that member.
                      type: string
                      x-muster-ref: { kind: StoragePool }
                    progress:
                      description: How much of the next copy has arrived, and the time left. Absent unless that takes over five seconds.
                      type: string
                      x-muster-ref: none
                    former:
                      description: Internal. The location of the last complete copy, until the new member has its first.
                      type: object
                      required: [member, pool]
                      properties:
                        member:
                          description: The member that kept it before.
                          type: string
                          x-muster-ref: { kind: Member, rename: follow }
                        pool:
                          description: The StoragePool of the root disk on that member.
                          type: string
                          x-muster-ref: { kind: StoragePool }
                    check:
                      description: Internal. When the controllers asked the copy's member to look for it, until that member has answered.
                      type: string
                      format: date-time
                    message:
                      description: Why that member could not fetch the next copy.
                      type: string
                      x-muster-ref: none
                    copy:
                      description: The last complete copy.
                      type: object
                      required: [serial, at]
                      properties:
                        serial:
                          description: The sequence number of the copy.
                          type: integer
                          format: int64
                        at:
                          description: The copy contains all writes up to this time.
                          type: string
                          format: date-time
                        seenAt:
                          description: When its member last found all its disks. A copy that was not seen for 15 minutes does not count.
                          type: string
                          format: date-time
                        shutdown:
                          description: The request of the cluster's shutdown for which this copy was made, until the instance runs again.
                          type: string
                          x-muster-ref: none
                        capture:
                          description: How its disks were captured.
                          type: object
                          properties:
                            consistency:
                              description: >-
                                Instant: its disks are as they were at one instant. Hooks: the same, after the command in spec.backup.before.
                                Torn: the instance ran again before the copy ended. Unknown, or absent: this was not recorded.
                              type: string
                              enum: [Hooks, Instant, Torn, Unknown]
                            missingVolumes:
                              description: The writable volumes that were attached, but were not captured at that instant.
                              type: array
                              maxItems: 1000
                              items:
                                description: The name of a StorageVolume.
                                type: string
                                x-muster-ref: { kind: StorageVolume }
                                maxLength: 253
                        lineage:
                          description: >-
                            Internal. Identifies the last restore and rebuild of the root disk before the copy. Absent if there
                            was none.
                          type: string
                          x-muster-ref: none
                        volumes:
                          description: The StorageVolumes in the copy, in addition to the root disk.
                          type: array
                          x-kubernetes-list-type: atomic
                          items:
                            description: One entry.
                            type: object
                            required: [name, uid, pool]
                            properties:
                              name:
                                description: Its name, in the same namespace.
                                type: string
                                x-muster-ref: { kind: StorageVolume }
                              uid:
                                description: Its metadata.uid.
                                type: string
                                x-muster-ref: none
                              pool:
                                description: Its spec.pool.
                                type: string
                                x-muster-ref: { kind: StoragePool }
                              lineage:
                                description: >-
                                  Internal. Identifies the volume's last restore before the copy. Absent if there was none.
                                type: string
                                x-muster-ref: none
                    next:
                      description: Internal. The copy in progress.
                      type: object
                      required: [serial, at]
                      properties:
                        serial:
                          description: The sequence number of the copy.
                          type: integer
                          format: int64
                        at:
                          description: The copy contains all writes up to this time.
                          type: string
                          format: date-time
                        shutdown:
                          description: The request of the cluster's shutdown for which this copy was made, until the instance runs again.
                          type: string
                          x-muster-ref: none
                        lineage:
                          description: >-
                            Internal. Identifies the last restore and rebuild of the root disk before the copy. Absent if there
                            was none.
                          type: string
                          x-muster-ref: none
                        volumes:
                          description: The StorageVolumes in the copy, in addition to the root disk.
                          type: array
                          x-kubernetes-list-type: atomic
                          items:
                            description: One entry.
                            type: object
                            required: [name, uid, pool]
                            properties:
                              name:
                                description: Its name, in the same namespace.
                                type: string
                                x-muster-ref: { kind: StorageVolume }
                              uid:
                                description: Its metadata.uid.
                                type: string
                                x-muster-ref: none
                              pool:
                                description: Its spec.pool.
                                type: string
                                x-muster-ref: { kind: StoragePool }
                              lineage:
                                description: >-
                                  Internal. Identifies the volume's last restore before the copy. Absent if there was none.
                                type: string
                                x-muster-ref: none
                pid:
                  description: The process ID of the instance's init on the host. Absent while it is not running.
                  type: integer
                  format: int64
                runsWith:
                  description: >-
                    The limits of the running instance. If they are higher than those in its spec, quotas and placement count
                    these. Absent while it is not running.
                  type: object
                  properties:
                    cpus:
                      description: The CPU limit.
                      type: integer
                      format: int32
                    memoryBytes:
                      description: The memory limit.
                      type: integer
                      format: int64
                livenessFailure:
                  description: The last time that spec.liveness restarted the instance.
                  type: object
                  required: [startedAt, failedAt, message, restarts]
                  properties:
                    startedAt:
                      description: When the run that failed had started.
                      type: string
                      format: date-time
                    failedAt:
                      description: When the probe reached its failure threshold.
                      type: string
                      format: date-time
                    message:
                      description: How the probe failed.
                      type: string
                      x-muster-ref: none
                      maxLength: 1024
                    restarts:
                      description: The number of restarts that the probe has caused.
                      type: integer
                      format: int32
                      minimum: 1
                heldForShutdown:
                  description: True while a shutdown of the cluster keeps it stopped.
                  type: boolean
                hostBoot:
                  description: Internal. The boot of its host that was last seen, if it has boot.autostart or is ephemeral.
                  type: object
                  required: [id, epoch]
                  properties:
                    id:
                      description: Identifies the boot.
                      type: string
                      x-muster-ref: none
                    epoch:
                      description: The epoch in which it was seen. In another epoch, the instance has another host.
                      type: integer
                      format: int64
                autostart:
                  description: >-
                    Present while boot.autostart overrides spec.running: from a boot of its host until the instance is started or
                    stopped, or spec.running changes.
                  type: object
                  required: [running, bootID]
                  properties:
                    running:
                      description: Whether the instance should run.
                      type: boolean
                    bootID:
                      description: Identifies that boot. The annotation muster.dev/ignore-autostart with this value ends the override.
                      type: string
                      x-muster-ref: none
                exit:
                  description: The exit after which boot.restartPolicy left the instance stopped, or that ended an ephemeral one. Absent once it runs again.
                  type: object
                  required: [id]
                  properties:
                    id:
                      description: Identifies the exit. The annotation muster.dev/ignore-exit with this value starts the instance again.
                      type: string
                      x-muster-ref: none
                    code:
                      description: The exit code of a container, or 128 plus the signal that killed it. Absent if it is not known.
                      type: integer
                      format: int32
                    released:
                      description: The exit no longer keeps the instance stopped, because it was started or stopped since.
                      type: boolean
                ephemeral:
                  description: 'Of an ephemeral instance. Started: its next stop deletes it. Ended: it has stopped, and is deleted next.'
                  type: string
                  enum: [Started, Ended]
                startedAt:
                  description: When the instance last started. Absent while it is not running.
                  type: string
                  format: date-time
                addresses:
                  description: >-
                    The addresses of the instance's interfaces, except loopback and link-local ones, IPv4 first. At most 32;
                    addresses on its networks come before others.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One address.
                    type: object
                    required: [interface, family, address]
                    properties:
                      interface:
                        description: The interface name in the instance.
                        type: string
                        x-muster-ref: none
                      guestInterface:
                        description: The name that a VM's guest gives the interface, such as enp5s0, if that differs.
                        type: string
                        x-muster-ref: none
                      family:
                        description: inet for IPv4, inet6 for IPv6.
                        type: string
                        enum: [inet, inet6]
                      address:
                        description: The address, without a prefix length.
                        type: string
                        x-muster-ref: none
                      network:
                        description: The Network that the interface is attached to.
                        type: string
                        x-muster-ref: { kind: Network }
                evacuation:
                  description: >-
                    Present from the evacuation or eviction of the instance until it is back in service on its original member.
                  type: object
                  required: [from]
                  properties:
                    from:
                      description: >-
                        The member that the instance returns to, even if it was evacuated again since. LXD:
                        volatile.evacuate.origin.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    evictedFrom:
                      description: >-
                        The members that kubectl drain has evicted the instance from. It avoids each of them while that member is
                        cordoned.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                    epoch:
                      description: >-
                        The status.epoch that hold and attempts refer to. They no longer apply once the instance is on another
                        member.
                      type: integer
                      format: int64
                    hold:
                      description: >-
                        The member must shut the instance down (Stop), stop it with its memory state (Save) or kill it (Kill), and
                        keep it stopped regardless of the spec.
                      type: string
                      enum: [Stop, Save, Kill]
                    message:
                      description: Why it is held.
                      type: string
                      x-muster-ref: none
                    attempts:
                      description: The number of moves that were started. After three failures, the instance stays where it is.
                      type: integer
                      format: int32
                spareDisk:
                  description: >-
                    Internal. A second copy of the root disk, which a move is creating or has left in a shared pool. While this is
                    set, only one member writes or deletes the copy.
                  type: object
                  required: [member, pool]
                  properties:
                    member:
                      description: That member.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    pool:
                      description: The StoragePool.
                      type: string
                      x-muster-ref: { kind: StoragePool }
                sharedPool:
                  description: The StoragePool of the root disk, if it is a shared pool.
                  type: string
                  x-muster-ref: { kind: StoragePool }
                rawDisk:
                  description: >-
                    True if the VM's root disk is a raw volume of its pool, and not a file. In a shared pool, only such a VM
                    can move live.
                  type: boolean
                deletion:
                  description: Set by the API server when it is deleted while the cluster has a trash.
                  type: object
                  properties:
                    by:
                      description: The user who deleted it.
                      type: string
                      x-muster-ref: none
                    purge:
                      description: True if its disk skips the trash.
                      type: boolean
                recovery:
                  description: >-
                    Internal. Set by "muster backup restore": if the root disk is missing, it is recreated from this backup. An
                    existing disk is never changed. The member removes this field once it has a disk.
                  type: object
                  required: [backup, digest]
                  properties:
                    backup:
                      description: The name of the backup, for display.
                      type: string
                      x-muster-ref: none
                    digest:
                      description: >-
                        The digest of the disk in the backup, which is transferred to the member like the content of an Image.
                      type: string
                      x-muster-ref: none
                      pattern: ^sha256:[0-9a-f]{64}$
                awaitsDefinition:
                  description: Internal. It is Preparing, but its member is not working on its disk.
                  type: boolean
                imageDigest:
                  description: >-
                    The digest of the image that the instance was actually created from; "none" for a VM that started empty.
                  type: string
                  x-muster-ref: none
                swap:
                  description: >-
                    Internal. A restore is exchanging the disk with that of a TrashItem.
                  type: object
                  required: [id, disk, pool, phase]
                  properties:
                    id:
                      description: >-
                        The spec.group of the item that the former disk becomes.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                    disk:
                      description: >-
                        The name of the item's disk in its pool.
                      type: string
                      x-muster-ref: none
                      maxLength: 400
                      pattern: ^[a-z0-9][a-z0-9._-]*$
                    pool:
                      description: >-
                        That pool.
                      type: string
                      x-muster-ref: { kind: StoragePool }
                      maxLength: 253
                    member:
                      description: >-
                        The Member that has it. Absent in a shared pool.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                      maxLength: 253
                    sizeBytes:
                      description: >-
                        Its size limit.
                      type: integer
                      format: int64
                    from:
                      description: >-
                        The Member that has the former disk, if that is another one.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                      maxLength: 253
                    by:
                      description: >-
                        The user who requested it.
                      type: string
                      x-muster-ref: none
                      maxLength: 1024
                    formerImageDigest:
                      description: >-
                        The status.imageDigest of the former disk.
                      type: string
                      x-muster-ref: none
                      maxLength: 128
                    formerSince:
                      description: >-
                        The status.diskSince of the former disk.
                      type: string
                      format: date-time
                    phase:
                      description: >-
                        What the member has done.
                      type: string
                      enum: [Requested, Done, Failed]
                diskSince:
                  description: >-
                    Since when the disk has been in use. Absent if that is the creation of this object.
                  type: string
                  format: date-time
                diskID:
                  description: >-
                    Identifies the current content of the root disk. It changes with each restore or rebuild. An Operation that
                    erases the disk must name it.
                  type: string
                  x-muster-ref: none
                claim:
                  description: >-
                    The disruption that is under way. An instance has one at a time: others wait for it, or are refused with its
                    holder. Only deletion and healing do not wait.
                  type: object
                  required: [action, holder]
                  properties:
                    action:
                      description: >-
                        What is being done. Overwrite is the restore of a backup in place. ReplaceDisk is a change of pool, an
                        automatic rebuild or the recovery of a lost disk.
                      type: string
                      enum:
                        [
                          Delete,
                          Overwrite,
                          Heal,
                          Move,
                          Evacuate,
                          Rename,
                          Transfer,
                          Restart,
                          Restore,
                          Rebuild,
                          ReplaceDisk,
                        ]
                    holder:
                      description: Who holds the claim, for display.
                      type: string
                      x-muster-ref: none
                      maxLength: 600
                    uid:
                      description: Internal. The uid of the BackupRestore that holds the claim.
                      type: string
                      x-muster-ref: none
                    keepsStopped:
                      description: Whether the instance is kept stopped, regardless of spec.running.
                      type: boolean
                    since:
                      description: When the claim was taken.
                      type: string
                      format: date-time
                    deadline:
                      description: >-
                        When the disruption is given up. Absent for one that must not be abandoned, such as a Transfer that may
                        have started the instance elsewhere, and for disk work, which fails by its member's own timeouts.
                      type: string
                      format: date-time
                operation:
                  description: Internal. The Operation that the member has to carry out now. The member sets phase.
                  type: object
                  required: [name, uid, action]
                  properties:
                    name:
                      description: Its name.
                      type: string
                      x-muster-ref: { kind: Operation }
                    uid:
                      description: Its uid.
                      type: string
                      x-muster-ref: none
                    action:
                      description: Its action.
                      type: string
                      enum: [Restart, Restore, Rebuild]
                    diskID:
                      description: The disk to replace.
                      type: string
                      x-muster-ref: none
                    snapshot:
                      description: The snapshot to restore.
                      type: string
                      x-muster-ref: { kind: Snapshot }
                    image:
                      description: The image to rebuild from.
                      type: string
                      x-muster-ref: { kind: Image }
                    formerImage:
                      description: The value that spec.image gets back if the rebuild does not happen.
                      type: string
                      x-muster-ref: { kind: Image }
                    run:
                      description: The run to end, as PID@STARTED.
                      type: string
                      x-muster-ref: none
                    force:
                      description: Whether to kill that run.
                      type: boolean
                    phase:
                      description: The progress of a disk replacement. The member reports Started before it changes anything.
                      type: string
                      enum: [Waiting, Blocked, Started, Done]
                pastRequests:
                  description: >-
                    Internal. No longer written.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One hash.
                    type: string
                    x-muster-ref: none
                restored:
                  description: >-
                    The last restore, by an Operation or a Transfer.
                  type: object
                  required: [snapshot]
                  properties:
                    snapshot:
                      description: The name of the Snapshot.
                      type: string
                      x-muster-ref: { kind: Snapshot }
                    request:
                      description: The value of spec.restore.request at that time.
                      type: string
                      x-muster-ref: none
                byteProgress:
                  description: The progress while its disk is unpacked, copied or restored.
                  type: object
                  required: [done]
                  properties:
                    done:
                      description: The bytes so far.
                      type: integer
                      format: int64
                    total:
                      description: All bytes. Absent while that is not known, or if only differences are copied.
                      type: integer
                      format: int64
                conditions:
                  description: >-
                    The controller sets Resolved (everything that the instance refers to exists) and Placed (it has a member). The
                    member sets Prepared (its disk exists), Running, and Ready (it matches its spec: stopped, or running with an
                    address on every network). It also sets Serving: the instance runs, is reachable on its
                    networks and passes its readiness checks, even if its spec is not carried out yet. While the instance has no
                    member, Ready explains why. While its member is offline, Running, Serving and Ready are Unknown.
                    From feature level 6, Degraded is present while a running instance has had an OOM kill in the last hour, waits
                    for memory, has a nearly full disk or volume, or has lost lxcfs. OverSize is present if the files of a restored
                    or resized root disk leave no space within its size.
                    StandbyFresh, Healable and Survivable report the protection that it asks for. SnapshotsTaken is present, and
                    false, while its last scheduled snapshot is missing.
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
