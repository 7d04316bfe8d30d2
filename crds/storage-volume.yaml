apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storagevolumes.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: StorageVolume
    listKind: StorageVolumeList
    plural: storagevolumes
    singular: storagevolume
    shortNames: [vol]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .status.member
        - jsonPath: .status.scope
        - jsonPath: .status.move.to
      additionalPrinterColumns:
        - name: Pool
          type: string
          description: The storage pool that keeps it.
          jsonPath: .spec.pool
        - name: Size
          type: string
          description: How much it may hold.
          jsonPath: .spec.size
        - name: Member
          type: string
          description: The member that has it.
          jsonPath: .status.member
        - name: Ready
          type: string
          description: Whether it can be used.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: In-Use
          type: string
          description: Whether an instance names it.
          jsonPath: .status.conditions[?(@.type=="InUse")].status
        - name: Description
          type: string
          description: The note for people.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: What keeps it from being ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A disk of its own, which outlives the instances that use it: they name it in disk.volume of a device. It is on one
            member, and so are they. Files belong inside each of them to the same users.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always StorageVolume.
              type: string
            metadata:
              description: The name is what the devices of instances and profiles refer to.
              type: object
              properties:
                name:
                  description: Small letters, digits and dashes, beginning with a letter; at most 63.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: The volume that you want.
              type: object
              required: [pool]
              x-kubernetes-validations:
                - rule: self.?contentType.orValue('filesystem') == oldSelf.?contentType.orValue('filesystem')
                  fieldPath: .contentType
                  message: the content type of a volume cannot be changed; make another volume
                - rule: self.?contentType.orValue('') != 'block' || has(self.size)
                  fieldPath: .size
                  message: a block volume needs a size
                - rule: self.?contentType.orValue('') != 'iso' || has(self.from) && !has(self.size)
                  fieldPath: .contentType
                  message: an iso volume begins with something and has no size; "muster volume import" makes one
              properties:
                pool:
                  description: The StoragePool that keeps it. Cannot be changed.
                  type: string
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the pool of a volume cannot be changed; make another volume, from a snapshot of this one
                member:
                  description: >-
                    The Member on which it is made. Default: that of the snapshot that it begins with, or of the first instance that uses
                    it. A change moves it there with its snapshots, once no instance uses it. It also moves with an instance that is its only user.
                    LXD: --target.
                  type: string
                  minLength: 1
                  maxLength: 253
                volumeName:
                  description: >-
                    What it is called in its pool on its member, and in "muster storage volume". Volumes on different members or
                    in different pools may have the same. Default: the name of the object, which is what devices refer to.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                contentType:
                  description: >-
                    filesystem: files, for any instance. block: a disk, and iso: a CD, both for virtual machines. Default
                    filesystem. Cannot be changed. LXD: --type.
                  type: string
                  enum: [filesystem, block, iso]
                shared:
                  description: >-
                    Whether several machines may have a block volume while one of them can write to it, which ruins an ordinary
                    file system. It counts when a machine gets the volume. Default false. LXD: security.shared.
                  type: boolean
                size:
                  description: >-
                    How much it may hold, such as 20GiB, on btrfs or with project quotas. It can be changed while it is used. Default as much as
                    the pool has. A block volume needs one, in any pool, and only grows. LXD: size.
                  type: string
                  maxLength: 32
                  pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                from:
                  description: >-
                    What it begins with: a Snapshot of another volume in the same namespace, in any pool of any member, or the
                    files of an Image; with a Transfer it begins empty, and gets its files from another cluster; with an Adoption from "muster adopt".
                    Used once, and cannot be changed. Default nothing. LXD: lxc storage volume copy.
                  type: object
                  required: [kind, name]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: a volume begins only once
                  properties:
                    kind:
                      description: The kind of that object.
                      type: string
                      enum: [Snapshot, Image, Transfer, Adoption]
                    name:
                      description: Its name.
                      type: string
                      minLength: 1
                      maxLength: 253
                hold:
                  description: >-
                    Set by a Transfer or by "muster adopt": no instance runs with it, because its files have not arrived from another cluster or are
                    leaving for one.
                  type: string
                  minLength: 1
                  maxLength: 64
                restore:
                  description: >-
                    Goes back to a Snapshot of this volume, once whenever this changes and no running instance uses it. What was
                    written since is lost. Leave it there or take it away, neither does anything. LXD: lxc storage volume
                    restore.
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
                  description: Snapshots that are taken of it on a schedule, whether it is in use or not.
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
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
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
                member:
                  description: The member that has it. Set by the controller.
                  type: string
                scope:
                  description: >-
                    Cluster: it is on CephFS, and instances on all members can use it at once. Its member only looks after it.
                    Absent for other volumes.
                  type: string
                  enum: [Cluster]
                epoch:
                  description: How often it has moved. Members tell by it which of two copies is the older one.
                  type: integer
                  format: int64
                move:
                  description: Present while it is copied to another member, alone or with the only instance that uses it.
                  type: object
                  required: [to]
                  properties:
                    instance:
                      description: The name of that Instance, if any. No other one can begin to use the volume meanwhile.
                      type: string
                    to:
                      description: The member that it goes to.
                      type: string
                    phase:
                      description: >-
                        Without an instance. Stopping: its member ends all work on it. Copying and Copied: the target fetches it.
                      type: string
                      enum: [Stopping, Copying, Copied, Failed]
                    attempt:
                      description: Without an instance. Tells this move from an earlier one.
                      type: string
                    message:
                      description: Why it has failed.
                      type: string
                requestedMember:
                  description: The value of spec.member that was last carried out. Only another value moves the volume.
                  type: string
                formerMembers:
                  description: In a shared pool, until its member has attached it, those that may still hold it.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The name of a Member.
                    type: string
                healed:
                  description: The last time that it went on from the standby copy of its user.
                  type: object
                  required: [instance, serial, epoch]
                  properties:
                    instance:
                      description: The name of that Instance. The failed member keeps its files as long as the stray of that one.
                      type: string
                    serial:
                      description: Which copy it was.
                      type: integer
                      format: int64
                    epoch:
                      description: The epoch that began with it.
                      type: integer
                      format: int64
                diskBytes:
                  description: The size that a block volume has been given.
                  type: integer
                  format: int64
                restored:
                  description: What spec.restore said when that was last carried out.
                  type: object
                  required: [snapshot]
                  properties:
                    snapshot:
                      description: The name of the Snapshot.
                      type: string
                    request:
                      description: The text that was given with it.
                      type: string
                recovery:
                  description: >-
                    Set by "muster backup restore": if its content is gone, it is made from this one. One that is there is never touched. Its member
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
                path:
                  description: Where its files are on that member. Absent until it is made.
                  type: string
                conditions:
                  description: >-
                    Placed: it has a member. InUse: an instance names it. Ready: it is there and can be used. Each condition says in
                    its message what is missing and what would help.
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
