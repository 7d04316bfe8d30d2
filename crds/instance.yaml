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
          description: What it is doing.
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
          description: Whether it is as its spec wants it.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Image
          type: string
          description: The image that it was made from.
          jsonPath: .spec.image
          priority: 1
        - name: Profiles
          type: string
          description: The profiles that it builds on.
          jsonPath: .spec.profiles[*]
          priority: 1
        - name: Placement-Group
          type: string
          description: The placement group that it belongs to.
          jsonPath: .spec.placement.placementGroup
          priority: 1
        - name: Message
          type: string
          description: What keeps it from being ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A system container or virtual machine: a whole Linux with its own init, made from an image and placed on one
            member. It stays there until it is moved; while musterd restarts it keeps running.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: >-
                self.spec.?image.orValue('') == oldSelf.spec.?image.orValue('') || !oldSelf.?status.imageDigest.hasValue() ||
                self.spec.?rebuildOnImageUpdate.orValue(false) ||
                (has(self.spec.rebuild) && self.spec.rebuild != oldSelf.?status.rebuilt.orValue(''))
              fieldPath: .spec.image
              message: the image cannot be changed once the instance is made from it; make a new instance, or change spec.rebuild with it
            - rule: >-
                has(self.spec.renamedFrom) ? self.spec.renamedFrom == oldSelf.spec.?renamedFrom.orValue('') :
                !has(oldSelf.spec.renamedFrom) || !oldSelf.?status.member.hasValue() || oldSelf.?status.imageDigest.hasValue()
              fieldPath: .spec.renamedFrom
              message: it is given when the instance is made, and can be taken away before or after the rename, not during it
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Instance.
              type: string
            metadata:
              description: The name is also its host name, hence at most 63 letters, digits and dashes.
              type: object
              properties:
                name:
                  description: Small letters, digits and dashes, beginning with a letter; at most 63.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: The instance that you want.
              type: object
              x-kubernetes-validations:
                - rule: >-
                    has(self.image) || !has(self.rebuild) && (self.?type.orValue('container') == 'virtual-machine' ||
                    has(self.from) || has(self.renamedFrom) || oldSelf.hasValue() && !has(oldSelf.value().image))
                  optionalOldSelf: true
                  fieldPath: .image
                  reason: FieldValueRequired
                  message: only a virtual machine, or what begins with another disk, can be without an image, and is not rebuilt then
                - rule: "!has(self.application) || self.?type.orValue('container') == 'container'"
                  fieldPath: .application
                  message: only a container can run an application in place of an init
                - rule: "!self.?statefulStop.orValue(false) || self.?type.orValue('container') == 'virtual-machine'"
                  fieldPath: .statefulStop
                  message: only a virtual machine can be stopped with its memory
                - rule: self.?type.orValue('container') == oldSelf.?type.orValue('container')
                  fieldPath: .type
                  message: the type of an instance cannot be changed; make a new instance
                - rule: has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from)
                  fieldPath: .from
                  message: what an instance began with cannot be changed; make a new instance
                - rule: '!has(self.from) || !has(self.renamedFrom)'
                  fieldPath: .renamedFrom
                  message: an instance begins with a snapshot or with the disk of another instance, not with both
              properties:
                type:
                  description: >-
                    container: shares the member's kernel. virtual-machine: has its own. Default container. Cannot be
                    changed.
                  type: string
                  enum: [container, virtual-machine]
                  x-muster-served: [container, virtual-machine]
                image:
                  description: >-
                    The name of an Image in the same namespace. Used once, when the instance is made; afterwards it
                    can be changed only with rebuild or rebuildOnImageUpdate. A virtual machine without one begins with an empty disk.
                  type: string
                  minLength: 1
                  maxLength: 253
                profiles:
                  description: >-
                    The Profiles of the same namespace that it builds on, in order; a later one wins over an earlier one
                    and the instance's own settings over all. Default: the profile "default"; an empty list for none.
                  type: array
                  maxItems: 50
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Profile.
                    type: string
                    minLength: 1
                    maxLength: 253
                running:
                  description: >-
                    Whether it should run. Default true. Set to false it is shut down; back to true, started again. LXD:
                    lxc start and stop.
                  type: boolean
                hold:
                  description: >-
                    Set by a Transfer or by "muster adopt": it does not run, whatever running says, because its disk has not arrived from another cluster
                    or is leaving for one. Take it away only when you know that it does not run there.
                  type: string
                  minLength: 1
                  maxLength: 64
                live:
                  description: >-
                    Set by a Transfer that moves it live, and only of meaning with hold. The original then runs on until it is ended,
                    and the copy stays frozen.
                  type: object
                  required: [step]
                  properties:
                    step:
                      description: >-
                        Send: the other cluster may fetch it. End: that has it, so it is ended here if it has not run since. Receive: it
                        is fetched from there.
                      type: string
                      enum: [Send, End, Receive]
                    cluster:
                      description: The ClusterLink to the other cluster.
                      type: string
                      maxLength: 253
                    name:
                      description: For Receive, the name of the original.
                      type: string
                      maxLength: 63
                      pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                    uid:
                      description: For Receive, the uid of the original.
                      type: string
                      maxLength: 64
                statefulStop:
                  description: >-
                    Whether a virtual machine that is stopped keeps its memory on its disk, and goes on from there at its next
                    start. Default false. LXD: lxc stop --stateful.
                  type: boolean
                frozen:
                  description: >-
                    Whether it pauses while it runs: its processes keep their memory and get no further. Default false.
                    LXD: lxc pause.
                  type: boolean
                from:
                  description: >-
                    What its root disk begins with, instead of the image: a Snapshot of the same namespace. The instance goes to
                    the member that has it, unless placement says otherwise. With a Transfer it begins empty, and gets its disk from
                    another cluster; with an Adoption from "muster adopt". Used once, and cannot be changed. LXD: lxc copy NAME/SNAPSHOT NEW.
                  type: object
                  required: [kind, name]
                  properties:
                    kind:
                      description: The kind of that object.
                      type: string
                      enum: [Snapshot, Transfer, Adoption]
                    name:
                      description: Its name.
                      type: string
                      minLength: 1
                      maxLength: 253
                renamedFrom:
                  description: >-
                    The name of an Instance of the same namespace whose root disk and snapshots this one takes over. That one is
                    stopped and then deleted, which takes the right to delete it. Used once. LXD: lxc rename.
                  type: string
                  minLength: 1
                  maxLength: 63
                moveToPool:
                  description: >-
                    Moves the root disk with its snapshots into this pool on the same member, if the root device names it too. A running
                    instance is stopped for the copy. Neither pool may be shared. LXD: lxc move --storage.
                  type: string
                  minLength: 1
                  maxLength: 253
                rebuild:
                  description: >-
                    Any text, such as the time. Whenever it changes, the instance is stopped, its root disk is made anew from the
                    image, and it is started again if it should run. What was on the root disk is lost; snapshots and volumes
                    stay. Taking it away does nothing. LXD: lxc rebuild.
                  type: string
                  minLength: 1
                  maxLength: 64
                rebuildOnImageUpdate:
                  description: >-
                    Whether it is shut down and rebuilt whenever its Image has other content than its root disk was made from:
                    after an update, or when image names another. What was on the root disk is lost; snapshots and volumes
                    stay. It waits while security.protectedFromDeletion is set. Default false.
                  type: boolean
                application:
                  description: >-
                    What a container runs in place of an init. An image of a registry says all of this itself; what is said here
                    wins, from the next start on. Its environment is in config.
                  type: object
                  properties:
                    command:
                      description: >-
                        The program and its first arguments, without a shell. Replaces the image's entry point, and its
                        arguments too. Incus: oci.entrypoint.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: One word.
                        type: string
                        maxLength: 65536
                    args:
                      description: What follows the entry point. Replaces what the image calls its command.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: One word.
                        type: string
                        maxLength: 65536
                    workingDir:
                      description: 'The folder that it starts in, which is made if it is missing. Incus: oci.cwd.'
                      type: string
                      maxLength: 4096
                      pattern: ^/
                    user:
                      description: "A number up to 65535, or a name in the image's /etc/passwd. Incus: oci.uid."
                      type: string
                      pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$
                    group:
                      description: "A number, or a name in the image's /etc/group. Default those of the user. Incus: oci.gid."
                      type: string
                      pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$
                    stopSignal:
                      description: What asks it to end, such as SIGQUIT. Default that of the image, else SIGTERM.
                      type: string
                      pattern: ^[A-Za-z0-9+-]{1,16}$
                restore:
                  description: >-
                    Goes back to a Snapshot of this instance, once whenever this changes: it is stopped, its root disk
                    becomes what the snapshot holds, and it is started again if it should run. What was written since is
                    lost. Leave it there or take it away, neither does anything. LXD: lxc restore.
                  type: object
                  required: [snapshot]
                  properties:
                    snapshot:
                      description: The name of the Snapshot, in the same namespace.
                      type: string
                      minLength: 1
                      maxLength: 253
                    request:
                      description: >-
                        Any text, such as the time: another one restores the same snapshot once more.
                      type: string
                      maxLength: 64
                snapshots:
                  description: Snapshots that are taken of it by themselves.
                  type: object
                  properties:
                    schedule:
                      description: >-
                        When, in UTC: five fields as cron has them (minute, hour, day of the month, month, day of the
                        week), or @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly; several separated by ", ". LXD:
                        snapshots.schedule.
                      type: string
                      maxLength: 256
                    expiry:
                      description: >-
                        How long each is kept, such as "7d" or "1w 12H"; the units are S, M, H, d, w, m, y. Default for ever.
                        LXD: snapshots.expiry.
                      type: string
                      maxLength: 64
                      pattern: ^([0-9]{1,9}[SMHdwmy]( +|$))*$
                    whenStopped:
                      description: >-
                        Whether they are taken also while it does not run. Default false. LXD: snapshots.schedule.stopped.
                      type: boolean
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                architecture:
                  description: >-
                    The architecture that its member must have, such as x86_64 or aarch64. Default: the image's. LXD:
                    architecture.
                  type: string
                  enum: [x86_64, i686, aarch64, armv8l, armv7l, armv6l, ppc64le, s390x, riscv64, loongarch64]
                placement:
                  description: >-
                    Where it goes when it is placed. Without any of these, to the member with the fewest instances. A
                    change of member or clusterGroup moves it; other changes do not.
                  type: object
                  properties:
                    member:
                      description: >-
                        The name of a Member: there and nowhere else, whatever its scheduling mode and the other
                        fields here say. It has to have the architecture, the devices and the room. An instance that is elsewhere
                        moves there with its snapshots as soon as that member is available. LXD: --target=MEMBER.
                      type: string
                      minLength: 1
                      maxLength: 253
                    clusterGroup:
                      description: >-
                        The name of a ClusterGroup: on one of its members. LXD: --target=@GROUP.
                      type: string
                      minLength: 1
                      maxLength: 253
                    placementGroup:
                      description: >-
                        The name of a PlacementGroup in the same namespace: as its rule says. LXD: placement.group.
                      type: string
                      minLength: 1
                      maxLength: 253
                    priority:
                      description: >-
                        When room becomes free, the waiting instances of a namespace get it from the highest
                        priority down; default 0. Nothing that has a member is displaced.
                      type: integer
                      format: int32
                      minimum: -1000000
                      maximum: 1000000
                    memberAffinity:
                      description: >-
                        The labels that its member has to have, or should have. Kubernetes: nodeAffinity.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: Some members.
                        type: object
                        required: [labelSelector]
                        properties:
                          labelSelector:
                            description: Selects by labels, as in Kubernetes. An empty one selects all.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that have to be there with these values.
                                type: object
                                maxProperties: 16
                                additionalProperties:
                                  description: The value of the label.
                                  type: string
                                  maxLength: 253
                              matchExpressions:
                                description: Requirements that all have to hold.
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
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      description: What has to be so.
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
                                        maxLength: 253
                          weight:
                            description: With a weight, 1 to 100, it is a preference; without, a requirement.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 100
                    affinity:
                      description: >-
                        Instances of the same namespace that it is placed with. Kubernetes: podAffinity.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: Some instances, and what counts as being with them.
                        type: object
                        required: [labelSelector, topologyKey]
                        properties:
                          labelSelector:
                            description: Selects by labels, as in Kubernetes. An empty one selects all.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that have to be there with these values.
                                type: object
                                maxProperties: 16
                                additionalProperties:
                                  description: The value of the label.
                                  type: string
                                  maxLength: 253
                              matchExpressions:
                                description: Requirements that all have to hold.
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
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      description: What has to be so.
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
                                        maxLength: 253
                          topologyKey:
                            description: >-
                              A label of members; those with the same value are one place. Every member has
                              kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
                            type: string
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
                        Instances of the same namespace that it is kept apart from; a requirement also binds those
                        that come later. Kubernetes: podAntiAffinity.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: Some instances, and what counts as being with them.
                        type: object
                        required: [labelSelector, topologyKey]
                        properties:
                          labelSelector:
                            description: Selects by labels, as in Kubernetes. An empty one selects all.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that have to be there with these values.
                                type: object
                                maxProperties: 16
                                additionalProperties:
                                  description: The value of the label.
                                  type: string
                                  maxLength: 253
                              matchExpressions:
                                description: Requirements that all have to hold.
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
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      description: What has to be so.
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
                                        maxLength: 253
                          topologyKey:
                            description: >-
                              A label of members; those with the same value are one place. Every member has
                              kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
                            type: string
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
                        description: Some instances, and what they are spread over.
                        type: object
                        required: [labelSelector, topologyKey, maxSkew]
                        properties:
                          labelSelector:
                            description: Selects by labels, as in Kubernetes. An empty one selects all.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that have to be there with these values.
                                type: object
                                maxProperties: 16
                                additionalProperties:
                                  description: The value of the label.
                                  type: string
                                  maxLength: 253
                              matchExpressions:
                                description: Requirements that all have to hold.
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
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      description: What has to be so.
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
                                        maxLength: 253
                          topologyKey:
                            description: >-
                              A label of members; those with the same value are one place. Every member has
                              kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
                            type: string
                            minLength: 1
                            maxLength: 317
                          maxSkew:
                            description: How many more of them its place may have than the emptiest place that it could go to.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000000
                          whenUnsatisfiable:
                            description: >-
                              DoNotSchedule, the default: it waits. ScheduleAnyway: the emptiest place is only preferred.
                            type: string
                            enum: [DoNotSchedule, ScheduleAnyway]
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
                healing:
                  description: >-
                    What happens to it when its member fails, in a cluster with a healingThresholdSeconds. auto, the default:
                    it starts on another member if its root disk is in a shared pool or has a standby copy. recreate: with
                    neither, it is made anew from its image, and what was on its root disk is lost. never: it stays. What can
                    be healed, its member kills after 30 seconds without the cluster. The condition Healable says whether
                    anything stands in the way.
                  type: string
                  enum: [auto, never, recreate]
                standby:
                  description: >-
                    Keeps a copy of its root disk, and of the volumes that it alone uses, on another member, from which it is
                    healed. Not with a root disk in a shared pool.
                  type: object
                  required: [everySeconds]
                  x-kubernetes-validations:
                    - rule: '!has(self.maxAgeSeconds) || self.maxAgeSeconds > self.everySeconds'
                      fieldPath: .maxAgeSeconds
                      message: has to be more than everySeconds, or each copy would be too old before the next one
                  properties:
                    everySeconds:
                      description: How often the copy is brought up to date.
                      type: integer
                      format: int32
                      minimum: 10
                    maxAgeSeconds:
                      description: >-
                        The most that a healing may lose. It is not healed from a copy that was older when its member went
                        offline. Default twice everySeconds, and five minutes.
                      type: integer
                      format: int32
                      minimum: 10
                    member:
                      description: The Member that keeps the copy, unless the instance itself is there. By default placement chooses.
                      type: string
                      minLength: 1
                      maxLength: 253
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
                        Where several instances start, move or stop together, those with a higher number start first and
                        stop last; default 0. Those of one number go together. LXD: boot.autostart.priority.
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
              description: What the controllers and the member report.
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
                type:
                  description: What it is, container or virtual-machine; also where the spec leaves it out.
                  type: string
                  enum: [container, virtual-machine]
                member:
                  description: The member that it is placed on. Set by the controller; stays until it is moved.
                  type: string
                placement:
                  description: >-
                    Why it went where it went, or why no member takes it: what "muster explain placement" shows.
                    Absent where no choice was made.
                  type: object
                  properties:
                    member:
                      description: The member that was chosen.
                      type: string
                    passedOver:
                      description: The other members, in the order in which they dropped out.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: Members that were passed over for one reason.
                        type: object
                        required: [reason, suitable, members, count]
                        properties:
                          reason:
                            description: What spoke against each of them.
                            type: string
                          suitable:
                            description: Whether they could have taken it, and another was preferred.
                            type: boolean
                          members:
                            description: The first 32 of them.
                            type: array
                            x-kubernetes-list-type: atomic
                            items:
                              description: The name of a Member.
                              type: string
                          count:
                            description: How many they are.
                            type: integer
                            format: int32
                epoch:
                  description: >-
                    Rises each time the instance is given to a member. A member that knows only an older epoch must not
                    start it, so that it never runs twice.
                  type: integer
                  format: int64
                move:
                  description: >-
                    The move that is under way. A controller asks for one by writing to and reason, and cancels it by taking it
                    away before the phase Starting.
                  type: object
                  required: [to, reason]
                  properties:
                    to:
                      description: The member that it goes to.
                      type: string
                    from:
                      description: The member that it leaves.
                      type: string
                    reason:
                      description: Who wants it. Requested means spec.placement.
                      type: string
                      enum: [Requested, Evacuation, Restore, Rebalance]
                    live:
                      description: >-
                        Whether it is a virtual machine that keeps running. Then nothing stops in the phase Stopping, and disk and
                        memory go over in Finishing. Set by the controller.
                      type: boolean
                    volumes:
                      description: The StorageVolumes that go along, because no other instance uses them. Set by the controller.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One of them, as it was when the move began.
                        type: object
                        required: [name, uid, epoch]
                        properties:
                          name:
                            description: Its name, in the same namespace.
                            type: string
                          uid:
                            description: Its metadata.uid.
                            type: string
                          epoch:
                            description: Its status.epoch.
                            type: integer
                            format: int64
                    sharedVolumes:
                      description: Its StorageVolumes in shared pools, which follow without being copied. Set by the controller.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of one, in the same namespace.
                        type: string
                    pool:
                      description: The StoragePool that its root disk is copied to, where that leads into a shared pool or out of one. Set by the controller.
                      type: string
                    cold:
                      description: Whether it is stopped first, and not copied while it runs.
                      type: boolean
                    phase:
                      description: >-
                        Pending: waits for a member that is offline. Copying: the target fetches the disk while the instance runs.
                        Stopping: the source shuts it down. Finishing: the target fetches the rest. Copied: all is on the target's
                        disk. Starting: it belongs to the target, and the source keeps its copy until it runs there. Failed: a host
                        has given up.
                      type: string
                      enum: [Pending, Copying, Stopping, Finishing, Copied, Starting, Failed]
                    attempt:
                      description: Changes each time the move begins or goes on after a wait.
                      type: string
                    startedAt:
                      description: When it began.
                      type: string
                      format: date-time
                    handedOverAt:
                      description: When the target got it. It has 30 seconds to start it before another move may begin.
                      type: string
                      format: date-time
                    message:
                      description: How far the phase is, or what holds it up.
                      type: string
                clusterGroup:
                  description: >-
                    What spec.placement.clusterGroup said when it was last met. The instance stays when its member leaves
                    that group.
                  type: string
                live:
                  description: What its member has done in the last live move between clusters.
                  type: object
                  required: [run, state]
                  properties:
                    run:
                      description: The spec.hold of that move.
                      type: string
                    state:
                      description: >-
                        Of the original: Offered, then Ended in the pause in which it was sent. Of the copy: Receiving, then Received and
                        frozen. Failed is the last word of either.
                      type: string
                      enum: [Offered, Ended, Receiving, Received, Failed]
                    message:
                      description: How far it is, or what has gone wrong.
                      type: string
                    bandwidth:
                      description: The migration.bandwidth with which it is offered.
                      type: string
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
                      description: The member that it was to go to.
                      type: string
                    from:
                      description: The member that it was on.
                      type: string
                    reason:
                      description: Who wanted it.
                      type: string
                      enum: [Requested, Evacuation, Restore, Rebalance]
                    result:
                      description: What came of it.
                      type: string
                      enum: [Moved, Cancelled, Failed]
                    message:
                      description: Why it was cancelled or failed.
                      type: string
                    generation:
                      description: The metadata.generation at its end.
                      type: integer
                      format: int64
                    endedAt:
                      description: When it ended.
                      type: string
                      format: date-time
                arrivedEpoch:
                  description: >-
                    The epoch at which a move last succeeded. Members delete the copies that moves of earlier epochs have left
                    with them.
                  type: integer
                  format: int64
                renamedFrom:
                  description: The name of the instance whose disk it was given.
                  type: string
                heldAddresses:
                  description: The MAC and IP addresses that its NICs reserve and that no other instance may take, each as NETWORK/ADDRESS.
                  type: array
                  items:
                    description: A network and an address, such as lan/10.0.0.5.
                    type: string
                renamedTo:
                  description: The instance that is taking over its disk. This one does not run any more, and is deleted next.
                  type: object
                  required: [name, uid]
                  properties:
                    name:
                      description: Its name.
                      type: string
                    uid:
                      description: Its uid.
                      type: string
                rebuilt:
                  description: What spec.rebuild said when the root disk was last made.
                  type: string
                state:
                  description: >-
                    What it is doing. Pending: waits for its image, pool, network or a member. Preparing: its disk is
                    being made. Stopped, Starting, Running, Stopping, Frozen as they say. Error: its member tries again;
                    the conditions say what is wrong. Unknown: its member is offline; pid, startedAt and addresses are
                    the last that it said.
                  type: string
                  enum: [Pending, Preparing, Stopped, Starting, Running, Stopping, Frozen, Error, Unknown]
                runLease:
                  description: Present while it is healable. Its member may run it only as long as it keeps renewing this.
                  type: object
                  required: [epoch]
                  properties:
                    epoch:
                      description: The epoch that it is for. With any other it means nothing.
                      type: integer
                      format: int64
                    heldBy:
                      description: >-
                        The member's word on what stops the instance when the lease ends. Guard: a process beside musterd.
                        Watchdog: that, and a reset of the host should it fail. Absent: nothing does.
                      type: string
                      enum: [Guard, Watchdog]
                    unclaimed:
                      description: >-
                        It came with a hand-over, and the member has not said yet that it holds it. Until then it does not run
                        the instance.
                      type: boolean
                    revocation:
                      description: While this is set, the lease cannot be renewed. Each revocation has a text of its own.
                      type: string
                setBackEpoch:
                  description: >-
                    The last epoch that began from a standby copy. A disk that a member has from before it may hold newer
                    writes, and stays until a person discards it.
                  type: integer
                  format: int64
                healed:
                  description: The last time that it was given to another member because its member had failed.
                  type: object
                  required: [from, epoch, at]
                  properties:
                    from:
                      description: The name that the failed member had then.
                      type: string
                    epoch:
                      description: The epoch that began with it.
                      type: integer
                      format: int64
                    at:
                      description: When it was given to the other member.
                      type: string
                      format: date-time
                    disk:
                      description: >-
                        What it went on with. Image, the default: a new disk. Shared: its own, in a shared pool. Standby: its
                        standby copy. Source: the one that it had left on the source of a move. After the last two, the failed
                        member keeps a disk that the instance has run on, as a stray.
                      type: string
                      enum: [Image, Shared, Standby, Source]
                    copiedAt:
                      description: The time that the standby copy was of.
                      type: string
                      format: date-time
                standby:
                  description: Its standby copy. The condition StandbyFresh says whether that is young enough.
                  type: object
                  required: [member, pool]
                  properties:
                    member:
                      description: The member that keeps it.
                      type: string
                    pool:
                      description: The StoragePool that has the root disk there.
                      type: string
                    former:
                      description: Where the last whole copy is, until that member has its first.
                      type: object
                      required: [member, pool]
                      properties:
                        member:
                          description: The member that kept it before.
                          type: string
                        pool:
                          description: The StoragePool that has the root disk there.
                          type: string
                    message:
                      description: Why that member could not fetch the next one.
                      type: string
                    copy:
                      description: The last one that is whole.
                      type: object
                      required: [serial, at]
                      properties:
                        serial:
                          description: Counts the copies.
                          type: integer
                          format: int64
                        at:
                          description: It holds all that was written until then.
                          type: string
                          format: date-time
                        lineage:
                          description: Stands for the last restore and rebuild of the root disk before it. Absent when there was none.
                          type: string
                        volumes:
                          description: The StorageVolumes that it has beside the root disk.
                          type: array
                          x-kubernetes-list-type: atomic
                          items:
                            description: One of them.
                            type: object
                            required: [name, uid, pool]
                            properties:
                              name:
                                description: Its name, in the same namespace.
                                type: string
                              uid:
                                description: Its metadata.uid.
                                type: string
                              pool:
                                description: Its spec.pool.
                                type: string
                              lineage:
                                description: Stands for its last restore before the copy. Absent when there was none.
                                type: string
                    next:
                      description: The one that is being made.
                      type: object
                      required: [serial, at]
                      properties:
                        serial:
                          description: Counts the copies.
                          type: integer
                          format: int64
                        at:
                          description: It holds all that was written until then.
                          type: string
                          format: date-time
                        lineage:
                          description: Stands for the last restore and rebuild of the root disk before it. Absent when there was none.
                          type: string
                        volumes:
                          description: The StorageVolumes that it has beside the root disk.
                          type: array
                          x-kubernetes-list-type: atomic
                          items:
                            description: One of them.
                            type: object
                            required: [name, uid, pool]
                            properties:
                              name:
                                description: Its name, in the same namespace.
                                type: string
                              uid:
                                description: Its metadata.uid.
                                type: string
                              pool:
                                description: Its spec.pool.
                                type: string
                              lineage:
                                description: Stands for its last restore before the copy. Absent when there was none.
                                type: string
                pid:
                  description: The process id of its init, seen from its member. Absent while it does not run.
                  type: integer
                  format: int64
                runsWith:
                  description: >-
                    The limits that it runs with. Where they are above those of its spec, quotas and placement count these.
                    Absent while it does not run.
                  type: object
                  properties:
                    cpus:
                      description: How many CPUs it may use.
                      type: integer
                      format: int32
                    memoryBytes:
                      description: How much memory it may use.
                      type: integer
                      format: int64
                startedAt:
                  description: When it was last started. Absent while it does not run.
                  type: string
                  format: date-time
                addresses:
                  description: >-
                    The addresses of its interfaces, loopback and link-local ones left out, IPv4 first. At most 32, those
                    on its networks before others.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One address.
                    type: object
                    required: [interface, family, address]
                    properties:
                      interface:
                        description: The interface's name inside.
                        type: string
                      family:
                        description: inet for IPv4, inet6 for IPv6.
                        type: string
                        enum: [inet, inet6]
                      address:
                        description: The address, without the size of its subnet.
                        type: string
                      network:
                        description: The Network that the interface is attached to.
                        type: string
                evacuation:
                  description: >-
                    Present from the moment it is evacuated or evicted until it is back in service on its own member.
                  type: object
                  required: [from]
                  properties:
                    from:
                      description: >-
                        The member that it returns to, also if it was evacuated again since. LXD:
                        volatile.evacuate.origin.
                      type: string
                    evictedFrom:
                      description: >-
                        The members that kubectl drain has evicted it from. It keeps off each as long as that is
                        cordoned.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a Member.
                        type: string
                    epoch:
                      description: >-
                        The status.epoch that hold and attempts are about. Once it is on another member, they mean
                        nothing.
                      type: integer
                      format: int64
                    hold:
                      description: >-
                        Its member has to shut it down (Stop), stop it with its memory (Save)
                        or kill it (Kill), and keep it stopped whatever the spec
                        says.
                      type: string
                      enum: [Stop, Save, Kill]
                    message:
                      description: Why it is held.
                      type: string
                    attempts:
                      description: How many moves were begun. After three that failed it stays where it is.
                      type: integer
                      format: int32
                spareDisk:
                  description: >-
                    A second copy of its root disk, which a move is making or has left in a shared pool. While this is set, one
                    member alone writes or deletes it.
                  type: object
                  required: [member, pool]
                  properties:
                    member:
                      description: That member.
                      type: string
                    pool:
                      description: The StoragePool.
                      type: string
                sharedPool:
                  description: The StoragePool that holds its root disk, if that is one which all members share.
                  type: string
                recovery:
                  description: >-
                    Set by "muster backup restore": if its root disk is gone, it is made from this one. One that is there is never touched. Its member
                    takes this away once it has one.
                  type: object
                  required: [backup, digest]
                  properties:
                    backup:
                      description: The name of the backup, for people.
                      type: string
                    digest:
                      description: That of the disk in it, which is brought to the member as the content of an Image.
                      type: string
                      pattern: ^sha256:[0-9a-f]{64}$
                imageDigest:
                  description: The digest of the image that it was really made from; "none" for a machine that began empty.
                  type: string
                restored:
                  description: >-
                    What spec.restore said when that was last carried out, or when the root disk was made. While the two
                    differ, it is being restored.
                  type: object
                  required: [snapshot]
                  properties:
                    snapshot:
                      description: The name of the Snapshot.
                      type: string
                    request:
                      description: The text of that time.
                      type: string
                conditions:
                  description: >-
                    Resolved: all that it names exists. Placed: it has a member. Both are the controller's. Prepared:
                    its disk is made. Running: it runs. Ready: it is as the spec wants it, running with an address on
                    every network or stopped. These are its member's; while it has none, the controller says in Ready
                    what keeps it from getting one, and while its member is offline, that Running and Ready are
                    Unknown. Each condition says in its message what is missing and what would
                    help.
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
