apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: instancesets.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: InstanceSet
    listKind: InstanceSetList
    plural: instancesets
    singular: instanceset
    shortNames: [iset]
    categories: [muster, all]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Desired
          type: integer
          description: How many are wanted.
          jsonPath: .spec.replicas
        - name: Up-To-Date
          type: integer
          description: How many were made from the present template.
          jsonPath: .status.updatedReplicas
        - name: Ready
          type: integer
          description: How many are ready.
          jsonPath: .status.readyReplicas
        - name: Message
          type: string
          description: What it is waiting for.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            Keeps a number of instances of one template. When the template changes they are deleted, with their root
            disks, and made anew, one after the other.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always InstanceSet.
              type: string
            metadata:
              description: Its instances are called NAME-0, NAME-1 and so on.
              type: object
            spec:
              description: The instances that you want.
              type: object
              required: [replicas, template]
              properties:
                replicas:
                  description: How many, 0 to 1000. When it is lowered, those with the highest numbers are deleted.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                template:
                  description: What each of them is made from.
                  type: object
                  required: [spec]
                  properties:
                    metadata:
                      description: What each has besides its name.
                      type: object
                      properties:
                        labels:
                          description: Its labels. The label muster.dev/instance-set is added, with the name of the set.
                          type: object
                          maxProperties: 64
                          additionalProperties:
                            description: The value of the label.
                            type: string
                            maxLength: 63
                    spec:
                      description: >-
                        The spec of an Instance, and checked as one; see "kubectl explain instance.spec". A
                        PlacementGroup in its placement spreads them over the members.
                      type: object
                      maxProperties: 100
                      x-kubernetes-preserve-unknown-fields: true
            status:
              description: What the controllers report.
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
                replicas:
                  description: How many instances it has.
                  type: integer
                  format: int32
                updatedReplicas:
                  description: How many of them were made from the present template.
                  type: integer
                  format: int32
                readyReplicas:
                  description: How many of them are as their spec wants them, also one that was told to stop.
                  type: integer
                  format: int32
                selector:
                  description: The label selector that finds them.
                  type: string
                conditions:
                  description: Ready is True when it has as many as wanted, all of the present template and ready.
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
