apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cephclusters.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: CephCluster
    listKind: CephClusterList
    plural: cephclusters
    singular: cephcluster
    shortNames: [ceph]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          description: Whether it serves data.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Healthy
          type: string
          description: Whether nothing is wrong with it.
          jsonPath: .status.conditions[?(@.type=="Healthy")].status
        - name: Copies
          type: integer
          description: How many copies it keeps.
          jsonPath: .status.report.copies
        - name: Message
          type: string
          description: What is wrong with it.
          jsonPath: .status.conditions[?(@.type=="Healthy")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A Ceph that the members run themselves: monitors, managers and metadata servers on up to three of them, and an OSD
            on each CephDisk. A StoragePool uses it with ceph.managed or cephfs.managed. It is taken down only when no pool
            uses it and all its CephDisks are deleted too. With the annotation muster.dev/force-removal set to "true", pools do
            not keep it.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name == 'ceph'
              message: a cluster runs one Ceph, and its name is "ceph"
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always CephCluster.
              type: string
            metadata:
              description: The name is always "ceph". The uid is Ceph's fsid.
              type: object
            spec:
              description: The Ceph that you want.
              type: object
              x-kubernetes-validations:
                - rule: has(self.publicNetwork) == has(oldSelf.publicNetwork) && (!has(self.publicNetwork) || self.publicNetwork == oldSelf.publicNetwork)
                  fieldPath: .publicNetwork
                  message: cannot be changed; the monitors would lose each other
                - rule: has(self.clusterNetwork) == has(oldSelf.clusterNetwork) && (!has(self.clusterNetwork) || self.clusterNetwork == oldSelf.clusterNetwork)
                  fieldPath: .clusterNetwork
                  message: cannot be changed; the OSDs would lose each other
              properties:
                copies:
                  description: >-
                    How many copies of all data it keeps once there are so many disks, each on another member once there are so
                    many members with disks. It keeps fewer than it did only when this is lowered. Default: 3.
                  type: integer
                  minimum: 1
                  maximum: 10
                fileSystem:
                  description: >-
                    Whether it has a CephFS, named "muster". One that was made stays. Default false.
                  type: boolean
                publicNetwork:
                  description: >-
                    The subnet in which Ceph's daemons are reached, such as 10.1.0.0/24. Default: at the address of each Member.
                    Cannot be changed.
                  type: string
                  format: cidr
                  maxLength: 64
                clusterNetwork:
                  description: >-
                    The subnet in which OSDs copy data among themselves. Default: the public one. Cannot be changed.
                  type: string
                  format: cidr
                  maxLength: 64
                config:
                  description: >-
                    Options of Ceph for all its daemons, such as osd_memory_target. A change starts them anew, one after the
                    other, and goes no further than to the first that fails.
                  type: object
                  maxProperties: 100
                  x-kubernetes-validations:
                    - rule: self.all(key, key.matches('^[a-z][a-z0-9_]{0,99}$'))
                      message: an option is written in small letters, digits and underscores, as in osd_memory_target
                    - rule: >-
                        self.all(key, !key.matches('^(fsid|mon_host|key|keyring|keyfile|run_dir|admin_socket|log_file|crush_location|(public|cluster)_(addr|addrv|network)|(mon|mgr|mds|osd)_data|auth_.*_required|osd_pool_default_(size|crush_rule))$'))
                      message: Muster itself says where Ceph is, who may use it, and how many copies it keeps
                  additionalProperties:
                    description: The value of the option.
                    type: string
                    maxLength: 1024
                    pattern: ^[A-Za-z0-9_.,:=+/-]+( [A-Za-z0-9_.,:=+/-]+)*$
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
                founded:
                  description: Whether its monitors have ever answered. From then on it is never made anew.
                  type: boolean
                ending:
                  description: Set once it and all its disks are deleted, and no pool uses it. Members then erase what they have of it.
                  type: boolean
                monitors:
                  description: Who is to run a monitor, a manager and a metadata server.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One such member.
                    type: object
                    required: [name, member, address]
                    properties:
                      name:
                        description: The name of its daemons in Ceph.
                        type: string
                      member:
                        description: The name of the Member.
                        type: string
                      address:
                        description: The IP address of the monitor.
                        type: string
                      outSince:
                        description: Since when the monitor is not in the quorum.
                        type: string
                        format: date-time
                keeper:
                  description: The member that looks at Ceph as a whole, and gives it orders.
                  type: string
                restart:
                  description: The daemon, such as osd.2, whose turn it is to start anew with other packages or options.
                  type: string
                report:
                  description: What the keeper has last seen.
                  type: object
                  required: [by]
                  properties:
                    by:
                      description: The member that has looked.
                      type: string
                    problem:
                      description: Why it has had no answer. The rest is then what was seen before.
                      type: string
                    refusal:
                      description: An order that Ceph has not carried out.
                      type: string
                    monitors:
                      description: The monitors that Ceph counts on.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of one.
                        type: string
                    quorum:
                      description: Those of them that take part.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of one.
                        type: string
                    copies:
                      description: How many copies pools keep.
                      type: integer
                    failureDomain:
                      description: What no two copies share.
                      type: string
                      enum: [Member, Disk]
                    data:
                      description: >-
                        Clean: all copies are in their places. Moving: some are missing or on their way. Inactive: some data
                        cannot be used.
                      type: string
                      enum: [Clean, Moving, Inactive]
                    misplaced:
                      description: How many copies of objects are missing or on their way.
                      type: integer
                      format: int64
                    fileSystem:
                      description: Whether the CephFS is served.
                      type: boolean
                    warnings:
                      description: What "ceph health" says.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One of its checks.
                        type: string
                    osds:
                      description: All OSDs that Ceph knows.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One OSD.
                        type: object
                        required: [id, uid, state]
                        properties:
                          id:
                            description: Its number.
                            type: integer
                          uid:
                            description: Its uuid, which is the uid of its CephDisk.
                            type: string
                          state:
                            description: New is one that has never been up.
                            type: string
                            enum: [New, Up, Down]
                conditions:
                  description: >-
                    Ready is True while it serves all data; Healthy while neither Ceph nor a member warns of anything;
                    Redundant while it would go on without any one member; InUse while a pool or a disk needs it.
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
