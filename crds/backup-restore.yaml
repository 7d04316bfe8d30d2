apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backuprestores.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: BackupRestore
    listKind: BackupRestoreList
    plural: backuprestores
    singular: backuprestore
    shortNames: [brs]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Backup
          type: string
          description: The ID of the backup.
          jsonPath: .spec.backup
        - name: Phase
          type: string
          description: Pending, Running, Succeeded, Failed or Cancelled.
          jsonPath: .status.phase
        - name: Progress
          type: string
          description: How many items have finished.
          jsonPath: .status.progress
        - name: Message
          type: string
          description: What it is waiting for, or its result.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: request, loss: the record that it was carried out }
          description: >-
            Restores from a cluster backup. With spec.of, it recreates an instance, a volume or a namespace in the running
            cluster. With spec.items, it refills existing objects that have lost their data, and never overwrites a disk.
            "muster backup restore" creates it and uploads the content that it asks for, unless it names a schedule. Deleting it
            cancels it, and so does a newer BackupRestore of one of its spec.items.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always BackupRestore.
              type: string
            metadata:
              description: Standard object metadata.
              type: object
            spec:
              description: What to restore. Cannot be changed.
              type: object
              required: [backup]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot be changed; create another BackupRestore
                - rule: has(self.of) != has(self.items)
                  message: set exactly one of "of" and "items"
                - rule: >-
                    has(self.of) || !(has(self.to) || has(self.schedule) || has(self.overwrite) || has(self.keepVolumes) ||
                    has(self.isolated) || has(self.user))
                  message: to, schedule, overwrite, keepVolumes, isolated and user need "of"
                - rule: has(self.items) || !(has(self.replace) || has(self.newPools))
                  message: replace and newPools need "items"
                - rule: '!has(self.trashItem) || (has(self.of) && !has(self.schedule) && !has(self.isolated))'
                  message: trashItem needs "of", and excludes schedule and isolated
                - rule: >-
                    !has(self.snapshot) || (has(self.of) && self.of.kind == 'Instance' && !(has(self.to) || has(self.schedule) ||
                    has(self.trashItem) || has(self.isolated) || has(self.keepVolumes)))
                  message: snapshot needs an instance in "of", and excludes to, schedule, trashItem, isolated and keepVolumes
              properties:
                backup:
                  description: The ID of the backup, as shown by "muster backup list".
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 320
                schedule:
                  description: >-
                    The BackupSchedule whose destination has the backup. The member that runs the schedule reads it, so no client
                    has to upload anything. Requires the permission to read Secrets in muster-system.
                  type: string
                  x-muster-ref: { kind: BackupSchedule, right: none }
                  maxLength: 253
                  pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                of:
                  description: What to recreate, as the backup names it. An instance comes with its volumes.
                  type: object
                  required: [kind, namespace]
                  x-kubernetes-validations:
                    - rule: has(self.name) == (self.kind != 'Namespace')
                      message: an Instance or a StorageVolume needs a name, and a Namespace has none
                  properties:
                    kind:
                      description: Namespace restores every instance and volume in it, and the objects that they need.
                      type: string
                      enum: [Instance, StorageVolume, Namespace]
                    namespace:
                      description: The namespace in the backup.
                      type: string
                      x-muster-ref: { kind: Namespace, right: none }
                      maxLength: 63
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    name:
                      description: The name of the Instance or StorageVolume in the backup.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                to:
                  description: Where to restore it. Each field defaults to the original's value.
                  type: object
                  properties:
                    namespace:
                      description: The target namespace. It must exist, unless a whole namespace is restored.
                      type: string
                      x-muster-ref: { kind: Namespace, right: none }
                      maxLength: 63
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    name:
                      description: The new name of the instance or volume.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    member:
                      description: The Member that gets the new instances and volumes.
                      type: string
                      x-muster-ref: { kind: Member, right: none }
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    pool:
                      description: The StoragePool for the new root disks and volumes.
                      type: string
                      x-muster-ref: { kind: StoragePool, right: none }
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                snapshot:
                  description: Internal. Set by an Operation that restores an instance with its volumes from a Snapshot, not from a backup.
                  type: object
                  required: [name]
                  properties:
                    name:
                      description: The name of the instance's Snapshot.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    withSettings:
                      description: Also restores the instance's settings.
                      type: boolean
                trashItem:
                  description: 'The TrashItem to restore from, instead of a backup. An Operation with the action RestoreTrash sets it.'
                  type: object
                  required: [name]
                  properties:
                    name:
                      description: >-
                        Its name.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    namespace:
                      description: >-
                        muster-system for an item of a deleted namespace. Default: the namespace that is restored to.
                      type: string
                      maxLength: 63
                      enum: [muster-system]
                    withVolumes:
                      description: >-
                        Also restores the items of the instance's volumes that were erased with it. Default: true only for a stray.
                      type: boolean
                overwrite:
                  description: >-
                    Replaces the disk and the spec of an instance that exists, and the content of its volumes. Each former disk is
                    kept as a Snapshot. Default false.
                  type: boolean
                diskID:
                  description: With overwrite, refuses the restore unless the instance or volume still has this status.diskID.
                  type: string
                  x-muster-ref: none
                  maxLength: 64
                keepVolumes:
                  description: >-
                    Attaches the volumes that still exist as they are. By default, the instance gets the backed-up content in a
                    new volume under another name. Default false.
                  type: boolean
                isolated:
                  description: >-
                    For a test of the backup: starts the instance with its profiles merged into its spec, and without NICs,
                    proxies, host devices, placement rules, labels and protection. The Secrets and ConfigMaps that it refers to
                    are restored with it. Default false.
                  type: boolean
                user:
                  description: >-
                    The user whose permissions, quotas and restrictions apply. Requires the permission to impersonate that user.
                    Default: the creator.
                  type: object
                  required: [name, groups]
                  properties:
                    name:
                      description: The user's name.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 1024
                    groups:
                      description: The user's groups.
                      type: array
                      maxItems: 1000
                      items:
                        description: The name of a group.
                        type: string
                        x-muster-ref: none
                        maxLength: 1024
                items:
                  description: Entries of the backup's index.json, restored in this order. List images first, then volumes, then instances.
                  type: array
                  maxItems: 1000
                  items:
                    description: An object whose content is in the backup.
                    type: object
                    required: [kind, namespace, name, uid]
                    properties:
                      kind:
                        description: The kind of the object.
                        type: string
                        enum: [Image, StorageVolume, Instance]
                      namespace:
                        description: The namespace of the object.
                        type: string
                        x-muster-ref: { kind: Namespace, right: none }
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      name:
                        description: The name of the object.
                        type: string
                        x-muster-ref: none
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      uid:
                        description: The UID of the object. Another object of the same name is not changed.
                        type: string
                        x-muster-ref: none
                        minLength: 1
                        maxLength: 36
                      digest:
                        description: The digest of the unencrypted content, which the member verifies. A disk in pieces has none; its reader verifies it.
                        type: string
                        x-muster-ref: none
                        maxLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                      type:
                        description: The type of the instance or image. Default container.
                        type: string
                        enum: [container, virtual-machine]
                replace:
                  description: >-
                    Maps each lost member to the member that takes over its items. An item is reassigned only if the lost member is
                    offline at that moment.
                  type: object
                  maxProperties: 100
                  additionalProperties:
                    description: The name of an online member.
                    type: string
                    x-muster-ref: none
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                newPools:
                  description: Shared pools to recreate first. A pool that an online member can still use is not changed.
                  type: array
                  maxItems: 100
                  items:
                    description: The name of a StoragePool.
                    type: string
                    x-muster-ref: { kind: StoragePool, right: none }
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                ttlSecondsAfterFinished:
                  description: >-
                    How long the object is kept after it has finished, up to 30 days. Default 3600. One that was applied rather
                    than created has no default, because a GitOps tool would apply it again.
                  type: integer
                  minimum: 0
                  maximum: 2592000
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
                phase:
                  description: Pending while an older restore of the same items is being cancelled. The last three are final.
                  type: string
                  enum: [Pending, Running, Succeeded, Failed, Cancelled]
                progress:
                  description: The number of finished items and of all items, such as 3/7.
                  type: string
                  x-muster-ref: none
                reading:
                  description: While a member reads a disk from the backup, how much it has read, and the time left.
                  type: string
                  x-muster-ref: none
                requester:
                  description: With spec.of, the user as whom objects are created and changed. Set by the API server.
                  type: object
                  required: [name, groups]
                  properties:
                    name:
                      description: The user's name.
                      type: string
                      x-muster-ref: none
                    groups:
                      description: The user's groups.
                      type: array
                      items:
                        description: The name of a group.
                        type: string
                        x-muster-ref: none
                member:
                  description: The member that carries out the restore.
                  type: string
                  x-muster-ref: { kind: Member }
                attempts:
                  description: >-
                    How often the restore has started. With spec.of, it is undone after an interruption, and starts again up to
                    twice. With spec.items, it continues.
                  type: integer
                upload:
                  description: The content that a client is asked to upload now.
                  type: object
                  required: [uid, image]
                  properties:
                    uid:
                      description: The UID of the item in the backup's index.
                      type: string
                      x-muster-ref: none
                    image:
                      description: The Image in the target namespace whose content subresource receives it.
                      type: string
                      x-muster-ref: none
                restored:
                  description: With spec.of, the instances and volumes in the target namespace that the restore creates or overwrites.
                  type: array
                  items:
                    description: One instance or volume.
                    type: object
                    required: [kind, name]
                    properties:
                      kind:
                        description: Its kind.
                        type: string
                        enum: [Instance, StorageVolume]
                      name:
                        description: Its name.
                        type: string
                        x-muster-ref: none
                      swap:
                        description: >-
                          Present once its disk is certain to be swapped with a TrashItem.
                        type: object
                        required: [item, uid]
                        properties:
                          item:
                            description: >-
                              The name of the TrashItem.
                            type: string
                            x-muster-ref: none
                          uid:
                            description: >-
                              The uid of the instance or volume.
                            type: string
                            x-muster-ref: none
                      former:
                        description: Present once the restore begins to overwrite it. A failed restore returns it to this state.
                        type: object
                        required: [snapshot, diskID]
                        properties:
                          snapshot:
                            description: The Snapshot that keeps the former disk.
                            type: string
                            x-muster-ref: none
                          diskID:
                            description: The former status.diskID.
                            type: string
                            x-muster-ref: none
                          running:
                            description: Whether the instance was to run.
                            type: boolean
                committed:
                  description: With spec.of, true once every disk is in place. The restore is no longer undone after that.
                  type: boolean
                notes:
                  description: With spec.of, what differs from the backup, such as a volume's new name. At most 100.
                  type: array
                  items:
                    description: One difference.
                    type: string
                    x-muster-ref: none
                items:
                  description: The items that have started, in the order of spec.items.
                  type: array
                  items:
                    description: The progress of one item.
                    type: object
                    required: [state, since]
                    properties:
                      state:
                        description: >-
                          AwaitingUpload asks a client for the content. Final states are Restored, Unchanged (it has its data),
                          Absent (the object no longer exists) and Failed.
                        type: string
                        enum:
                          [
                            Waiting,
                            AwaitingUpload,
                            Uploading,
                            Unpacking,
                            Retrying,
                            Restored,
                            Unchanged,
                            Absent,
                            Failed,
                          ]
                      since:
                        description: When it entered this state.
                        type: string
                        format: date-time
                      message:
                        description: What it is waiting for, or why it failed.
                        type: string
                        x-muster-ref: none
                      image:
                        description: >-
                          The temporary Image in muster-system whose content subresource receives the upload. Deleting that
                          Image fails this item only.
                        type: string
                        x-muster-ref: none
                      failures:
                        description: How often the member has failed to unpack the content. The third failure is final.
                        type: integer
                byteProgress:
                  description: The progress while a member reads a disk from the backup.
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
                  description: Complete or Failed becomes True when it finishes, as for a Job. Ready is True once it has succeeded.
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
