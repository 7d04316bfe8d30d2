apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cephdisks.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: CephDisk
    listKind: CephDiskList
    plural: cephdisks
    singular: cephdisk
    shortNames: [osd]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Member
          type: string
          description: The member that has the disk.
          jsonPath: .spec.member
        - name: Path
          type: string
          description: The device.
          jsonPath: .spec.path
        - name: OSD
          type: integer
          description: The OSD number.
          jsonPath: .status.osd
        - name: Ready
          type: string
          description: Whether its OSD is up.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          description: What it is waiting for, or what is wrong.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: state, loss: the data on its disk }
          description: >-
            A member's disk that stores data of the CephCluster. It must be empty, and is formatted once. When the object is
            deleted, its data first moves to other disks, and then the disk is wiped. With the annotation muster.dev/force-removal
            set to "true", deletion does not wait, and data without another copy is lost.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always CephDisk.
              type: string
            metadata:
              description: The uid is written to the disk, so that the disk is found even if its device name changes.
              type: object
            spec:
              description: The disk to use.
              type: object
              required: [member, path]
              properties:
                member:
                  description: The name of the Member.
                  type: string
                  x-muster-ref: { kind: Member, right: none, rename: follow, deletion: warn }
                  minLength: 1
                  maxLength: 253
                path:
                  description: The disk, partition or open LUKS device, preferably by its name in /dev/disk/by-id. Cannot be changed.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                  pattern: ^/dev(/[A-Za-z0-9_][A-Za-z0-9_.:+@=,-]*)+$
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: cannot be changed; add the other disk, and delete this one
            status:
              description: What the members and the controllers report.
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
                osd:
                  description: The OSD number, once the OSD has been up. From then on, no disk is formatted for this object.
                  type: integer
                conditions:
                  description: Ready is True while its OSD is up.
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
