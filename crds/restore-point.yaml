apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: restorepoints.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: RestorePoint
    listKind: RestorePointList
    plural: restorepoints
    singular: restorepoint
    shortNames: [rpt]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .spec.schedule
      additionalPrinterColumns:
        - name: Taken
          type: string
          description: When the backup started.
          jsonPath: .spec.takenAt
        - name: Contents
          type: string
          description: How many instances and volumes it has, and how many are missing.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            The instances and volumes of one namespace in one finished cluster backup. The cluster creates it, and deletes it with
            the backup or its schedule; users can only read it. An Operation with the action RestoreBackup restores from it.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always RestorePoint.
              type: string
            metadata:
              description: The name is the ID of the backup.
              type: object
            spec:
              description: What the backup has of this namespace.
              type: object
              required: [schedule, takenAt, namespaceUID, items]
              properties:
                schedule:
                  description: The BackupSchedule that took the backup.
                  type: string
                  x-muster-ref: { kind: BackupSchedule, right: none }
                  maxLength: 63
                takenAt:
                  description: When the backup started.
                  type: string
                  format: date-time
                namespaceUID:
                  description: Internal. The UID of this namespace, so that the object is never created in a later one of the same name.
                  type: string
                  x-muster-ref: none
                  maxLength: 36
                inherited:
                  description: >-
                    True if the backup is of a former namespace of the same name, and the annotation muster.dev/inherit-backups of
                    the schedule gives this one access to it.
                  type: boolean
                items:
                  description: The instances and volumes, in the order of their kinds and names.
                  type: array
                  maxItems: 4000
                  x-kubernetes-list-type: atomic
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
                        description: Its name at the time of the backup.
                        type: string
                        x-muster-ref: { kind: [Instance, StorageVolume], right: none, form: withKind }
                        maxLength: 253
                      identity:
                        description: The UID that it had before any rename or restore. Absent in a point of an earlier release.
                        type: string
                        x-muster-ref: none
                        maxLength: 64
                      sizeBytes:
                        description: The size of its packed disk.
                        type: integer
                        format: int64
                        minimum: 0
                      capture:
                        description: How its disk was captured.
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
                      missing:
                        description: True if its disk could not be saved, so that it cannot be restored from this backup.
                        type: boolean
                omittedItems:
                  description: How many more items the backup has than fit into the list. Only an administrator can restore those.
                  type: integer
                  minimum: 1
            status:
              description: What the cluster reports.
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
                conditions:
                  description: Ready is true, and its message counts the items.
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
