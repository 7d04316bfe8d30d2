apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: restrictions.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Restriction
    listKind: RestrictionList
    plural: restrictions
    singular: restriction
    shortNames: [restr]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Violations
          type: integer
          description: The number of violations by existing objects.
          jsonPath: .status.violationCount
        - name: Message
          type: string
          description: The objects that violate it.
          jsonPath: .status.conditions[?(@.type=="Compliant")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: limit }
          description: >-
            Limits what the objects in a namespace may request. It only forbids: host resources still need a grant in hostAccess
            of the Cluster. Permissions within the namespace are not enough to change or delete it. The annotation
            muster.dev/contact tells refused users whom to ask. LXD: restricted=true of a project.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default'
              message: a namespace has one Restriction, which is named "default"
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Restriction.
              type: string
            metadata:
              description: The name is always "default".
              type: object
            spec:
              description: What is allowed. An empty spec is as strict as a restricted LXD project.
              type: object
              properties:
                privileged:
                  description: 'Whether security.privileged may be set. Default false. LXD: restricted.containers.privilege.'
                  type: boolean
                nesting:
                  description: 'Whether security.nesting may be set. Default false. LXD: restricted.containers.nesting.'
                  type: boolean
                lowLevel:
                  description: >-
                    Whether resources.hugePages, boot.stopSeconds, security.idmapSize, linux.kernelModules, raw.idmap, raw.lxc,
                    sysctls of the whole host, shifted disks and a resources.cpuAllowance above 100% may be set. Default false.
                    LXD: restricted.containers.lowlevel, restricted.virtual-machines.lowlevel.
                  type: boolean
                interception:
                  description: >-
                    Whether security.interceptMknod and security.interceptSetxattr may be set. Default false. LXD:
                    restricted.containers.interception.
                  type: boolean
                hostPaths:
                  description: >-
                    Whether disks may mount host directories; hostAccess of the Cluster specifies which. Default false. LXD:
                    restricted.devices.disk=allow.
                  type: boolean
                devices:
                  description: >-
                    The allowed device types. The root disk is always allowed. Default: disk, nic and tpm. LXD:
                    restricted.devices.*.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items:
                    description: The type of a device.
                    type: string
                    enum: [disk, nic, unix-char, unix-block, usb, gpu, proxy, tpm, pci]
                networks:
                  description: >-
                    The Networks that NICs and NetworkForwards may use. Default: all; an empty list allows none. LXD:
                    restricted.networks.access.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Network.
                    type: string
                    x-muster-ref: { kind: Network, right: none, rename: follow, deletion: warn }
                    minLength: 1
                    maxLength: 253
                pools:
                  description: >-
                    The StoragePools that root disks and volumes may use. Default: all; an empty list allows none. Incus:
                    restricted.storage-pools.access.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a StoragePool.
                    type: string
                    x-muster-ref: { kind: StoragePool, right: none, deletion: warn }
                    minLength: 1
                    maxLength: 253
                clusterGroups:
                  description: >-
                    Instances are placed, moved, evacuated and healed only on members of these ClusterGroups, including members
                    that accept instances only by group. Default: all members; an empty list allows none. LXD:
                    restricted.cluster.groups.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a ClusterGroup.
                    type: string
                    x-muster-ref: { kind: ClusterGroup, right: none, rename: follow, deletion: block }
                    minLength: 1
                    maxLength: 253
                targets:
                  description: >-
                    Whether instances, volumes and images may target members by name, group or label. Users who may change the
                    Restriction are exempt. Default false. LXD: restricted.cluster.target.
                  type: boolean
                snapshots:
                  description: >-
                    Whether snapshots may be taken, manually or on a schedule. Copies and exports also need a snapshot. Users who
                    may change the Restriction are exempt. Default false. LXD: restricted.snapshots.
                  type: boolean
                backups:
                  description: >-
                    Whether the content of snapshots may be downloaded, or published as an Image. Users who may change the
                    Restriction are exempt. Default false. LXD: restricted.backups.
                  type: boolean
                standby:
                  description: >-
                    Whether instances may have standby copies, whose space counts against no quota. Default true. Requires feature
                    level 7.
                  type: boolean
                standbyEverySeconds:
                  description: >-
                    The shortest spec.standby.everySeconds that an instance may have. Default: no limit. Requires feature level 7.
                  type: integer
                  format: int32
                  minimum: 10
                maxLifetimeSeconds:
                  description: >-
                    The longest time from an instance's creation to its spec.expiresAt. A new instance without that field gets this
                    lifetime, and none may be protected from deletion. Default: no limit. Requires feature level 7.
                  type: integer
                  format: int32
                  minimum: 1
            status:
              description: What the controllers report.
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
                violationCount:
                  description: The number of violations.
                  type: integer
                  format: int32
                violations:
                  description: >-
                    The first hundred violations. Such objects keep running, and can be started, stopped, fixed and deleted.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One setting of an object that is not allowed.
                    type: object
                    required: [kind, name, rule, message]
                    properties:
                      kind:
                        description: The kind of the object.
                        type: string
                        x-muster-ref: none
                      name:
                        description: Its name.
                        type: string
                        x-muster-ref: none
                      rule:
                        description: The field of this spec that forbids it.
                        type: string
                        x-muster-ref: none
                      message:
                        description: The forbidden setting.
                        type: string
                        x-muster-ref: none
                conditions:
                  description: Compliant is True while nothing violates it.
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
