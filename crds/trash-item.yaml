apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: trashitems.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: TrashItem
    listKind: TrashItemList
    plural: trashitems
    singular: trashitem
    shortNames: [trash]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Kind
          type: string
          description: Instance or StorageVolume.
          jsonPath: .spec.of.kind
        - name: Of
          type: string
          description: The name of the instance or volume.
          jsonPath: .spec.of.name
        - name: Reason
          type: string
          description: Why the disk was erased.
          jsonPath: .spec.reason
        - name: Expires
          type: string
          description: When the disk is erased for good.
          jsonPath: .spec.expiresAt
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: data, loss: its disk }
          description: >-
            A disk that was erased, and can be restored until it expires. Members create these objects unless spec.trash of the
            Cluster turns that off. An Operation with the action RestoreTrash restores one, and deleting one erases its disk for
            good. The items of a deleted namespace are in muster-system.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always TrashItem.
              type: string
            metadata:
              description: Standard object metadata.
              type: object
            spec:
              description: What was erased. Cannot be changed, except that member follows a rename.
              type: object
              required: [of, reason, erasedAt, expiresAt, pool, disk, manifest]
              x-kubernetes-validations:
                - rule: >-
                    self.of == oldSelf.of &&
                    self.reason == oldSelf.reason &&
                    self.erasedAt == oldSelf.erasedAt &&
                    self.expiresAt == oldSelf.expiresAt &&
                    self.pool == oldSelf.pool &&
                    self.disk == oldSelf.disk &&
                    self.?erasedBy == oldSelf.?erasedBy &&
                    self.?inUseSince == oldSelf.?inUseSince &&
                    self.?group == oldSelf.?group &&
                    self.?sizeBytes == oldSelf.?sizeBytes &&
                    self.?snapshots == oldSelf.?snapshots &&
                    has(self.member) == has(oldSelf.member)
                  message: cannot be changed
              properties:
                of:
                  description: The instance or volume that had the disk.
                  type: object
                  required: [kind, namespace, name]
                  properties:
                    kind:
                      description: >-
                        Its kind.
                      type: string
                      maxLength: 16
                      enum: [Instance, StorageVolume]
                    namespace:
                      description: >-
                        Its namespace.
                      type: string
                      x-muster-ref: { kind: Namespace, right: none }
                      maxLength: 63
                    name:
                      description: >-
                        Its name.
                      type: string
                      x-muster-ref: { kind: [Instance, StorageVolume], right: none, form: withKind }
                      maxLength: 253
                reason:
                  description: >-
                    Deleted: it was deleted or pruned. ReplicaDeleted: it was a replica of a set. NamespaceDeleted: its namespace was deleted.
                    Rebuilt and Restored: its disk was replaced, and it has kept its snapshots. Swapped: it went to the member of the item that
                    replaced this disk. Healed: healing recreated it elsewhere. Stray: its host has a disk that the cluster does not expect
                    there, which may hold the newest data. A stray never expires, and is never dropped for space.
                  type: string
                  maxLength: 32
                  enum: [Deleted, ReplicaDeleted, NamespaceDeleted, Rebuilt, Restored, Swapped, Healed, Stray]
                erasedBy:
                  description: >-
                    The user whose request erased it, if that is known.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                erasedAt:
                  description: >-
                    When it was erased.
                  type: string
                  format: date-time
                expiresAt:
                  description: >-
                    When the disk is erased for good, unless its pool runs short of space earlier. A stray has the year 9999.
                  type: string
                  format: date-time
                inUseSince:
                  description: >-
                    When the disk was created, or last replaced. It was in use from then until erasedAt.
                  type: string
                  format: date-time
                group:
                  description: >-
                    The same for the disks of an instance and its volumes that were replaced together.
                  type: string
                  x-muster-ref: none
                  maxLength: 300
                pool:
                  description: >-
                    The StoragePool that has the disk.
                  type: string
                  x-muster-ref: { kind: StoragePool, right: none }
                  maxLength: 253
                member:
                  description: >-
                    The Member that has the disk. Absent in a shared pool.
                  type: string
                  x-muster-ref: { kind: Member, right: none, rename: follow }
                  maxLength: 253
                disk:
                  description: >-
                    Internal. The name of the disk in its pool.
                  type: string
                  x-muster-ref: none
                  maxLength: 400
                  pattern: ^[a-z0-9][a-z0-9._-]*$
                sizeBytes:
                  description: The size limit that the disk had, if any. It may use much less.
                  type: integer
                  format: int64
                  minimum: 0
                manifest:
                  description: >-
                    The metadata and spec of the instance or volume, as JSON.
                  type: string
                  x-muster-ref: { embeds: Object }
                  maxLength: 1048576
                snapshots:
                  description: The snapshots that are kept with the disk.
                  type: array
                  maxItems: 1000
                  items:
                    description: One snapshot.
                    type: object
                    required: [name, takenAt, storedName, storedUID]
                    properties:
                      name:
                        description: >-
                          Its name, without that of the instance or volume.
                        type: string
                        x-muster-ref: none
                        maxLength: 253
                      takenAt:
                        description: >-
                          When it was taken.
                        type: string
                        format: date-time
                      sequence:
                        description: >-
                          Its status.sequence.
                        type: integer
                        format: int64
                        minimum: 0
                      expiresAt:
                        description: >-
                          When it was to expire.
                        type: string
                        format: date-time
                      description:
                        description: >-
                          Its description, shortened to 256 characters.
                        type: string
                        x-muster-ref: none
                        maxLength: 256
                      settings:
                        description: Its spec.settings. Older snapshots lose theirs if all together exceed 256 KiB.
                        type: string
                        x-muster-ref: none
                        maxLength: 262144
                      capture:
                        description: Its status.capture.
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
                              x-muster-ref: { kind: StorageVolume, right: none }
                              maxLength: 253
                          volumes:
                            description: The volumes that a restore brings back together with the root disk.
                            type: array
                            maxItems: 255
                            items:
                              description: One volume.
                              type: object
                              required: [name, snapshot]
                              properties:
                                name:
                                  description: The name of the StorageVolume.
                                  type: string
                                  x-muster-ref: { kind: StorageVolume, right: none }
                                  maxLength: 253
                                  pattern: ^[a-z0-9][a-z0-9.-]*$
                                snapshot:
                                  description: The name of its Snapshot.
                                  type: string
                                  x-muster-ref: { kind: Snapshot, right: none }
                                  maxLength: 253
                                  pattern: ^[a-z0-9][a-z0-9.-]*$
                      storedName:
                        description: >-
                          Internal. The name of the Snapshot that took it.
                        type: string
                        x-muster-ref: none
                        maxLength: 253
                      storedUID:
                        description: >-
                          Internal. The uid of that Snapshot.
                        type: string
                        x-muster-ref: none
                        maxLength: 64
            status:
              description: What its member reports.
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
                disk:
                  description: >-
                    Internal. The name of the disk in its pool, once a restore has renamed it.
                  type: string
                  x-muster-ref: none
                  maxLength: 400
                  pattern: ^[a-z0-9][a-z0-9._-]*$
                usedBytes:
                  description: >-
                    The space of the disk and its snapshots, once it is measured. Data that it shares with other disks is
                    included.
                  type: integer
                  format: int64
                  minimum: 0
                reservedBy:
                  description: >-
                    Internal. While the BackupRestore of this name runs, the item is neither erased nor restored by another.
                  type: string
                  x-muster-ref: { kind: BackupRestore }
                  maxLength: 253
                spaceNeeded:
                  description: Internal. A restore needs its space, so its member drops it, and keeps this object until the space is free.
                  type: boolean
                nextDisk:
                  description: >-
                    Internal. The name that a restore has requested for the disk.
                  type: string
                  x-muster-ref: none
                  maxLength: 400
                  pattern: ^[a-z0-9][a-z0-9._-]*$
                conditions:
                  description: Ready is true while its member has the disk, and false with the reason Erasing while it erases it.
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
