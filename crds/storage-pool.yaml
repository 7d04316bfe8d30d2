apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storagepools.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: StoragePool
    listKind: StoragePoolList
    plural: storagepools
    singular: storagepool
    shortNames: [pool]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .spec.driver
      additionalPrinterColumns:
        - name: Driver
          type: string
          description: What keeps the volumes.
          jsonPath: .spec.driver
        - name: Ready
          type: string
          description: Whether every member has its part.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Healthy
          type: string
          description: Whether no member warns of it.
          jsonPath: .status.conditions[?(@.type=="Healthy")].status
        - name: In-Use
          type: string
          description: Whether something refers to it.
          jsonPath: .status.conditions[?(@.type=="InUse")].status
        - name: Members
          type: string
          description: The members that have reported their part.
          jsonPath: .status.members[*].name
          priority: 1
        - name: Description
          type: string
          description: The note for people.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: What keeps the pool from being ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A place for the disks of instances, on every member under the same name: one driver and its settings, and
            each member's own part where members differ. A member that is down gets its part when it is back.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always StoragePool.
              type: string
            metadata:
              description: The name is what the disks of instances and profiles refer to.
              type: object
            spec:
              description: The pool that you want.
              type: object
              required: [driver]
              x-kubernetes-validations:
                - rule: self.driver in ['btrfs', 'lvm', 'zfs'] || !has(self.size)
                  fieldPath: .size
                  message: only a pool with the driver btrfs, lvm or zfs can be made in a file of a given size
                - rule: self.driver in ['lvm', 'ceph'] || !has(self.volumeSize) || (has(self.zfs) && has(self.zfs.blockMode) && self.zfs.blockMode)
                  fieldPath: .volumeSize
                  message: only with the drivers lvm and ceph, and with zfs.blockMode, does every volume have a size
                - rule: has(self.volumeSize) == has(oldSelf.volumeSize) && (!has(self.volumeSize) || self.volumeSize == oldSelf.volumeSize)
                  fieldPath: .volumeSize
                  message: cannot be changed; give the root disk of a profile a size
                - rule: self.driver in ['lvm', 'zfs', 'ceph'] || !has(self.takeOver)
                  fieldPath: .takeOver
                  message: only the drivers lvm, zfs and ceph can take over what is there
                - rule: self.driver in ['lvm', 'zfs'] || !has(self.members) || self.members.all(m, !has(m.source) || m.source.startsWith('/'))
                  fieldPath: .members
                  message: with this driver a source is an absolute path
                  messageExpression: >-
                    'with the driver %s a source is an absolute path, and "%s" is none'.format([self.driver,
                    self.members.filter(m, has(m.source) && !m.source.startsWith('/'))[0].source])
                - rule: self.driver == 'btrfs' || !has(self.btrfs)
                  fieldPath: .btrfs
                  message: only for a pool with the driver btrfs
                - rule: has(self.btrfs) == has(oldSelf.btrfs) && (!has(self.btrfs) || self.btrfs == oldSelf.btrfs)
                  fieldPath: .btrfs
                  message: cannot be changed; make a new pool and move the volumes
                - rule: self.driver == 'lvm' || !has(self.lvm)
                  fieldPath: .lvm
                  message: only for a pool with the driver lvm
                - rule: has(self.lvm) == has(oldSelf.lvm) && (!has(self.lvm) || self.lvm == oldSelf.lvm)
                  fieldPath: .lvm
                  message: cannot be changed; make a new pool and move the volumes
                - rule: self.driver == 'zfs' || !has(self.zfs)
                  fieldPath: .zfs
                  message: only for a pool with the driver zfs
                - rule: has(self.zfs) == has(oldSelf.zfs) && (!has(self.zfs) || self.zfs == oldSelf.zfs)
                  fieldPath: .zfs
                  message: cannot be changed; make a new pool and move the volumes
                - rule: "!(self.driver in ['ceph', 'cephfs']) || !has(self.members) || self.members.all(m, !has(m.source))"
                  fieldPath: .members
                  message: a shared pool is in one place for all members; name it in ceph.osdPool or cephfs.path
                - rule: self.driver == 'ceph' || !has(self.ceph)
                  fieldPath: .ceph
                  message: only for a pool with the driver ceph
                - rule: has(self.ceph) == has(oldSelf.ceph) && (!has(self.ceph) || self.ceph == oldSelf.ceph)
                  fieldPath: .ceph
                  message: cannot be changed; make a new pool and move the volumes
                - rule: self.driver == 'cephfs' || !has(self.cephfs)
                  fieldPath: .cephfs
                  message: only for a pool with the driver cephfs
                - rule: has(self.cephfs) == has(oldSelf.cephfs) && (!has(self.cephfs) || self.cephfs == oldSelf.cephfs)
                  fieldPath: .cephfs
                  message: cannot be changed; make a new pool and move the volumes
              properties:
                driver:
                  description: >-
                    What keeps the volumes. Local, each member its own: dir, btrfs, lvm, zfs. Remote, every member the
                    same: ceph, cephfs. LXD's other drivers are known by name, and refused. Cannot be changed.
                  type: string
                  enum:
                    [
                      dir,
                      btrfs,
                      lvm,
                      zfs,
                      ceph,
                      cephfs,
                      cephobject,
                      linstor,
                      powerflex,
                      powerstore,
                      pure,
                      alletra,
                      truenas,
                    ]
                  x-muster-served: [dir, btrfs, lvm, zfs, ceph, cephfs]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the driver of a pool cannot be changed; make a new pool and move the volumes
                size:
                  description: >-
                    For btrfs, lvm and zfs, on members that keep the pool in a file: how large that is made, such as 20GiB. Default: a
                    fifth of what is free there, at least 5 and at most 30 GiB. A larger size grows the file and the pool,
                    also in use; none shrinks. LXD: size.
                  type: string
                  maxLength: 32
                  pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                volumeSize:
                  description: >-
                    For lvm, ceph and zfs.blockMode, where each volume is a disk: the size of one that names none. Default: 10GiB. Cannot be
                    changed. LXD: volume.size.
                  type: string
                  maxLength: 32
                  pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                takeOver:
                  description: >-
                    Allows the use of a volume group, zpool or Ceph pool that is there already. What it holds is never
                    touched, and it stays when this object goes. LXD: lvm.vg.force_reuse.
                  type: boolean
                btrfs:
                  description: For the driver btrfs. Cannot be changed.
                  type: object
                  properties:
                    preallocate:
                      description: >-
                        A pool in a file takes its whole size from the disk below at once, and so works on when that
                        runs full, if it overwrites in place as ext4 and XFS do. Default: it takes room as it is written.
                      type: boolean
                lvm:
                  description: >-
                    For the driver lvm. Cannot be changed.
                  type: object
                  properties:
                    provisioning:
                      description: >-
                        Thin, the default: volumes take what they hold, and copies are there at once. Thick: each volume
                        and each snapshot takes its whole size. LXD: lvm.use_thinpool.
                      type: string
                      enum: [Thin, Thick]
                    thinPool:
                      description: >-
                        The name of the thin pool in the volume group. Default: muster. LXD: lvm.thinpool_name.
                      type: string
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    metadataSize:
                      description: >-
                        Of a thin pool that is made. Default: LVM decides. LXD: lvm.thinpool_metadata_size.
                      type: string
                      maxLength: 32
                      pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                zfs:
                  description: >-
                    For the driver zfs. Cannot be changed.
                  type: object
                  properties:
                    poolName:
                      description: >-
                        The name of a zpool that is made. Default: muster- and the name of this object. LXD: zfs.pool_name.
                      type: string
                      maxLength: 64
                      pattern: ^[A-Za-z][A-Za-z0-9_.-]*$
                    blockMode:
                      description: >-
                        Each volume is a zvol with ext4 and has a size, for programs that do not run well on ZFS itself.
                        LXD: volume.zfs.block_mode.
                      type: boolean
                    recordSize:
                      description: >-
                        The largest block of a file. Small ones suit databases and virtual machines. Default: that of
                        ZFS, 128KiB. With blockMode the block of a zvol, by default 16KiB. LXD: volume.zfs.blocksize.
                      type: string
                      enum: [4KiB, 8KiB, 16KiB, 32KiB, 64KiB, 128KiB, 256KiB, 512KiB, 1MiB]
                ceph:
                  description: For the driver ceph. Cannot be changed.
                  type: object
                  x-kubernetes-validations:
                    - rule: '!has(self.managed) || !self.managed || !(has(self.configFile) || has(self.user))'
                      message: members know themselves how to reach the CephCluster; leave out configFile and user
                  properties:
                    managed:
                      description: The pool is in the CephCluster that the members run, and waits until that is ready.
                      type: boolean
                    configFile:
                      description: >-
                        The file on each member that names the monitors. Default: /etc/ceph/ceph.conf. LXD:
                        ceph.cluster_name.
                      type: string
                      maxLength: 1024
                      pattern: ^(/[A-Za-z0-9_][A-Za-z0-9_.-]*)+$
                    user:
                      description: >-
                        Whose keyring each member has. Default: admin. LXD: ceph.user.name.
                      type: string
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    osdPool:
                      description: >-
                        It is made, or with takeOver used. Default: the name of this object. LXD: ceph.osd.pool_name.
                      type: string
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    placementGroups:
                      description: >-
                        Of an OSD pool that is made. Default: Ceph decides. LXD: ceph.osd.pg_num.
                      type: integer
                      minimum: 1
                      maximum: 65536
                    replicas:
                      description: >-
                        How many copies an OSD pool keeps that is made. Default: Ceph decides. LXD: ceph.osd.pool_size.
                      type: integer
                      minimum: 1
                      maximum: 10
                    dataPool:
                      description: >-
                        Another OSD pool, which is there already, for the data; it may be erasure-coded. LXD:
                        ceph.osd.data_pool_name.
                      type: string
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    client:
                      description: >-
                        What makes devices of the disks. Kernel: the module rbd. Userspace: qemu-storage-daemon, which
                        is slower. Default: the kernel on members that have the module.
                      type: string
                      enum: [Kernel, Userspace]
                cephfs:
                  description: For the driver cephfs. Cannot be changed.
                  type: object
                  x-kubernetes-validations:
                    - rule: '!has(self.managed) || !self.managed || !(has(self.configFile) || has(self.user))'
                      message: members know themselves how to reach the CephCluster; leave out configFile and user
                  properties:
                    managed:
                      description: The pool is in the CephCluster that the members run, and waits until that is ready.
                      type: boolean
                    configFile:
                      description: >-
                        The file on each member that names the monitors. Default: /etc/ceph/ceph.conf. LXD:
                        cephfs.cluster_name.
                      type: string
                      maxLength: 1024
                      pattern: ^(/[A-Za-z0-9_][A-Za-z0-9_.-]*)+$
                    user:
                      description: >-
                        Whose keyring each member has. Default: admin. LXD: cephfs.user.name.
                      type: string
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    fileSystem:
                      description: >-
                        One that is there. Default: Ceph's default one. LXD: the first part of cephfs.path.
                      type: string
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    path:
                      description: >-
                        An empty or absent folder in it, in a folder that is there. Default: / and the name of this
                        object. LXD: the rest of cephfs.path.
                      type: string
                      maxLength: 1024
                      pattern: ^(/[A-Za-z0-9_][A-Za-z0-9_.-]*)+$
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                config:
                  description: Free-form keys for your own use; each starts with "user.".
                  type: object
                  maxProperties: 200
                  x-muster-served: [user.]
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    maxLength: 65536
                waitsForEntries:
                  description: >-
                    A member without an entry in members waits for one, instead of taking the default place: a host that joins
                    is then given its disk first. Default false.
                  type: boolean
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
                      source:
                        description: >-
                          What the member's part lies on. dir: the absolute path of an empty or absent folder; default
                          a folder of the member's data directory. btrfs: such a folder on btrfs, a disk (/dev/...) that
                          holds nothing, which is formatted, or a file (....img) that is made; default such a file in the
                          member's data directory. lvm and zfs: such a disk or file, or with takeOver the name of a volume
                          group or dataset. It cannot be changed once the member has its part. LXD: source.
                        type: string
                        minLength: 1
                        maxLength: 4096
                        pattern: ^(/|[A-Za-z0-9][A-Za-z0-9_./-]*$)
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
                keeper:
                  description: >-
                    Of a pool that all members share: the one that makes it, tidies it and deletes it. Set by the controller.
                  type: string
                made:
                  description: Whether a shared pool has been made. From then on no member makes it anew.
                  type: boolean
                members:
                  description: The pool on each member. Each entry is written by that member.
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
                          Pending: being made. Created: usable. Errored: it could not be made; tried again.
                          Unavailable: it was made, and its disk is not there, fails or does not answer; nothing is made
                          anew, and it is used again once the disk is back. Deleting: being taken down.
                        type: string
                        enum: [Created, Pending, Errored, Unavailable, Deleting]
                      observedGeneration:
                        description: The metadata.generation that the member has carried out, or tried to.
                        type: integer
                        format: int64
                      message:
                        description: What went wrong or is being waited for, in one sentence.
                        type: string
                      source:
                        description: Where it really is.
                        type: string
                      totalBytes:
                        description: The size of what it lies on, in bytes.
                        type: integer
                        format: int64
                      usedBytes:
                        description: How much of that is taken, in bytes.
                        type: integer
                        format: int64
                      metadataPercent:
                        description: How much of the metadata of a thin pool is taken.
                        type: integer
                      scrub:
                        description: The last check of all its data, in the words of its tools.
                        type: string
                      warnings:
                        description: >-
                          What needs a person, the gravest first. The pool is used all the same, and its condition
                          Healthy is False.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: One warning.
                          type: object
                          required: [reason, message]
                          properties:
                            reason:
                              description: >-
                                Faulty: its tools tell of errors or of a missing disk. DiskFailing: SMART says so.
                                MetadataNearlyFull and NearlyFull: 85 % are taken.
                              type: string
                              enum: [Faulty, DiskFailing, MetadataNearlyFull, NearlyFull]
                            message:
                              description: What is wrong and what helps, in one sentence.
                              type: string
                conditions:
                  description: >-
                    Ready is True when every member that is online has Created its part; InUse while an instance or a
                    profile names the pool. Each condition has one owner and says in its message what is missing and
                    what would help.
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
