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
          description: >-
            Restores instances, volumes and images that have lost their data from a cluster backup. It never overwrites a disk.
            "muster backup restore" creates it and uploads the content that it asks for. Deleting it cancels it, and so does a
            newer BackupRestore of one of its items.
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
              required: [backup, items]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot be changed; create another BackupRestore
              properties:
                backup:
                  description: The ID of the backup, as shown by "muster backup list".
                  type: string
                  minLength: 1
                  maxLength: 320
                items:
                  description: Entries of the backup's index.json, restored in this order. List images first, then volumes, then instances.
                  type: array
                  maxItems: 1000
                  items:
                    description: An object whose content is in the backup.
                    type: object
                    required: [kind, namespace, name, uid, digest]
                    properties:
                      kind:
                        description: The kind of the object.
                        type: string
                        enum: [Image, StorageVolume, Instance]
                      namespace:
                        description: The namespace of the object.
                        type: string
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      name:
                        description: The name of the object.
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      uid:
                        description: The UID of the object. Another object of the same name is not changed.
                        type: string
                        minLength: 1
                        maxLength: 36
                      digest:
                        description: The digest of the unencrypted content, which the member verifies.
                        type: string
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
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                newPools:
                  description: Shared pools to recreate first. A pool that an online member can still use is not changed.
                  type: array
                  maxItems: 100
                  items:
                    description: The name of a StoragePool.
                    type: string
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
                      image:
                        description: >-
                          The temporary Image in muster-system whose content subresource receives the upload. Deleting that
                          Image fails this item only.
                        type: string
                      failures:
                        description: How often the member has failed to unpack the content. The third failure is final.
                        type: integer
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
