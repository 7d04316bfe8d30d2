apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkforwards.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: NetworkForward
    listKind: NetworkForwardList
    plural: networkforwards
    singular: networkforward
    shortNames: [fwd]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Network
          type: string
          description: The network of the targets.
          jsonPath: .spec.network
        - name: Listen
          type: string
          description: The listen address.
          jsonPath: .spec.listenAddress
        - name: Ready
          type: string
          description: Whether it has its address and a ready target.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          description: What is wrong, or a summary of the rules.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            Forwards connections from an address to instances in its namespace. With several targets, it is a load balancer.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always NetworkForward.
              type: string
            metadata:
              description: Any name.
              type: object
            spec:
              description: The listen address, ports and targets.
              type: object
              required: [network, listenAddress, targets]
              x-kubernetes-validations:
                - rule: '!has(self.healthCheck) || has(self.ports)'
                  message: a health check needs ports
              properties:
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                network:
                  description: The Network that the targets are on. Cannot be changed.
                  type: string
                  x-muster-ref: { kind: Network, right: restriction, deletion: warn }
                  minLength: 1
                  maxLength: 15
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the network cannot be changed; create a new forward
                listenAddress:
                  description: >-
                    The address that clients connect to. Requires a grant in the Network. Forwards in the same namespace and
                    network may share it if their ports differ. Cannot be changed. LXD: listen_address.
                  type: string
                  maxLength: 45
                  format: ip
                  pattern: ^[0-9A-Fa-f:.]+$
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the listen address cannot be changed; create a new forward
                ports:
                  description: >-
                    The ports to forward. Default: all, each to the same port.
                  type: array
                  minItems: 1
                  maxItems: 20
                  x-kubernetes-list-type: atomic
                  items:
                    description: A port, or a range of them.
                    type: object
                    required: [port]
                    x-kubernetes-validations:
                      - rule: '!has(self.endPort) || (self.endPort >= self.port && self.endPort - self.port < 1000)'
                        message: endPort must not be below port, and a range has at most 1000 ports
                    properties:
                      protocol:
                        description: Default TCP.
                        type: string
                        enum: [TCP, UDP]
                      port:
                        description: >-
                          The listen port, or the first of a range. LXD: listen_port.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 65535
                      endPort:
                        description: The last port of the range, which may have at most 1000 ports.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 65535
                      targetPort:
                        description: >-
                          A single target port for all listen ports. Default: the same as the listen port. LXD: target_port.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 65535
                      targetAddress:
                        description: >-
                          Sends these ports to the instance with this address, instead of the targets. LXD: target_address.
                        type: string
                        maxLength: 45
                        format: ip
                        pattern: ^[0-9A-Fa-f:.]+$
                targets:
                  description: >-
                    Connections are balanced over the ready targets, at most 100. Without targets and ports, the forward only
                    holds its address. LXD: target_address, backends.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: atomic
                  items:
                    description: Instances of the same namespace.
                    type: object
                    x-kubernetes-validations:
                      - rule: >-
                          [has(self.instance), has(self.instanceSelector), has(self.address)].exists_one(given, given)
                        message: set one of instance, instanceSelector and address
                    properties:
                      instance:
                        description: One instance, by its name.
                        type: string
                        x-muster-ref: { kind: Instance, right: none, rename: follow, deletion: warn }
                        maxLength: 253
                        pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                      instanceSelector:
                        description: The instances with these labels; empty selects all.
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
                      address:
                        description: The instance with this address on the network.
                        type: string
                        maxLength: 45
                        format: ip
                        pattern: ^[0-9A-Fa-f:.]+$
                drainSeconds:
                  description: >-
                    How long a target's open TCP connections may continue before it is stopped, counted from when no member sends
                    it new ones. The wait ends early when none is open. Default 10.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 600
                healthCheck:
                  description: >-
                    Probes each target port, and excludes targets that do not respond. Supported only on networks of type ovn.
                    LXD: healthcheck.
                  type: object
                  properties:
                    intervalSeconds:
                      description: The interval between probes. Default 10.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3600
                    timeoutSeconds:
                      description: The timeout of a probe. Default 5.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3600
                    successCount:
                      description: The number of consecutive successes after which a target is used again. Default 3.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                    failureCount:
                      description: The number of consecutive failures after which a target is excluded. Default 3.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                otherPorts:
                  description: >-
                    Also forwards all that ports does not list to the targets, each port to the same. Default false. LXD:
                    target_address in config.
                  type: boolean
                config:
                  description: Free-form keys for your own use; each starts with "user.".
                  type: object
                  maxProperties: 200
                  x-muster-served: [user.]
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    x-muster-ref: none
                    maxLength: 65536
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
                targets:
                  description: The instances that currently receive connections.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One NIC.
                    type: object
                    required: [instance, address, member]
                    properties:
                      instance:
                        description: The name of the Instance.
                        type: string
                        x-muster-ref: { kind: Instance }
                      address:
                        description: Its address on the network.
                        type: string
                        x-muster-ref: none
                      member:
                        description: The Member that it runs on.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                draining:
                  description: Former targets that still run. They get no new connections, and may have open ones.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One NIC.
                    type: object
                    required: [instance, address, revision]
                    properties:
                      instance:
                        description: The name of the Instance.
                        type: string
                        x-muster-ref: { kind: Instance }
                      address:
                        description: Its address on the network.
                        type: string
                        x-muster-ref: none
                      revision:
                        description: The status.revision that removed it from the targets.
                        type: integer
                        format: int64
                revision:
                  description: Increases whenever a target is removed.
                  type: integer
                  format: int64
                members:
                  description: The online members that must acknowledge a removal. Present only while a target is draining.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The name of a Member.
                    type: string
                    x-muster-ref: { kind: Member, rename: follow }
                acknowledged:
                  description: The revision that each member has applied, by member name. Present only while a target is draining.
                  type: object
                  additionalProperties:
                    description: A value of status.revision.
                    type: integer
                    format: int64
                conditions:
                  description: Accepted is True while it has its listen address; Ready while it also has a target.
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
