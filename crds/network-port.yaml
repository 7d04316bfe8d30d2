apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkports.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: NetworkPort
    listKind: NetworkPortList
    plural: networkports
    singular: networkport
    shortNames: [nport]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .spec.network
        - jsonPath: .spec.instance
        - jsonPath: .spec.member
      additionalPrinterColumns:
        - name: Network
          type: string
          description: The network that it is on.
          jsonPath: .spec.network
        - name: Instance
          type: string
          description: Whose card it is.
          jsonPath: .spec.instance
        - name: Device
          type: string
          description: The name of the card.
          jsonPath: .spec.device
        - name: IPv4
          type: string
          description: Its IPv4 address.
          jsonPath: .status.ipv4Address
        - name: IPv6
          type: string
          description: Its IPv6 address.
          jsonPath: .status.ipv6Address
        - name: Member
          type: string
          description: Where the instance is.
          jsonPath: .spec.member
        - name: MAC
          type: string
          description: Its MAC address.
          jsonPath: .status.hwaddr
          priority: 1
        - name: Message
          type: string
          description: Why it lacks an address.
          jsonPath: .status.conditions[?(@.type=="Allocated")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            One card of an instance on a network that spans the members. It holds the card's addresses, which nobody else
            in the cluster has, through stops and moves. Controllers make and remove it; people only read it.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always NetworkPort.
              type: string
            metadata:
              description: The name is that of the card's end on its member. The labels are those of the instance.
              type: object
            spec:
              description: What the instance asks for.
              type: object
              required: [network, instance, device, member, hwaddr]
              properties:
                network:
                  description: The name of the Network.
                  type: string
                  maxLength: 15
                instance:
                  description: The name of the Instance.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                device:
                  description: The name of the card among its devices.
                  type: string
                  maxLength: 253
                member:
                  description: The member that the instance is on.
                  type: string
                  maxLength: 253
                hwaddr:
                  description: The card's MAC address.
                  type: string
                  pattern: ^[0-9a-f]{2}(:[0-9a-f]{2}){5}$
                ipv4Address:
                  description: The IPv4 address that it wants, if a certain one.
                  type: string
                  format: ipv4
                ipv6Address:
                  description: The IPv6 address that it wants, if a certain one.
                  type: string
                  format: ipv6
                routes:
                  description: The subnets behind it that the network grants.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: An IPv4 or IPv6 subnet.
                    type: string
                    maxLength: 43
                    format: cidr
                acls:
                  description: The NetworkACLs that the card names.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a NetworkACL of the same namespace.
                    type: string
                    maxLength: 253
                unfiltered:
                  description: Whether the network lets it send with any address.
                  type: boolean
            status:
              description: What it has got. While a new wish cannot be met, it keeps what it had.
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
                hwaddr:
                  description: The MAC address that it holds.
                  type: string
                ipv4Address:
                  description: The IPv4 address that it holds.
                  type: string
                ipv6Address:
                  description: The IPv6 address that it holds.
                  type: string
                routes:
                  description: The subnets that it holds; one that overlaps another port's is left out.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: An IPv4 or IPv6 subnet.
                    type: string
                conditions:
                  description: Allocated is True when it has all that it asks for, and else says what is in the way.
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
