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
          description: The desired number of instances.
          jsonPath: .spec.replicas
        - name: Up-To-Date
          type: integer
          description: The number of instances with the current template.
          jsonPath: .status.updatedReplicas
        - name: Ready
          type: integer
          description: The number of ready instances.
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
            Maintains a number of instances from one template. When the template changes, they are deleted with their root disks
            and recreated, one at a time.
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
              description: Its instances are named NAME-0, NAME-1 and so on.
              type: object
            spec:
              description: The desired instances.
              type: object
              required: [replicas, template]
              properties:
                replicas:
                  description: The number of instances, 0 to 1000. Lowering it deletes those with the highest numbers.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                template:
                  description: The template for each instance.
                  type: object
                  required: [spec]
                  properties:
                    metadata:
                      description: Metadata for each instance.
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
                        An Instance spec, validated as one; see "kubectl explain instance.spec". A PlacementGroup in its placement
                        spreads the instances over the members.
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
                    The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value
                    than the object's generation means that the status is out of date.
                  type: integer
                  format: int64
                  default: -1
                replicas:
                  description: The current number of instances.
                  type: integer
                  format: int32
                updatedReplicas:
                  description: The number of instances that were created from the current template.
                  type: integer
                  format: int32
                readyReplicas:
                  description: The number of instances that match their spec, including those that are stopped on request.
                  type: integer
                  format: int32
                selector:
                  description: The label selector of the instances.
                  type: string
                conditions:
                  description: >-
                    Ready is True when the desired number of instances exist, and all are ready and have the current template.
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
