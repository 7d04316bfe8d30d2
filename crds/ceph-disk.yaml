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
          description: Whose disk it is.
          jsonPath: .spec.member
        - name: Path
          type: string
          description: The device.
          jsonPath: .spec.path
        - name: OSD
          type: integer
          description: Its number in Ceph.
          jsonPath: .status.osd
        - name: Ready
          type: string
          description: Whether its OSD is up.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          description: What it waits for, or what is wrong.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A disk of a member that holds data of the CephCluster. It has to be empty, and is formatted once. When the object is
            deleted, its data goes to other disks first, and then the disk is made empty. With the annotation
            muster.dev/force-removal set to "true" it does not wait for that, and data that only it has is lost.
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
              description: The uid is written on the disk, which is found by it under any name.
              type: object
            spec:
              description: Which disk.
              type: object
              required: [member, path]
              properties:
                member:
                  description: The name of the Member.
                  type: string
                  minLength: 1
                  maxLength: 253
                path:
                  description: >-
                    The disk or partition, best by a name in /dev/disk/by-id. Cannot be changed.
                  type: string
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
                    The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older
                    than the object's means that the status is not about what the spec says now.
                  type: integer
                  format: int64
                  default: -1
                osd:
                  description: Its number in Ceph, once it has been up. From then on no disk is formatted for it.
                  type: integer
                conditions:
                  description: Ready is True while its OSD is up.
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
