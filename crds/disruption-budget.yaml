apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: disruptionbudgets.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: DisruptionBudget
    listKind: DisruptionBudgetList
    plural: disruptionbudgets
    singular: disruptionbudget
    shortNames: [dbud]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Min-Available
          type: integer
          description: The number of instances that must stay available.
          jsonPath: .spec.minAvailable
        - name: Max-Unavailable
          type: integer
          description: The number of instances that may be unavailable.
          jsonPath: .spec.maxUnavailable
        - name: Available
          type: integer
          description: The number of available instances.
          jsonPath: .status.available
        - name: Allowed
          type: integer
          description: The number of further disruptions allowed now.
          jsonPath: .status.disruptionsAllowed
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: limit }
          description: >-
            Limits how many instances of a service may be disrupted at a time by evacuation, restore, kubectl drain and
            rebalancing. An instance is available while it is running, Serving and not moving.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always DisruptionBudget.
              type: string
            metadata:
              description: Any name.
              type: object
            spec:
              description: The instances to protect, and the limit.
              type: object
              required: [selector]
              x-kubernetes-validations:
                - rule: has(self.minAvailable) != has(self.maxUnavailable)
                  message: set either minAvailable or maxUnavailable
              properties:
                selector:
                  description: >-
                    Selects instances in the same namespace; an empty selector selects all. Instances that are stopped by their
                    spec are never counted.
                  type: object
                  properties:
                    matchLabels:
                      description: Labels that the instances must have.
                      type: object
                      maxProperties: 20
                      additionalProperties:
                        description: The value of the label.
                        type: string
                        x-muster-ref: none
                        maxLength: 63
                    matchExpressions:
                      description: Further requirements, all of which must match.
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: atomic
                      items:
                        description: One requirement.
                        type: object
                        required: [key, operator]
                        properties:
                          key:
                            description: The label.
                            type: string
                            x-muster-ref: none
                            maxLength: 317
                          operator:
                            description: How the label relates to the values.
                            type: string
                            enum: [In, NotIn, Exists, DoesNotExist]
                          values:
                            description: For In and NotIn.
                            type: array
                            maxItems: 50
                            x-kubernetes-list-type: atomic
                            items:
                              description: One value.
                              type: string
                              x-muster-ref: none
                              maxLength: 63
                minAvailable:
                  description: The number of instances that must stay available.
                  type: integer
                  format: int32
                  minimum: 0
                maxUnavailable:
                  description: The number of instances that may be unavailable, for any reason.
                  type: integer
                  format: int32
                  minimum: 0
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
                expected:
                  description: The number of instances that are counted.
                  type: integer
                  format: int32
                available:
                  description: The number of those that are available.
                  type: integer
                  format: int32
                disruptionsAllowed:
                  description: The number of further disruptions allowed now.
                  type: integer
                  format: int32
                conditions:
                  description: DisruptionAllowed is True while one more instance may be disrupted.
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
