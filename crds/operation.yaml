apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: operations.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Operation
    listKind: OperationList
    plural: operations
    singular: operation
    shortNames: [op]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .spec.of.name
        - jsonPath: .status.phase
      additionalPrinterColumns:
        - name: Action
          type: string
          description: What it does.
          jsonPath: .spec.action
        - name: Of
          type: string
          description: The instance or volume.
          jsonPath: .spec.of.name
        - name: Phase
          type: string
          description: Pending, Running, Succeeded, Failed or Cancelled.
          jsonPath: .status.phase
        - name: Message
          type: string
          description: Its progress, or why it failed.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Requester
          type: string
          description: The user who created it.
          jsonPath: .status.requester.name
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: request, loss: the record that it was carried out }
          description: >-
            A one-off action on an instance or volume. The cluster carries it out once, with the permissions of the user who
            created it, whether or not that client stays connected. Only spec.cancel and spec.ttlSecondsAfterFinished can be
            changed. LXD: operations.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Operation.
              type: string
            metadata:
              description: Any name. Use generateName to create the same manifest repeatedly.
              type: object
            spec:
              description: The requested action.
              type: object
              required: [action, of]
              properties:
                action:
                  description: >-
                    Restart: shut the instance down and start it again. ForceStop: kill it, and set its spec.running to false.
                    Restore: replace the disk with a snapshot. Rebuild: recreate the root disk from an image. Copy: create a
                    stopped instance or a volume from it. Publish: create an Image from it. RestoreBackup: recreate it from a
                    RestorePoint. RestoreTrash: bring it back from a TrashItem. Rename: give the instance the name in to.name.
                    Move: move its root disk into another pool on the same member. Those two require feature level 7. Volumes
                    support Restore, Copy, RestoreBackup and RestoreTrash.
                  type: string
                  enum:
                    [
                      Restart,
                      ForceStop,
                      Restore,
                      Rebuild,
                      Copy,
                      Publish,
                      RestoreBackup,
                      RestoreTrash,
                      Rename,
                      Move,
                    ]
                of:
                  description: The instance or volume. It must exist, or be in the RestorePoint or TrashItem.
                  type: object
                  required: [kind, name]
                  properties:
                    kind:
                      description: The kind of that object.
                      type: string
                      enum: [Instance, StorageVolume]
                    name:
                      description: Its name, in the same namespace.
                      type: string
                      x-muster-ref: { kind: [Instance, StorageVolume], right: conditional, form: withKind }
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                withVolumes:
                  description: >-
                    For Copy: also copies the volumes that only the instance writes, as NAME-VOLUME; it attaches the others
                    read-only. For Restore: brings back the snapshot's volumes too, all or none. Default true if there are such
                    volumes, so a snapshot without them needs false.
                  type: boolean
                purge:
                  description: >-
                    For Restore and Rebuild: erases the replaced disk instead of keeping it in the trash, which a pool that is short
                    of space requires. A restore with volumes still uses the trash as far as space allows. Default false.
                  type: boolean
                withSettings:
                  description: >-
                    For Restore of an instance: also brings back the settings that the snapshot holds, before the disk. The
                    placement, the image and the root disk's device stay as they are. Default false.
                  type: boolean
                force:
                  description: >-
                    For Restart: kill the instance instead of waiting for its shutdown, even if its spec is not resolved. Default
                    false.
                  type: boolean
                diskID:
                  description: >-
                    Required for Restore and Rebuild: the status.diskID of the instance or volume. The ID changes whenever the
                    disk is replaced, so the same manifest cannot erase a disk twice. RestoreBackup and RestoreTrash need it to overwrite an
                    instance or volume that exists.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 64
                snapshot:
                  description: >-
                    The name of a Snapshot of the instance or volume, such as web.before. Required for Restore. Copy and Publish
                    use a temporary snapshot of the current disk by default.
                  type: string
                  x-muster-ref: { kind: Snapshot, right: conditional }
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                image:
                  description: >-
                    For Rebuild: the Image to use, which becomes spec.image of the instance. The default is its current image.
                  type: string
                  x-muster-ref: { kind: Image, right: content }
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                pool:
                  description: >-
                    Required for Move: the StoragePool that gets the root disk and its snapshots. Neither pool may be shared.
                  type: string
                  x-muster-ref: { kind: StoragePool, right: restriction }
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                restorePoint:
                  description: 'Required for RestoreBackup: the name of a RestorePoint in the same namespace.'
                  type: string
                  x-muster-ref: { kind: RestorePoint, right: conditional }
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                trashItem:
                  description: 'Required for RestoreTrash: the TrashItem to restore.'
                  type: object
                  required: [name]
                  properties:
                    name:
                      description: >-
                        Its name.
                      type: string
                      x-muster-ref: { kind: TrashItem, right: conditional }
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
                    For RestoreBackup and RestoreTrash: replace the instance or volume if it exists, and the content of an instance's volumes. Each
                    former disk is kept as a Snapshot, or in the trash if it is swapped with an item. Default false.
                  type: boolean
                keepVolumes:
                  description: >-
                    For RestoreBackup of an instance: attach the volumes that still exist as they are, instead of restoring their
                    content. Default false.
                  type: boolean
                to:
                  description: >-
                    Required for Copy, Publish and Rename: the object to create in the same namespace. It is deleted if the operation
                    fails or is cancelled. For RestoreBackup and RestoreTrash: another name to restore to.
                  type: object
                  required: [name]
                  properties:
                    name:
                      description: Its name.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    patch:
                      description: >-
                        For Copy: a JSON merge patch for the spec of the copy. An instance starts from the spec of the original
                        without its addresses and placement, and a volume from its pool, size and content type.
                      type: object
                      x-muster-ref: none
                      maxProperties: 64
                      x-kubernetes-preserve-unknown-fields: true
                    replace:
                      description: >-
                        For Publish: if the Image exists, give it the new content. It keeps its old content on failure. Default
                        false.
                      type: boolean
                    keep:
                      description: >-
                        For Rename: keep the new Instance if the rename cannot begin. The operation then waits for a fix. If
                        the original is deleted, it fails, and that Instance stays Stalled. Default false.
                      type: boolean
                    compression:
                      description: 'For Publish: spec.source.compression of the Image.'
                      type: string
                      enum: [bzip2, gzip, none, xz, zstd]
                cancel:
                  description: >-
                    Set to true to cancel the operation; deleting the object does the same. A shutdown or a disk replacement that
                    has begun runs to its end. Default false.
                  type: boolean
                timeoutSeconds:
                  description: The operation fails if it has not finished this long after its creation. Default 86400 (one day), or a week once it copies disks.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 604800
                ttlSecondsAfterFinished:
                  description: >-
                    The object is deleted this long after it has finished. Default 3600. An Operation that was applied rather than
                    created has no default, because a GitOps tool would apply it again.
                  type: integer
                  format: int32
                  minimum: 0
                request:
                  description: >-
                    Internal. No longer written. A stored operation with it fails, and changes nothing.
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
                phase:
                  description: >-
                    Pending until the controller has seen it, then Running. Succeeded, Failed and Cancelled are final, and are set
                    after temporary objects have been deleted.
                  type: string
                  enum: [Pending, Running, Succeeded, Failed, Cancelled]
                progress:
                  description: What the running operation is doing or waiting for.
                  type: string
                  x-muster-ref: none
                finishedAt:
                  description: When its outcome was decided.
                  type: string
                  format: date-time
                requester:
                  description: The user who created it, and whose permissions it uses. Set by the API server.
                  type: object
                  required: [name, groups]
                  properties:
                    name:
                      description: The user name.
                      type: string
                      x-muster-ref: none
                    groups:
                      description: The user's groups at that time.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One group.
                        type: string
                        x-muster-ref: none
                targetUID:
                  description: Internal. The uid of the instance or volume. A later object with the same name is left alone.
                  type: string
                  x-muster-ref: none
                formerRoot:
                  description: Internal. The root device before a Move, which a failure restores.
                  type: object
                  required: [device]
                  properties:
                    device:
                      description: Its name.
                      type: string
                      x-muster-ref: none
                    pool:
                      description: The pool that it named.
                      type: string
                      x-muster-ref: { kind: StoragePool }
                    inherited:
                      description: True if the instance had no such device of its own.
                      type: boolean
                applied:
                  description: >-
                    True once the action has taken effect: the instance has stopped, the disk was replaced, or the copy or Image
                    exists, or a rename, a move or the restore of a backup was requested. The operation then waits until the result is ready.
                  type: boolean
                outcome:
                  description: Internal. The final phase, recorded before the cleanup.
                  type: object
                  required: [phase, reason, message]
                  properties:
                    phase:
                      description: The phase.
                      type: string
                      enum: [Succeeded, Failed, Cancelled]
                    reason:
                      description: The reason of its conditions.
                      type: string
                      x-muster-ref: none
                    message:
                      description: The message of its conditions.
                      type: string
                      x-muster-ref: none
                byteProgress:
                  description: The progress of the copy that the operation waits for.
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
                    As on a Job, Complete is true once it has succeeded, and Failed once it has failed or was cancelled. Ready has
                    its progress, and is true once it has succeeded.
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
