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
          description: How much of what was there before it does not allow.
          jsonPath: .status.violationCount
        - name: Message
          type: string
          description: Which objects those are.
          jsonPath: .status.conditions[?(@.type=="Compliant")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            What the objects of a namespace may ask for. It only forbids: what belongs to a member still takes the
            hostAccess of the Cluster. No right that ends at the namespace can change or delete it. The annotation
            muster.dev/contact says whom those who are refused should ask. LXD: restricted=true of a project.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default'
              message: a namespace has one Restriction, which is called "default"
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
              description: What is allowed. An empty one is as strict as a restricted project of LXD.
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
                    Whether resources.hugePages, boot.stopSeconds, security.idmapSize and shifted disks may be set. Default false. LXD:
                    restricted.containers.lowlevel, restricted.virtual-machines.lowlevel.
                  type: boolean
                hostPaths:
                  description: >-
                    Whether disks may show folders of the member; the hostAccess of the Cluster says which. Default
                    false. LXD: restricted.devices.disk=allow.
                  type: boolean
                devices:
                  description: >-
                    The types of devices that may be used. The root disk always may. Default: disk, nic and tpm. LXD:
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
                    The Networks that cards and NetworkForwards may name. Default: all; an empty list is none. LXD:
                    restricted.networks.access.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Network.
                    type: string
                    minLength: 1
                    maxLength: 253
                pools:
                  description: >-
                    The StoragePools that root disks and volumes may name. Default: all; an empty list is none. Incus:
                    restricted.storage-pools.access.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a StoragePool.
                    type: string
                    minLength: 1
                    maxLength: 253
                clusterGroups:
                  description: >-
                    Instances are placed, moved, evacuated and healed only to members of these ClusterGroups, also to
                    those that take instances only by group. Default: all members; an empty list is none. LXD:
                    restricted.cluster.groups.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a ClusterGroup.
                    type: string
                    minLength: 1
                    maxLength: 253
                targets:
                  description: >-
                    Whether instances and volumes may choose members, by name, by group or by their labels. Who may
                    change the Restriction always can. Default false. LXD: restricted.cluster.target.
                  type: boolean
                snapshots:
                  description: >-
                    Whether snapshots may be taken, by hand or by a schedule. A copy and an export begin with one. Who
                    may change the Restriction can always take one. Default false. LXD: restricted.snapshots.
                  type: boolean
                backups:
                  description: >-
                    Whether the content of snapshots may be fetched, or made an Image of. Who may change the Restriction
                    always can. Default false. LXD: restricted.backups.
                  type: boolean
            status:
              description: What the controllers report.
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
                violationCount:
                  description: How many violations there are.
                  type: integer
                  format: int32
                violations:
                  description: >-
                    The first hundred. Such objects run on, and can be started, stopped, mended and deleted.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One thing that an object has and may not have.
                    type: object
                    required: [kind, name, rule, message]
                    properties:
                      kind:
                        description: The kind of the object.
                        type: string
                      name:
                        description: Its name.
                        type: string
                      rule:
                        description: The field of this spec that does not allow it.
                        type: string
                      message:
                        description: What it has.
                        type: string
                conditions:
                  description: Compliant is True while nothing violates it.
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
