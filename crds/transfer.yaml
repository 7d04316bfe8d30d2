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
          description: The instance or volume.
          jsonPath: .spec.of.name
        - name: From
          type: string
          description: The source cluster.
          jsonPath: .spec.from
        - name: To
          type: string
          description: The target cluster.
          jsonPath: .spec.to
        - name: Mode
          type: string
          description: Copy, Refresh, Move or Replicate.
          jsonPath: .spec.mode
        - name: Phase
          type: string
          description: The progress.
          jsonPath: .status.phase
        - name: Lag
          type: date
          description: Age of the last complete copy.
          jsonPath: .status.copiedAt
        - name: Message
          type: string
          description: What it is doing or waiting for.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: request, loss: the record that it was carried out }
          description: >-
            Copies or moves an instance with its volumes, or one volume, between this namespace and the one with the same name in
            a linked cluster, or to another namespace in this cluster. It runs once, and again each time spec.request changes.
            Deleting it cancels the remaining work.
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
              description: What to transfer, and where.
              type: object
              required: [of]
              x-kubernetes-validations:
                - rule: '[has(self.from), has(self.to), has(self.targetNamespace)].exists_one(given, given)'
                  message: set a linked cluster in either from or to, or a namespace of this cluster in targetNamespace
                - rule: "!has(self.targetNamespace) || self.?mode.orValue('Copy') in ['Copy', 'Move'] && !self.?live.orValue(false)"
                  fieldPath: .targetNamespace
                  message: within a cluster the mode must be Copy or Move, and a move cannot be live
                - rule: >-
                    self.of == oldSelf.of &&
                    self.?from == oldSelf.?from &&
                    self.?to == oldSelf.?to &&
                    self.?targetNamespace == oldSelf.?targetNamespace &&
                    self.?name == oldSelf.?name &&
                    self.?mode == oldSelf.?mode &&
                    self.?live == oldSelf.?live &&
                    self.?withoutSnapshots == oldSelf.?withoutSnapshots
                  message: only request, pool, member and withoutVolumes of a transfer can be changed; create another transfer
                - rule: "!has(self.name) || self.?mode.orValue('') != 'Replicate'"
                  fieldPath: .name
                  message: a replica has the name of its original
                - rule: "!has(self.withoutVolumes) || self.?mode.orValue('') == 'Replicate'"
                  fieldPath: .withoutVolumes
                  message: a copy or a move includes all volumes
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
                      x-muster-ref: none
                      maxLength: 63
                      pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                from:
                  description: The ClusterLink to the cluster that has the original. Requires the permission "use" on that link.
                  type: string
                  x-muster-ref: { kind: ClusterLink, right: use }
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                to:
                  description: >-
                    The ClusterLink to the target cluster, which must also be able to log in here. Requires the permission "use"
                    on that link.
                  type: string
                  x-muster-ref: { kind: ClusterLink, right: use }
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                targetNamespace:
                  description: >-
                    The target namespace in this cluster. Requires permission to create instances, volumes and profiles there.
                    LXD: --target-project.
                  type: string
                  x-muster-ref: { kind: Namespace, right: conditional }
                  maxLength: 63
                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                mode:
                  description: >-
                    Copy: creates a stopped copy. Refresh: the same, but an existing stopped copy gets the original's disks and
                    settings. Move: the original is shut down, started on the target, and deleted. Replicate: what a Replicator
                    does for each instance. Default Copy.
                  type: string
                  enum: [Copy, Refresh, Move, Replicate]
                name:
                  description: >-
                    The name on the target. Default: the same. Attached volumes keep their names.
                  type: string
                  x-muster-ref: none
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                pool:
                  description: >-
                    The StoragePool for all new disks on the target. Default: the one in the devices and the target's profiles.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 253
                member:
                  description: >-
                    The target Member. Default: chosen by the scheduler.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 253
                live:
                  description: >-
                    Moves a virtual machine live. Requires spec.liveMoves in the ClusterLink on both sides. Default false.
                  type: boolean
                withoutSnapshots:
                  description: >-
                    Omits the snapshots; after a move they are lost. Default false. LXD: --instance-only.
                  type: boolean
                withoutVolumes:
                  description: >-
                    For Replicate: attached volumes to omit. A Replicator lists those that have their own Transfer.
                  type: array
                  maxItems: 2000
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a StorageVolume.
                    type: string
                    x-muster-ref: none
                    maxLength: 253
                request:
                  description: Any string, such as the time. A new value repeats a finished transfer.
                  type: string
                  x-muster-ref: none
                  maxLength: 64
            status:
              description: What the controller reports.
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
                requestedBy:
                  description: >-
                    The user who last changed the spec. The audit log has its deletions in this cluster under that user.
                  type: string
                  x-muster-ref: none
                phase:
                  description: >-
                    Pending: being validated. Preparing: objects are created on the target. Copying: disks are fetched alongside
                    the existing ones. Applying: they replace those. Snapshots: the snapshots are fetched. Stopping: the original
                    of a move is shut down. MovingLive: instead, it is fetched while it runs. HandingOver: it starts on the
                    target, and the transfer can no longer be cancelled. Tidying: temporary objects are removed.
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
                  description: The spec.request that the phase refers to.
                  type: string
                  x-muster-ref: none
                run:
                  description: Internal. Identifies the objects that this run created, on both sides.
                  type: string
                  x-muster-ref: none
                final:
                  description: Internal. Whether the original is stopped for this pass, so that the copy is complete.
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
                        x-muster-ref: none
                        maxLength: 63
                      uid:
                        description: >-
                          Its uid.
                        type: string
                        x-muster-ref: none
                        maxLength: 64
                targetSince:
                  description: >-
                    Internal. For a replica: since when the target namespace has been a standby.
                  type: string
                  x-muster-ref: none
                  maxLength: 64
                sourceSince:
                  description: Internal. The same for the source namespace, if that is also a standby.
                  type: string
                  x-muster-ref: none
                  maxLength: 64
                passAt:
                  description: Internal. When the current pass requested its snapshots, by this cluster's clock.
                  type: string
                  format: date-time
                capture:
                  description: How the disks of the last complete copy were captured.
                  type: object
                  properties:
                    consistency:
                      description: >-
                        Instant: its disks are as they were at one instant. Hooks: the same, after the command in spec.backup.before.
                        Torn: the instance ran again before the copy ended. Unknown, or absent: this was not recorded.
                      type: string
                      enum: [Hooks, Instant, Torn, Unknown]
                    missingVolumes:
                      description: The writable volumes that were attached, but were not captured at that instant.
                      type: array
                      maxItems: 1000
                      items:
                        description: The name of a StorageVolume.
                        type: string
                        x-muster-ref: { kind: StorageVolume }
                        maxLength: 253
                copiedAt:
                  description: The point in time of the last complete copy, which contains all earlier writes.
                  type: string
                  format: date-time
                failure:
                  description: Why the transfer failed.
                  type: string
                  x-muster-ref: none
                conditions:
                  description: Ready is True once the transfer is complete; until then, its message shows the progress.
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
