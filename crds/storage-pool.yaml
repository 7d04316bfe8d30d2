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
          description: The storage driver.
          jsonPath: .spec.driver
        - name: Ready
          type: string
          description: Whether it exists on every member.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Healthy
          type: string
          description: Whether no member reports a warning.
          jsonPath: .status.conditions[?(@.type=="Healthy")].status
        - name: In-Use
          type: string
          description: Whether something refers to it.
          jsonPath: .status.conditions[?(@.type=="InUse")].status
        - name: Members
          type: string
          description: The members that have reported their state.
          jsonPath: .status.members[*].name
          priority: 1
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: Why the pool is not ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: data, loss: its disks and its trash }
          description: >-
            Storage for instance disks and volumes, with the same name on every member: a driver, its settings, and
            member-specific settings. On a member that is down, the pool is created when the member is back.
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
              description: Disks of instances and profiles refer to the pool by this name.
              type: object
            spec:
              description: The desired pool.
              type: object
              required: [driver]
              x-kubernetes-validations:
                - rule: self.driver in ['btrfs', 'lvm', 'zfs'] || !has(self.size)
                  fieldPath: .size
                  message: only a pool with the driver btrfs, lvm or zfs can be created in a loop file of a given size
                - rule: self.driver in ['btrfs', 'lvm', 'zfs'] || !has(self.members) || self.members.all(m, !has(m.size))
                  fieldPath: .members
                  message: only a pool with the driver btrfs, lvm or zfs can be created in a loop file of a given size
                - rule: self.driver in ['lvm', 'ceph', 'nfs'] || !has(self.volumeSize) || (has(self.zfs) && has(self.zfs.blockMode) && self.zfs.blockMode)
                  fieldPath: .volumeSize
                  message: volumes have a default size only with the drivers lvm, ceph and nfs, and with zfs.blockMode
                - rule: has(self.volumeSize) == has(oldSelf.volumeSize) && (!has(self.volumeSize) || self.volumeSize == oldSelf.volumeSize)
                  fieldPath: .volumeSize
                  message: cannot be changed; set a size on the root disk of a profile
                - rule: self.driver in ['lvm', 'zfs', 'ceph'] || !has(self.takeOver)
                  fieldPath: .takeOver
                  message: only the drivers lvm, zfs and ceph can take over existing storage
                - rule: self.driver in ['lvm', 'zfs'] || !has(self.members) || self.members.all(m, !has(m.source) || m.source.startsWith('/'))
                  fieldPath: .members
                  message: with this driver, a source must be an absolute path
                  messageExpression: >-
                    'with the driver %s a source must be an absolute path, not "%s"'.format([self.driver,
                    self.members.filter(m, has(m.source) && !m.source.startsWith('/'))[0].source])
                - rule: self.driver == 'dir' || !has(self.dir)
                  fieldPath: .dir
                  message: only for a pool with the driver dir
                - rule: self.driver == 'btrfs' || !has(self.btrfs)
                  fieldPath: .btrfs
                  message: only for a pool with the driver btrfs
                - rule: self.driver == 'lvm' || !has(self.lvm)
                  fieldPath: .lvm
                  message: only for a pool with the driver lvm
                - rule: has(self.lvm) == has(oldSelf.lvm) && (!has(self.lvm) || self.lvm == oldSelf.lvm)
                  fieldPath: .lvm
                  message: cannot be changed; create a new pool and move the volumes
                - rule: self.driver == 'zfs' || !has(self.zfs)
                  fieldPath: .zfs
                  message: only for a pool with the driver zfs
                - rule: has(self.zfs) == has(oldSelf.zfs) && (!has(self.zfs) || self.zfs == oldSelf.zfs)
                  fieldPath: .zfs
                  message: cannot be changed; create a new pool and move the volumes
                - rule: "!(self.driver in ['ceph', 'cephfs']) || !has(self.members) || self.members.all(m, !has(m.source))"
                  fieldPath: .members
                  message: a shared pool has one location for all members; set it in ceph.osdPool or cephfs.path
                - rule: self.driver == 'ceph' || !has(self.ceph)
                  fieldPath: .ceph
                  message: only for a pool with the driver ceph
                - rule: has(self.ceph) == has(oldSelf.ceph) && (!has(self.ceph) || self.ceph == oldSelf.ceph)
                  fieldPath: .ceph
                  message: cannot be changed; create a new pool and move the volumes
                - rule: self.driver == 'cephfs' || !has(self.cephfs)
                  fieldPath: .cephfs
                  message: only for a pool with the driver cephfs
                - rule: has(self.cephfs) == has(oldSelf.cephfs) && (!has(self.cephfs) || self.cephfs == oldSelf.cephfs)
                  fieldPath: .cephfs
                  message: cannot be changed; create a new pool and move the volumes
                - rule: self.driver != 'nfs' || has(self.nfs)
                  fieldPath: .nfs
                  message: a pool with the driver nfs needs nfs.server and nfs.path
                - rule: self.driver == 'nfs' || !has(self.nfs)
                  fieldPath: .nfs
                  message: only for a pool with the driver nfs
                - rule: self.driver != 'nfs' || !has(self.members) || self.members.all(m, !has(m.source))
                  fieldPath: .members
                  message: a shared pool has one location for all members; set it in nfs.server and nfs.path
                - rule: has(self.nfs) == has(oldSelf.nfs) && (!has(self.nfs) || self.nfs == oldSelf.nfs)
                  fieldPath: .nfs
                  message: cannot be changed; create a new pool and move the volumes
              properties:
                driver:
                  description: >-
                    The storage driver. Local to each member: dir, btrfs, lvm, zfs. Shared by all members: ceph, cephfs, nfs. LXD's
                    other drivers are recognized and refused. Cannot be changed.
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
                      nfs,
                    ]
                  x-muster-served: [dir, btrfs, lvm, zfs, ceph, cephfs, nfs]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the driver of a pool cannot be changed; create a new pool and move the volumes
                size:
                  description: >-
                    For btrfs, lvm and zfs in a loop file: the size of the file, such as 20GiB. Default: a fifth of the free
                    space, at least 5 and at most 30 GiB. A larger size grows the file and the pool, even while in use; a pool
                    never shrinks. LXD: size.
                  type: string
                  x-muster-ref: none
                  maxLength: 32
                  pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                volumeSize:
                  description: >-
                    For lvm, ceph, nfs and zfs.blockMode, where each volume is a block device: the default volume size. Default: 10GiB.
                    Cannot be changed. LXD: volume.size.
                  type: string
                  x-muster-ref: none
                  maxLength: 32
                  pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                rsyncKiBPerSecond:
                  description: >-
                    Limits how fast rsync sends the files of each instance or volume from this pool to another member or pool.
                    VM disks and the native streams of drivers are not limited. Default 0, no limit. LXD: rsync.bwlimit.
                  type: integer
                  format: int32
                  minimum: 0
                takeOver:
                  description: >-
                    Allows the use of an existing volume group, zpool or Ceph pool. Its existing content is never changed, and it
                    is kept when this object is deleted. LXD: lvm.vg.force_reuse.
                  type: boolean
                dir:
                  description: For the driver dir.
                  type: object
                  properties:
                    optionalQuotas:
                      description: >-
                        Accepts the size of a disk without enforcing it if the file system has no project quotas, as LXD does.
                        Pools that are created through LXD's API have it. A namespace with a storage quota cannot use such a pool. Default false: such a disk is not created.
                      type: boolean
                    requiresSource:
                      description: >-
                        A source in members must already exist, and stays when the pool is deleted. With false, a missing
                        directory is created, even where a disk should be mounted. Default true.
                      type: boolean
                btrfs:
                  description: For the driver btrfs.
                  type: object
                  properties:
                    preallocate:
                      description: >-
                        Allocates the whole loop file up front, so that the pool keeps working when the underlying disk fills up,
                        provided that its file system overwrites in place, as ext4 and XFS do. A change applies at the next mount.
                        With false, the file is sparse, and a full disk makes the pool read-only. Default true.
                      type: boolean
                lvm:
                  description: >-
                    For the driver lvm. Cannot be changed.
                  type: object
                  properties:
                    provisioning:
                      description: >-
                        Thin, the default: volumes use only the space of their data, and copies are instant. Thick: each volume
                        and snapshot uses its whole size. LXD: lvm.use_thinpool.
                      type: string
                      enum: [Thin, Thick]
                    thinPool:
                      description: >-
                        The name of the thin pool in the volume group. Default: muster. LXD: lvm.thinpool_name.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    metadataSize:
                      description: >-
                        The metadata size of a new thin pool. Default: chosen by LVM. LXD: lvm.thinpool_metadata_size.
                      type: string
                      x-muster-ref: none
                      maxLength: 32
                      pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                zfs:
                  description: >-
                    For the driver zfs. Cannot be changed.
                  type: object
                  properties:
                    poolName:
                      description: >-
                        The name of a new zpool. Default: muster- followed by the name of this object. LXD: zfs.pool_name.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^[A-Za-z][A-Za-z0-9_.-]*$
                    blockMode:
                      description: >-
                        Each volume is a zvol with ext4 and has a size, for programs that do not run well on ZFS itself.
                        LXD: volume.zfs.block_mode.
                      type: boolean
                    recordSize:
                      description: >-
                        The ZFS record size. Small values suit databases and virtual machines. Default: that of ZFS, 128KiB. With
                        blockMode, the zvol block size, by default 16KiB. LXD: volume.zfs.blocksize.
                      type: string
                      enum: [4KiB, 8KiB, 16KiB, 32KiB, 64KiB, 128KiB, 256KiB, 512KiB, 1MiB]
                ceph:
                  description: For the driver ceph. Cannot be changed.
                  type: object
                  x-kubernetes-validations:
                    - rule: '!has(self.managed) || !self.managed || !(has(self.configFile) || has(self.user))'
                      message: members already know how to reach the CephCluster; omit configFile and user
                  properties:
                    managed:
                      description: Uses the CephCluster that the members run. The pool waits until it is ready.
                      type: boolean
                    configFile:
                      description: >-
                        The Ceph configuration file on each member. Default: /etc/ceph/ceph.conf. LXD: ceph.cluster_name.
                      type: string
                      x-muster-ref: none
                      maxLength: 1024
                      pattern: ^(/[A-Za-z0-9_][A-Za-z0-9_.-]*)+$
                    user:
                      description: >-
                        The Ceph user whose keyring each member has. Default: admin. LXD: ceph.user.name.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    osdPool:
                      description: >-
                        The OSD pool to create, or with takeOver to reuse. Default: the name of this object. LXD:
                        ceph.osd.pool_name.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    placementGroups:
                      description: >-
                        The number of placement groups of a new OSD pool. Default: chosen by Ceph. LXD: ceph.osd.pg_num.
                      type: integer
                      minimum: 1
                      maximum: 65536
                    replicas:
                      description: >-
                        The number of replicas of a new OSD pool. Default: chosen by Ceph. LXD: ceph.osd.pool_size.
                      type: integer
                      minimum: 1
                      maximum: 10
                    dataPool:
                      description: >-
                        An existing OSD pool for the data, which may be erasure-coded. LXD: ceph.osd.data_pool_name.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    client:
                      description: >-
                        How RBD images are mapped. Kernel: the module rbd. Userspace: qemu-storage-daemon, which is slower.
                        Default: the kernel on members that have the module.
                      type: string
                      enum: [Kernel, Userspace]
                cephfs:
                  description: For the driver cephfs. Cannot be changed.
                  type: object
                  x-kubernetes-validations:
                    - rule: '!has(self.managed) || !self.managed || !(has(self.configFile) || has(self.user))'
                      message: members already know how to reach the CephCluster; omit configFile and user
                  properties:
                    managed:
                      description: Uses the CephCluster that the members run. The pool waits until it is ready.
                      type: boolean
                    configFile:
                      description: >-
                        The Ceph configuration file on each member. Default: /etc/ceph/ceph.conf. LXD: cephfs.cluster_name.
                      type: string
                      x-muster-ref: none
                      maxLength: 1024
                      pattern: ^(/[A-Za-z0-9_][A-Za-z0-9_.-]*)+$
                    user:
                      description: >-
                        The Ceph user whose keyring each member has. Default: admin. LXD: cephfs.user.name.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    fileSystem:
                      description: >-
                        An existing CephFS. Default: Ceph's default file system. LXD: the first part of cephfs.path.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][A-Za-z0-9_.-]*$
                    path:
                      description: >-
                        An empty or new directory in the file system, whose parent exists. Default: / followed by the name of this
                        object. LXD: the rest of cephfs.path.
                      type: string
                      x-muster-ref: none
                      maxLength: 1024
                      pattern: ^(/[A-Za-z0-9_][A-Za-z0-9_.-]*)+$
                nfs:
                  description: For the driver nfs. Cannot be changed.
                  type: object
                  required: [server, path]
                  properties:
                    server:
                      description: The host name or IP address of a server with NFS 4.1 or later.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                      pattern: ^([A-Za-z0-9][A-Za-z0-9_.-]*|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$
                    path:
                      description: >-
                        The export, or an existing directory in it. The pool is a new subdirectory, and other content is never
                        changed.
                      type: string
                      x-muster-ref: none
                      maxLength: 1024
                      pattern: ^(/|(/[A-Za-z0-9_][A-Za-z0-9_.@+-]*)+)$
                    mountOptions:
                      description: >-
                        Mount options as in nfs(5), from this list: vers=4.1, vers=4.2, port=N, nconnect=N, rsize=N, wsize=N,
                        timeo=N, retrans=N and noresvport. The mount is always hard, with locks on the server.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: One option.
                        type: string
                        x-muster-ref: none
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches('^(vers=4[.][12]|(port|nconnect|rsize|wsize|timeo|retrans)=[1-9][0-9]{0,6}|noresvport)$')
                            message: >-
                              exclusive access needs a hard NFS 4.1 or 4.2 mount with locks on the server; the allowed options are
                              vers=4.1, vers=4.2, port=N, nconnect=N, rsize=N, wsize=N, timeo=N, retrans=N and noresvport
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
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
                waitsForEntries:
                  description: >-
                    A member without an entry in members waits for one instead of using the default source, so that a joining host
                    can be given its disk first. Default false.
                  type: boolean
                members:
                  description: Member-specific settings. A member without an entry uses the defaults.
                  type: array
                  maxItems: 1000
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: The state on one member.
                    type: object
                    required: [name]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, right: none, rename: follow }
                        minLength: 1
                        maxLength: 253
                      source:
                        description: >-
                          The pool's storage on this member. dir: the absolute path of an empty or new directory; by default in
                          the data directory. btrfs: such a directory on btrfs, an empty disk (/dev/...), which is formatted, or a
                          new loop file (....img); by default a loop file in the data directory. lvm and zfs: such a disk or file,
                          or with takeOver the name of a volume group or dataset. It cannot be changed once the pool exists on the
                          member. LXD: source.
                        type: string
                        x-muster-ref: none
                        minLength: 1
                        maxLength: 4096
                        pattern: ^(/|[A-Za-z0-9][A-Za-z0-9_./-]*$)
                      size:
                        description: 'Overrides spec.size on this member, which needs a loop file. It cannot be less than the file has. LXD: size, with --target.'
                        type: string
                        x-muster-ref: none
                        maxLength: 32
                        pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
            status:
              description: What the members and the controllers report.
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
                keeper:
                  description: >-
                    For a shared pool: the member that creates, cleans up and deletes it. Set by the controller.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow }
                made:
                  description: Internal. Whether a shared pool has been created. From then on, no member recreates it.
                  type: boolean
                members:
                  description: The pool on each member. Each entry is written by that member.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: The state on one member.
                    type: object
                    required: [name, state]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                      state:
                        description: >-
                          Pending: being created. Created: usable. Errored: creation failed, and will be retried. Unavailable: the
                          pool's disk is missing, failing or not responding; the pool is not recreated, and is used again once the
                          disk is back. Deleting: being removed.
                        type: string
                        enum: [Created, Pending, Errored, Unavailable, Deleting]
                      observedGeneration:
                        description: The metadata.generation that the member has applied, or tried to apply.
                        type: integer
                        format: int64
                      message:
                        description: What went wrong, or what the member is waiting for.
                        type: string
                        x-muster-ref: none
                      source:
                        description: The actual source.
                        type: string
                        x-muster-ref: none
                      totalBytes:
                        description: The size of the underlying storage, in bytes.
                        type: integer
                        format: int64
                      shortOfSpace:
                        description: >-
                          Less than a tenth is available, so an erasure needs a purge, and running instances may displace trash items.
                        type: boolean
                      usedBytes:
                        description: The used space, in bytes.
                        type: integer
                        format: int64
                      metadataPercent:
                        description: The used share of a thin pool's metadata.
                        type: integer
                      encryption:
                        description: >-
                          Whether dm-crypt, ZFS or fscrypt encrypts the pool. Plain means that at least one disk is not encrypted. A pool
                          on other hosts, such as on NFS or Ceph, is Unknown.
                        type: string
                        enum: [Encrypted, Plain, Unknown]
                      scrub:
                        description: The result of the last scrub, as the driver's tools report it.
                        type: string
                        x-muster-ref: none
                      warnings:
                        description: >-
                          Problems that need an operator, the most severe first. The pool is still used, and its Healthy condition
                          is False.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: One warning.
                          type: object
                          required: [reason, message]
                          properties:
                            reason:
                              description: >-
                                Faulty: the driver's tools report errors or a missing disk. DiskFailing: SMART reports a failing
                                disk. MetadataNearlyFull and NearlyFull: 85 % is used.
                              type: string
                              enum: [Faulty, DiskFailing, MetadataNearlyFull, NearlyFull]
                            message:
                              description: What is wrong, and how to fix it.
                              type: string
                              x-muster-ref: none
                conditions:
                  description: >-
                    Ready is True when every online member reports Created. InUse is True while an instance or a profile refers to
                    the pool.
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
