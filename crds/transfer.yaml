apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: transfers.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Transfer
    listKind: TransferList
    plural: transfers
    singular: transfer
    shortNames: [xfer]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Of
          type: string
          description: What travels.
          jsonPath: .spec.of.name
        - name: From
          type: string
          description: The linked cluster that it comes from.
          jsonPath: .spec.from
        - name: To
          type: string
          description: The linked cluster that it goes to.
          jsonPath: .spec.to
        - name: Mode
          type: string
          description: Copy, Refresh, Move or Replicate.
          jsonPath: .spec.mode
        - name: Phase
          type: string
          description: How far it is.
          jsonPath: .status.phase
        - name: Lag
          type: date
          description: How old the last whole copy is.
          jsonPath: .status.copiedAt
        - name: Message
          type: string
          description: What it does or waits for.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            Copies or moves an instance with its volumes, or one volume, between this namespace and that of the same name in a
            linked cluster, or to a namespace of this cluster. It is done once, and again whenever spec.request changes. Deleting it calls off what is not done.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Transfer.
              type: string
            metadata:
              description: Any name.
              type: object
            spec:
              description: What is to travel, and where.
              type: object
              required: [of]
              x-kubernetes-validations:
                - rule: '[has(self.from), has(self.to), has(self.targetNamespace)].exists_one(given, given)'
                  message: name the linked cluster in either from or to, or a namespace of this cluster in targetNamespace
                - rule: "!has(self.targetNamespace) || self.?mode.orValue('Copy') in ['Copy', 'Move'] && !self.?live.orValue(false)"
                  fieldPath: .targetNamespace
                  message: within a cluster the mode is Copy or Move, and a move is not live
                - rule: >-
                    self.of == oldSelf.of &&
                    self.?from == oldSelf.?from &&
                    self.?to == oldSelf.?to &&
                    self.?targetNamespace == oldSelf.?targetNamespace &&
                    self.?name == oldSelf.?name &&
                    self.?mode == oldSelf.?mode &&
                    self.?live == oldSelf.?live &&
                    self.?withoutSnapshots == oldSelf.?withoutSnapshots
                  message: only request, pool, member and withoutVolumes of a transfer can be changed; make another one
                - rule: "!has(self.name) || self.?mode.orValue('') != 'Replicate'"
                  fieldPath: .name
                  message: a replica has the name of its original
                - rule: "!has(self.withoutVolumes) || self.?mode.orValue('') == 'Replicate'"
                  fieldPath: .withoutVolumes
                  message: a copy or a move takes all volumes along
                - rule: "!self.?live.orValue(false) || self.?mode.orValue('') == 'Move' && self.of.kind == 'Instance'"
                  fieldPath: .live
                  message: only the move of an instance can be live
              properties:
                of:
                  description: >-
                    The original.
                  type: object
                  required: [kind, name]
                  properties:
                    kind:
                      description: >-
                        The kind of that object.
                      type: string
                      enum: [Instance, StorageVolume]
                    name:
                      description: >-
                        Its name.
                      type: string
                      maxLength: 63
                      pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                from:
                  description: >-
                    The ClusterLink to the cluster that has the original. It takes the right "use" on that link.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                to:
                  description: >-
                    The ClusterLink to the cluster that gets it, which has to be able to log in here too. It takes the right "use"
                    on that link.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                targetNamespace:
                  description: >-
                    The namespace of this cluster that gets it. It takes the rights to create instances, volumes and profiles
                    there. LXD: --target-project.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                mode:
                  description: >-
                    Copy: a new one, stopped. Refresh: the same, or else the stopped one of that name gets the disks and settings of
                    the original. Move: the original is shut down, goes on there, and is deleted. Replicate: what a Replicator does for each
                    instance. Default Copy.
                  type: string
                  enum: [Copy, Refresh, Move, Replicate]
                name:
                  description: >-
                    What it is called there. Default the same. Volumes that go along keep their names.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                pool:
                  description: >-
                    The StoragePool there for all disks that are new. Default: what its devices and the profiles there say.
                  type: string
                  minLength: 1
                  maxLength: 253
                member:
                  description: >-
                    The Member there on which it is made. Default: where placement puts it.
                  type: string
                  minLength: 1
                  maxLength: 253
                live:
                  description: >-
                    Whether a virtual machine keeps running while it moves. It takes spec.liveMoves in the ClusterLink on both sides.
                    Default false.
                  type: boolean
                withoutSnapshots:
                  description: >-
                    Whether its snapshots stay behind; after a move they are lost. Default false. LXD: --instance-only.
                  type: boolean
                withoutVolumes:
                  description: >-
                    For Replicate: volumes that the instance names and that do not go along. A Replicator lists those that have a
                    Transfer of their own.
                  type: array
                  maxItems: 2000
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a StorageVolume.
                    type: string
                    maxLength: 253
                request:
                  description: >-
                    Any text, such as the time. With another one, a transfer that has ended is done again.
                  type: string
                  maxLength: 64
            status:
              description: What the controller reports.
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
                phase:
                  description: >-
                    Pending: it is checked. Preparing: objects are made there. Copying: disks are fetched beside those that are there.
                    Applying: they take their place. Snapshots: those are fetched. Stopping: the original of a move is shut down.
                    MovingLive: instead, it is fetched while it runs.
                    HandingOver: it starts there, and can no longer be called off. Tidying: what only the transfer needed is removed.
                  type: string
                  enum:
                    [
                      Pending,
                      Preparing,
                      Copying,
                      Applying,
                      Snapshots,
                      Stopping,
                      MovingLive,
                      HandingOver,
                      Tidying,
                      Completed,
                      Failed,
                    ]
                request:
                  description: >-
                    The spec.request that the phase is about.
                  type: string
                run:
                  description: >-
                    Tells what this run has made, on both sides, from what others have.
                  type: string
                final:
                  description: >-
                    Whether the original stands still for this pass, so that the copy lacks nothing.
                  type: boolean
                disks:
                  description: >-
                    The originals.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One root disk or volume.
                    type: object
                    required: [kind, name, uid]
                    properties:
                      kind:
                        description: >-
                          The kind of that object.
                        type: string
                        enum: [Instance, StorageVolume]
                      name:
                        description: >-
                          Its name.
                        type: string
                        maxLength: 63
                      uid:
                        description: >-
                          Its uid.
                        type: string
                        maxLength: 64
                targetSince:
                  description: >-
                    Of a replica, since when the namespace that gets it has been a standby.
                  type: string
                  maxLength: 64
                sourceSince:
                  description: >-
                    The same of the namespace that it comes from, if that is a standby too.
                  type: string
                  maxLength: 64
                passAt:
                  description: >-
                    When the present pass asked for its snapshots, by the clock of this cluster.
                  type: string
                  format: date-time
                copiedAt:
                  description: >-
                    The moment that the last whole copy holds; what was written before it is there.
                  type: string
                  format: date-time
                failure:
                  description: >-
                    Why it was given up.
                  type: string
                conditions:
                  description: >-
                    Ready is True once it is completed, and says until then what it does or waits for.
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
