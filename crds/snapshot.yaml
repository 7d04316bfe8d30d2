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
          description: What it was taken of.
          jsonPath: .spec.of.name
        - name: Ready
          type: string
          description: Whether it is taken and there.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Expires
          type: string
          description: When it is deleted by itself.
          jsonPath: .spec.expiresAt
        - name: Member
          type: string
          description: The member that has it.
          jsonPath: .status.member
          priority: 1
        - name: Description
          type: string
          description: The note for people.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: What keeps it from being ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            The root disk of an instance, or a StorageVolume, as it was at one moment. It is taken when the object is made,
            also while instances write to it, and goes with the object or with what it is of. To go back to it, name it in
            spec.restore of that; to begin another instance or volume with it, in spec.from of the new one.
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
                "muster snapshot web before" names it web.before; any other name does as well.
              type: object
            spec:
              description: The snapshot that you want.
              type: object
              required: [of]
              x-kubernetes-validations:
                - rule: has(self.renamedFrom) == has(oldSelf.renamedFrom) && (!has(self.renamedFrom) || self.renamedFrom == oldSelf.renamedFrom)
                  fieldPath: .renamedFrom
                  message: what a snapshot was taken as cannot be changed
                - rule: has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from)
                  fieldPath: .from
                  message: where a snapshot comes from cannot be changed
                - rule: '!has(self.from) || !has(self.image)'
                  fieldPath: .from
                  message: a snapshot holds an image or one of another cluster, not both
              properties:
                of:
                  description: What is to be kept as it is now. Cannot be changed.
                  type: object
                  required: [kind, name]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: a snapshot stays one of what it was taken of; make another one
                  properties:
                    kind:
                      description: The kind of that object.
                      type: string
                      enum: [Instance, StorageVolume]
                    name:
                      description: Its name, in the same namespace.
                      type: string
                      minLength: 1
                      maxLength: 253
                image:
                  description: >-
                    The name of an Image of the same namespace, which it holds in place of the disk as it is now. So an
                    instance that is imported gets its snapshots back. The Image may go once the snapshot is taken.
                  type: string
                  minLength: 1
                  maxLength: 253
                from:
                  description: >-
                    Set by a Transfer: a Snapshot in the namespace of the same name in a linked cluster, which it holds in place of the
                    disk as it is now. It takes the right "use" on that link. Cannot be changed.
                  type: object
                  required: [name, uid]
                  properties:
                    cluster:
                      description: >-
                        The ClusterLink. For a linked cluster that writes this, always its own.
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    namespace:
                      description: >-
                        Instead of cluster: the namespace of this cluster that has it.
                      type: string
                      maxLength: 63
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                    name:
                      description: >-
                        Its name there.
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    uid:
                      description: >-
                        Its uid there.
                      type: string
                      maxLength: 64
                    takenAt:
                      description: >-
                        When it was taken there.
                      type: string
                      format: date-time
                renamedFrom:
                  description: >-
                    Set by the controller when an instance is renamed: the Snapshot as which this one was taken. Nothing is taken
                    anew.
                  type: object
                  required: [name, uid, takenAt]
                  properties:
                    name:
                      description: The name that it had.
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9][a-z0-9.-]*$
                    uid:
                      description: The uid that it had.
                      type: string
                      maxLength: 64
                    takenAt:
                      description: When it was taken.
                      type: string
                      format: date-time
                stateful:
                  description: >-
                    Whether it holds the memory of a running virtual machine too, which goes on from that moment when the snapshot
                    is restored. Default false. LXD: lxc snapshot --stateful.
                  type: boolean
                expiresAt:
                  description: >-
                    When it is deleted by itself, such as 2027-01-31T12:00:00Z. Default never. LXD: expires_at.
                  type: string
                  format: date-time
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
            status:
              description: What the controllers and the member report.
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
                member:
                  description: The member that has it, beside the disk that it was taken of. Set by the controller.
                  type: string
                takenAt:
                  description: When it was taken. Absent until then; what is written to the disk later is not in it.
                  type: string
                  format: date-time
                conditions:
                  description: >-
                    Placed: it has a member. Ready: it is taken and there. Each condition says in its message what is missing and
                    what would help.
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
