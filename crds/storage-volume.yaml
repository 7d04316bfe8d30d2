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
          description: Its storage pool.
          jsonPath: .spec.pool
        - name: Size
          type: string
          description: Its size limit.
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
          description: Whether an instance refers to it.
          jsonPath: .status.conditions[?(@.type=="InUse")].status
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: Why it is not ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: data, loss: its data }
          description: >-
            A custom volume, which outlives the instances that use it. Instances attach it with disk.volume in a device, and run
            on the volume's member. Its files have the same owners in each of those instances.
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
              description: Devices of instances and profiles refer to the volume by this name.
              type: object
              properties:
                name:
                  description: Lower-case letters, digits and dashes, beginning with a letter; at most 63.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: The desired volume.
              type: object
              required: [pool]
              x-kubernetes-validations:
                - rule: self.?contentType.orValue('filesystem') == oldSelf.?contentType.orValue('filesystem')
                  fieldPath: .contentType
                  message: the content type of a volume cannot be changed; create another volume
                - rule: self.?contentType.orValue('') != 'block' || has(self.size)
                  fieldPath: .size
                  message: a block volume needs a size
                - rule: self.?contentType.orValue('') != 'iso' || has(self.from) && !has(self.size)
                  fieldPath: .contentType
                  message: an iso volume needs spec.from and has no size; "muster volume import" creates one
              properties:
                pool:
                  description: The volume's StoragePool. Cannot be changed.
                  type: string
                  x-muster-ref: { kind: StoragePool, right: restriction, deletion: block }
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the pool of a volume cannot be changed; create another volume from a snapshot of this one
                member:
                  description: >-
                    The Member on which the volume is created. Default: the member of its source snapshot, or of the first
                    instance that uses it. Changing it moves the volume with its snapshots, once no instance uses it. The volume
                    also moves with an instance that is its only user. LXD: --target.
                  type: string
                  x-muster-ref: { kind: Member, right: restriction, rename: follow, deletion: warn }
                  minLength: 1
                  maxLength: 253
                volumeName:
                  description: >-
                    The volume's name in its pool on its member, and in "muster storage volume". Volumes on different members or
                    in different pools may have the same one. Default: the name of the object, which is what devices refer to.
                  type: string
                  x-muster-ref: none
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                contentType:
                  description: >-
                    filesystem: files, for any instance. block: a disk, and iso: a CD-ROM, both for virtual machines. Default
                    filesystem. Cannot be changed. LXD: --type.
                  type: string
                  enum: [filesystem, block, iso]
                shared:
                  description: >-
                    Allows several instances to write to the volume, which corrupts a database, and the ordinary file system of a
                    block volume. Set it before the second one attaches the volume. Default false, until LXD's API attaches a
                    file system twice. LXD: security.shared.
                  type: boolean
                size:
                  description: >-
                    The size limit, such as 20GiB, on btrfs or with project quotas. It can be changed while the volume is in use.
                    Default: unlimited. A block volume requires a size in any pool, and can only grow. LXD: size.
                  type: string
                  x-muster-ref: none
                  maxLength: 32
                  pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                from:
                  description: >-
                    The volume's initial content: a Snapshot of another volume in the same namespace, in any pool on any member,
                    or the files of an Image. With a Transfer or an Adoption, it starts empty and is filled from another cluster
                    or by "muster adopt". Used once, and cannot be changed. Default: empty. LXD: lxc storage volume copy.
                  type: object
                  required: [kind, name]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the origin of a volume cannot be changed
                  properties:
                    kind:
                      description: The kind of that object.
                      type: string
                      enum: [Snapshot, Image, Transfer, Adoption]
                    name:
                      description: Its name.
                      type: string
                      x-muster-ref: { kind: [Snapshot, Image], right: content, form: withKind }
                      minLength: 1
                      maxLength: 253
                hold:
                  description: >-
                    Internal. Set by a Transfer or by "muster adopt": no instance may run with the volume while its files are
                    transferred to or from another cluster.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 64
                restore:
                  description: >-
                    Internal. The Snapshot through which a Transfer delivers the content. Any other value has no effect, and is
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
                  description: Scheduled snapshots, which are taken whether or not the volume is in use.
                  type: object
                  properties:
                    schedule:
                      description: >-
                        The schedule in UTC: five cron fields (minute, hour, day of the month, month, day of the week), or
                        @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly; separate several with ", ". LXD:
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
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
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
                member:
                  description: The member that has it. Set by the controller.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow, deletion: warn }
                scope:
                  description: >-
                    Cluster: the volume is on CephFS, so instances on all members can use it at the same time, and its member only
                    manages it. Absent for other volumes.
                  type: string
                  enum: [Cluster]
                epoch:
                  description: Internal. The number of moves so far. Members use it to tell which of two copies is older.
                  type: integer
                  format: int64
                move:
                  description: Present while the volume is copied to another member, alone or with the only instance that uses it.
                  type: object
                  required: [to]
                  properties:
                    instance:
                      description: >-
                        The name of that Instance, if any. No other instance can start to use the volume during the move.
                      type: string
                      x-muster-ref: { kind: Instance }
                    to:
                      description: The target member.
                      type: string
                      x-muster-ref: { kind: Member, rename: follow }
                    phase:
                      description: >-
                        For a move without an instance. Stopping: the source ends all work on the volume. Copying and Copied: the
                        target fetches it.
                      type: string
                      enum: [Stopping, Copying, Copied, Failed]
                    attempt:
                      description: Internal. For a move without an instance. Distinguishes this move from an earlier one.
                      type: string
                      x-muster-ref: none
                    message:
                      description: Why it failed.
                      type: string
                      x-muster-ref: none
                requestedMember:
                  description: >-
                    Internal. The last spec.member that was applied. Only a different value moves the volume. Before the volume is
                    placed, the member that a BackupRestore has chosen for it.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow }
                formerMembers:
                  description: >-
                    Internal. In a shared pool: the members that may still have the volume attached, until its current member has
                    attached it.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The name of a Member.
                    type: string
                    x-muster-ref: { kind: Member, rename: follow }
                healed:
                  description: The last time that the volume was restored from its instance's standby copy.
                  type: object
                  required: [instance, serial, epoch]
                  properties:
                    instance:
                      description: >-
                        The name of that Instance. The failed member keeps the volume's files for as long as that instance's
                        stray.
                      type: string
                      x-muster-ref: { kind: Instance }
                    serial:
                      description: The sequence number of the copy.
                      type: integer
                      format: int64
                    epoch:
                      description: The epoch that began with the healing.
                      type: integer
                      format: int64
                    promoted:
                      description: Internal. The member has turned the copy into the volume, and never does so again.
                      type: boolean
                diskBytes:
                  description: The actual size of a block volume.
                  type: integer
                  format: int64
                rawDisk:
                  description: >-
                    True if this block volume is a raw volume of its pool, and not a file. In a shared pool, only such a volume
                    can stay attached during a live move.
                  type: boolean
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
                setBackEpoch:
                  description: >-
                    Internal. A disk of an earlier epoch was left behind by a swap, and has data that no other member has.
                  type: integer
                  format: int64
                diskID:
                  description: >-
                    Identifies the current content of the volume. It changes with each restore. An Operation that
                    erases the disk must name it.
                  type: string
                  x-muster-ref: none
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
                      enum: [Restore]
                    diskID:
                      description: The disk to replace.
                      type: string
                      x-muster-ref: none
                    snapshot:
                      description: The snapshot to restore.
                      type: string
                      x-muster-ref: { kind: Snapshot }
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
                  description: The last restore, by an Operation or a Transfer.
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
                    Internal. Set by "muster backup restore": if the volume's content is missing, it is recreated from this
                    backup. Existing content is never changed. The member removes this field once it has the content.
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
                path:
                  description: The path of its files on that member. Absent until the volume is created.
                  type: string
                  x-muster-ref: none
                byteProgress:
                  description: The progress while its content is unpacked, copied or restored.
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
                    Placed: it has a member. InUse: an instance refers to it. Ready: it exists and can be used. OverSize is
                    present if its files leave no space within its size after a restore or a resize.
                    SnapshotsTaken is present, and false, while its last scheduled snapshot is missing.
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
