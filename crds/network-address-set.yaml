apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkaddresssets.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: NetworkAddressSet
    listKind: NetworkAddressSetList
    plural: networkaddresssets
    singular: networkaddressset
    shortNames: [addrset]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          description: Whether all of its entries are addresses.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          description: What is wrong, or what it amounts to.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: A list of addresses that rules of the NetworkACLs of its namespace refer to by name.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always NetworkAddressSet.
              type: string
            metadata:
              description: Any name.
              type: object
            spec:
              description: The addresses.
              type: object
              properties:
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                addresses:
                  description: IPv4 and IPv6 may be mixed. An empty set matches nothing.
                  type: array
                  maxItems: 10000
                  x-kubernetes-list-type: set
                  items:
                    description: An address or a subnet.
                    type: string
                    maxLength: 49
                    pattern: ^[0-9A-Fa-f:.]+(/[0-9]{1,3})?$
            status:
              description: What the controllers report.
              type: object
              default: {}
              properties:
                observedGeneration:
                  description: >-
                    The metadata.generation that this was worked out for; -1 until it was looked at for the first time.
                    Older than the object's means that the status is not about what the spec says now.
                  type: integer
                  format: int64
                  default: -1
                conditions:
                  description: Ready is False while an entry is no address; the set then counts as missing.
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
                        description: >-
                          The metadata.generation that this condition was worked out for. Older than the object's means
                          out of date.
                        type: integer
                        format: int64
                        minimum: 0
