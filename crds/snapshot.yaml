apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: snapshots.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Snapshot
    listKind: SnapshotList
    plural: snapshots
    singular: snapshot
    shortNames: [snap]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .status.member
        - jsonPath: .spec.of.name
      additionalPrinterColumns:
        - name: Of
          type: string
          description: The instance or volume.
          jsonPath: .spec.of.name
        - name: Ready
          type: string
          description: Whether it has been taken and is available.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Expires
          type: string
          description: When it is deleted automatically.
          jsonPath: .spec.expiresAt
        - name: Member
          type: string
          description: The member that has it.
          jsonPath: .status.member
          priority: 1
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: Why it is not ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Consistency
          type: string
          description: Whether it is of one instant.
          jsonPath: .status.capture.consistency
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: data, loss: its data }
          description: >-
            A point-in-time copy of an instance's root disk or of a StorageVolume. It is taken when the object is created, even
            while instances are writing, and is deleted with the object or with its instance or volume. To restore it, name it in
            an Operation; to create a new one from it, name it in spec.from.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Snapshot.
              type: string
            metadata:
              description: >-
                "muster snapshot web before" names it web.before, but any name is allowed.
              type: object
            spec:
              description: The desired snapshot.
              type: object
              required: [of]
              x-kubernetes-validations:
                - rule: has(self.renamedFrom) == has(oldSelf.renamedFrom) && (!has(self.renamedFrom) || self.renamedFrom == oldSelf.renamedFrom)
                  fieldPath: .renamedFrom
                  message: the renamedFrom of a snapshot cannot be changed
                - rule: has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from)
                  fieldPath: .from
                  message: the origin of a snapshot cannot be changed
                - rule: '!has(self.from) || !has(self.image)'
                  fieldPath: .from
                  message: a snapshot comes from an image or from another cluster, not from both
                - rule: has(self.group) == has(oldSelf.group) && (!has(self.group) || self.group == oldSelf.group)
                  fieldPath: .group
                  message: the group of a snapshot cannot be changed
                - rule: '!has(self.group) || !(has(self.from) || has(self.image) || self.?stateful.orValue(false))'
                  fieldPath: .group
                  message: a snapshot in a group cannot have from, image or stateful
                - rule: '!has(self.withVolumes) || self.withVolumes == oldSelf.?withVolumes.orValue(false)'
                  fieldPath: .withVolumes
                  message: withVolumes cannot be changed; create another snapshot
                - rule: >-
                    !self.?withVolumes.orValue(false) || (self.of.kind == 'Instance' && !(has(self.group) || has(self.from) ||
                    has(self.image) || has(self.replaces) || self.?stateful.orValue(false)))
                  fieldPath: .withVolumes
                  message: withVolumes needs an instance, and excludes group, from, image, replaces and stateful
                - rule: '!has(self.capture) || has(self.from) || has(self.image) || has(self.renamedFrom)'
                  fieldPath: .capture
                  message: capture needs from, image or renamedFrom
              properties:
                of:
                  description: The instance or volume to snapshot. Cannot be changed.
                  type: object
                  required: [kind, name]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the instance or volume of a snapshot cannot be changed; create another snapshot
                  properties:
                    kind:
                      description: The kind of that object.
                      type: string
                      enum: [Instance, StorageVolume]
                    name:
                      description: Its name, in the same namespace.
                      type: string
                      x-muster-ref: { kind: [Instance, StorageVolume], right: none, form: withKind }
                      minLength: 1
                      maxLength: 253
                image:
                  description: >-
                    The name of an Image in the same namespace to use as the content, instead of the current disk. Imports use
                    this to recreate snapshots. The Image may be deleted once the snapshot is taken.
                  type: string
                  x-muster-ref: { kind: Image, right: content }
                  minLength: 1
                  maxLength: 253
                from:
                  description: >-
                    Internal. Set by a Transfer: a Snapshot in the namespace with the same name in a linked cluster, used as the
                    content instead of the current disk. Requires the permission "use" on that link. Cannot be changed.
                  type: object
                  required: [name, uid]
                  properties:
                    cluster:
                      description: The ClusterLink. A linked cluster that writes this field always gets its own link.
                      type: string
                      x-muster-ref: { kind: ClusterLink, right: conditional }
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    namespace:
                      description: >-
                        Instead of cluster: the namespace in this cluster that has the snapshot.
                      type: string
                      x-muster-ref: { kind: Namespace, right: conditional }
                      maxLength: 63
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                    name:
                      description: The name of the source snapshot.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    uid:
                      description: The uid of the source snapshot.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                    takenAt:
                      description: When the source snapshot was taken.
                      type: string
                      format: date-time
                renamedFrom:
                  description: >-
                    Internal. Set when an instance or a snapshot is renamed: the Snapshot that this one replaces. No new
                    snapshot is taken.
                  type: object
                  required: [name, uid, takenAt]
                  properties:
                    name:
                      description: The name that it had.
                      type: string
                      x-muster-ref: { kind: Snapshot, right: conditional }
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    uid:
                      description: The uid that it had.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                    takenAt:
                      description: When it was taken.
                      type: string
                      format: date-time
                    sequence:
                      description: The status.sequence that it had.
                      type: integer
                      format: int64
                      minimum: 0
                group:
                  description: >-
                    The names of the Snapshots to take at one moment, including this one. Each must have the same list, and all
                    their disks must be on one member. The commands in spec.backup of their instances run before and after. A
                    snapshot in a group is not retried after a failure. Backups set this. Cannot be changed.
                  type: array
                  minItems: 1
                  maxItems: 256
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Snapshot in the same namespace.
                    type: string
                    x-muster-ref: { kind: Snapshot, right: none }
                    maxLength: 253
                    pattern: ^[a-z0-9][a-z0-9.-]*$
                withVolumes:
                  description: >-
                    Also takes a Snapshot of each volume that only the instance writes, at the same instant. Those are restored
                    and deleted together with this one. Default true if there is such a volume. Cannot be changed.
                  type: boolean
                partOf:
                  description: Internal. The uid of the Snapshot whose withVolumes has created this one.
                  type: string
                  x-muster-ref: none
                  maxLength: 64
                capture:
                  description: Internal. The status.capture of the original, if this snapshot was renamed, transferred or imported.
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
                            x-muster-ref: { kind: Snapshot, right: conditional }
                            maxLength: 253
                            pattern: ^[a-z0-9][a-z0-9.-]*$
                settings:
                  description: >-
                    The instance's settings, or the volume's config, when the Snapshot was created, as JSON. A restore with
                    settings and LXD's clients use them. Set by the API server, or by whatever recreates a snapshot. Cannot be changed.
                  type: string
                  x-muster-ref: none
                  maxLength: 1048576
                replaces:
                  description: >-
                    Renames a snapshot: the name of a Snapshot of the same instance or volume. This one takes over its content and
                    its spec, and that object is deleted in the same write. Has no effect after the creation.
                  type: string
                  x-muster-ref: { kind: Snapshot, right: conditional }
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                stateful:
                  description: >-
                    Includes the memory state of a running virtual machine, which resumes from that point when the snapshot is
                    restored. Default false. LXD: lxc snapshot --stateful.
                  type: boolean
                expiresAt:
                  description: >-
                    When the snapshot is deleted automatically, such as 2027-01-31T12:00:00Z. Default never. One that a manifest
                    creates after this time is not taken, and stays. LXD: expires_at.
                  type: string
                  format: date-time
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
            status:
              description: What the controllers and the member report.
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
                member:
                  description: The member that stores the snapshot, together with its disk. Set by the controller.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow, deletion: warn }
                takenAt:
                  description: When the snapshot was taken; absent until then. It does not contain later writes.
                  type: string
                  format: date-time
                sequence:
                  description: Orders the snapshots that were taken within one second. A later one has a higher value.
                  type: integer
                  format: int64
                  minimum: 0
                capture:
                  description: What the member observed when it took the snapshot.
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
                            x-muster-ref: { kind: StorageVolume }
                            maxLength: 253
                            pattern: ^[a-z0-9][a-z0-9.-]*$
                          snapshot:
                            description: The name of its Snapshot.
                            type: string
                            x-muster-ref: { kind: Snapshot }
                            maxLength: 253
                            pattern: ^[a-z0-9][a-z0-9.-]*$
                conditions:
                  description: >-
                    Placed: it has a member. Ready: it has been taken and is available. VolumesRequested is False if a Snapshot
                    for withVolumes was refused. Expired: a manifest created it after spec.expiresAt, so it is not taken.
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
