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
          description: Whether it has no warnings.
          jsonPath: .status.conditions[?(@.type=="Healthy")].status
        - name: Copies
          type: integer
          description: The number of copies of all data.
          jsonPath: .status.report.copies
        - name: Message
          type: string
          description: Any problems.
          jsonPath: .status.conditions[?(@.type=="Healthy")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: state, loss: its monitors and their data }
          description: >-
            A Ceph cluster that the members run: monitors, managers and metadata servers on up to three members, and an OSD on
            each CephDisk. A StoragePool uses it with ceph.managed or cephfs.managed. It is removed only when no pool uses it and
            all its CephDisks are deleted. With the annotation muster.dev/force-removal set to "true", pools do not block its
            removal.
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
              description: The desired Ceph configuration.
              type: object
              x-kubernetes-validations:
                - rule: has(self.publicNetwork) == has(oldSelf.publicNetwork) && (!has(self.publicNetwork) || self.publicNetwork == oldSelf.publicNetwork)
                  fieldPath: .publicNetwork
                  message: cannot be changed; the monitors could no longer reach each other
                - rule: has(self.clusterNetwork) == has(oldSelf.clusterNetwork) && (!has(self.clusterNetwork) || self.clusterNetwork == oldSelf.clusterNetwork)
                  fieldPath: .clusterNetwork
                  message: cannot be changed; the OSDs could no longer reach each other
              properties:
                copies:
                  description: >-
                    The number of copies of all data, once there are that many disks. Copies are on different members once that
                    many members have disks. The actual number decreases only when this is lowered. Default: 3.
                  type: integer
                  minimum: 1
                  maximum: 10
                fileSystem:
                  description: Whether to create a CephFS named "muster". An existing one is never removed. Default false.
                  type: boolean
                publicNetwork:
                  description: >-
                    The subnet on which Ceph's daemons listen, such as 10.1.0.0/24. Default: the address of each Member. Cannot be
                    changed.
                  type: string
                  format: cidr
                  maxLength: 64
                clusterNetwork:
                  description: >-
                    The subnet for replication between OSDs. Default: the public one. Cannot be changed.
                  type: string
                  format: cidr
                  maxLength: 64
                config:
                  description: >-
                    Ceph options for all daemons, such as osd_memory_target. A change restarts the daemons one at a time, and
                    stops at the first that fails.
                  type: object
                  maxProperties: 100
                  x-kubernetes-validations:
                    - rule: self.all(key, key.matches('^[a-z][a-z0-9_]{0,99}$'))
                      message: an option consists of lower-case letters, digits and underscores, as in osd_memory_target
                    - rule: >-
                        self.all(key, !key.matches('^(fsid|mon_host|key|keyring|keyfile|run_dir|admin_socket|log_file|crush_location|(public|cluster)_(addr|addrv|network)|(mon|mgr|mds|osd)_data|auth_.*_required|osd_pool_default_(size|crush_rule))$'))
                      message: Muster manages the options for Ceph's addresses, authentication and number of copies
                  additionalProperties:
                    description: The value of the option.
                    type: string
                    x-muster-ref: none
                    maxLength: 1024
                    pattern: ^[A-Za-z0-9_.,:=+/-]+( [A-Za-z0-9_.,:=+/-]+)*$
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
                founded:
                  description: Internal. Whether the monitors have ever answered. From then on, Ceph is never bootstrapped again.
                  type: boolean
                ending:
                  description: >-
                    Internal. Set once the CephCluster and all its disks are deleted, and no pool uses it. Members then erase its
                    data.
                  type: boolean
                monitors:
                  description: The members that should run a monitor, a manager and a metadata server.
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
                        x-muster-ref: none
                      member:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                      address:
                        description: The IP address of the monitor.
                        type: string
                        x-muster-ref: none
                      outSince:
                        description: Since when the monitor has been out of the quorum.
                        type: string
                        format: date-time
                awaitsMembers:
                  description: True while a member is late after all hosts were off. Ceph's data is not moved meanwhile.
                  type: boolean
                keeper:
                  description: The member that monitors and administers Ceph as a whole.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow }
                restart:
                  description: Internal. The daemon, such as osd.2, that restarts next to pick up new packages or options.
                  type: string
                  x-muster-ref: none
                report:
                  description: The keeper's latest observation.
                  type: object
                  required: [by]
                  properties:
                    by:
                      description: The member that made the observation.
                      type: string
                      x-muster-ref: { kind: Member }
                    problem:
                      description: Why Ceph did not respond. The other fields are then from the previous observation.
                      type: string
                      x-muster-ref: none
                    ownsNoout:
                      description: Internal. Ceph's noout flag is set for awaitsMembers, and not by an operator.
                      type: boolean
                    refusal:
                      description: A command that Ceph refused.
                      type: string
                      x-muster-ref: none
                    monitors:
                      description: The monitors in Ceph's monitor map.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a monitor.
                        type: string
                        x-muster-ref: none
                    quorum:
                      description: The monitors that are in the quorum.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a monitor.
                        type: string
                        x-muster-ref: none
                    copies:
                      description: The number of copies that pools keep.
                      type: integer
                    failureDomain:
                      description: >-
                        The failure domain: no two copies share one.
                      type: string
                      enum: [Member, Disk]
                    data:
                      description: >-
                        Clean: all copies are in place. Moving: some are missing or being moved. Inactive: some data is
                        unavailable.
                      type: string
                      enum: [Clean, Moving, Inactive]
                    misplaced:
                      description: The number of object copies that are missing or being moved.
                      type: integer
                      format: int64
                    fileSystem:
                      description: Whether the CephFS is available.
                      type: boolean
                    warnings:
                      description: The output of "ceph health".
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One health check.
                        type: string
                        x-muster-ref: none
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
                            x-muster-ref: none
                          state:
                            description: The state of the OSD. New means that it has never been up.
                            type: string
                            enum: [New, Up, Down]
                conditions:
                  description: >-
                    Ready is True while all data is available; Healthy while neither Ceph nor a member reports a warning;
                    Redundant while it would survive the loss of any one member; InUse while a pool or a disk needs it.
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
