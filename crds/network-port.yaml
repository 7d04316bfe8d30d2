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
          description: The instance that has the NIC.
          jsonPath: .spec.instance
        - name: Device
          type: string
          description: The name of the NIC.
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
          description: The instance's member.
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
          x-muster-removal: { holds: nothing }
          description: >-
            One NIC of an instance on a network that spans the members. It reserves the NIC's addresses in the whole cluster,
            across stops and moves. Controllers create and delete it; users only read it.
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
              description: The name is that of the NIC's host-side interface. The labels are the instance's.
              type: object
            spec:
              description: Internal. What the instance requests.
              type: object
              required: [network, instance, device, member, hwaddr]
              properties:
                network:
                  description: The name of the Network.
                  type: string
                  x-muster-ref: { kind: Network, right: none }
                  maxLength: 15
                instance:
                  description: The name of the Instance.
                  type: string
                  x-muster-ref: { kind: Instance, right: none }
                  maxLength: 63
                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                dnsAliases:
                  description: The instance's other DNS names.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items:
                    description: A name in lower case.
                    type: string
                    x-muster-ref: none
                    maxLength: 63
                    pattern: ^[a-z0-9_][a-z0-9_-]*(\.[a-z0-9_][a-z0-9_-]*)*$
                device:
                  description: The NIC's device name in the instance's spec.
                  type: string
                  x-muster-ref: none
                  maxLength: 253
                member:
                  description: The member that the instance is on.
                  type: string
                  x-muster-ref: { kind: Member, right: none, rename: follow }
                  maxLength: 253
                hwaddr:
                  description: The NIC's MAC address.
                  type: string
                  x-muster-ref: none
                  pattern: ^[0-9a-f]{2}(:[0-9a-f]{2}){5}$
                ipv4Address:
                  description: The requested IPv4 address, if any.
                  type: string
                  format: ipv4
                ipv6Address:
                  description: The requested IPv6 address, if any.
                  type: string
                  format: ipv6
                routes:
                  description: The subnets that are routed to the NIC, as granted by the network.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: An IPv4 or IPv6 subnet.
                    type: string
                    maxLength: 43
                    format: cidr
                acls:
                  description: The NetworkACLs that the NIC lists.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a NetworkACL of the same namespace.
                    type: string
                    x-muster-ref: { kind: NetworkACL, right: none }
                    maxLength: 253
                unfiltered:
                  description: Whether the network lets the NIC send from any address.
                  type: boolean
            status:
              description: The allocated addresses. While a new request cannot be met, the port keeps its previous addresses.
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
                hwaddr:
                  description: The allocated MAC address.
                  type: string
                  x-muster-ref: none
                ipv4Address:
                  description: The allocated IPv4 address.
                  type: string
                  x-muster-ref: none
                ipv6Address:
                  description: The allocated IPv6 address.
                  type: string
                  x-muster-ref: none
                routes:
                  description: The allocated subnets; one that overlaps another port's is omitted.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: An IPv4 or IPv6 subnet.
                    type: string
                    x-muster-ref: none
                conditions:
                  description: >-
                    Allocated is True when the port has everything that it requests; otherwise the message gives the cause.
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
