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
          description: The address that is connected to.
          jsonPath: .spec.listenAddress
        - name: Ready
          type: string
          description: Whether it has its address, and a target that is ready.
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
          description: >-
            Sends connections to an address on to instances of its namespace. With several targets it is a load
            balancer.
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
              description: From where, and to whom.
              type: object
              required: [network, listenAddress, targets]
              x-kubernetes-validations:
                - rule: '!has(self.healthCheck) || has(self.ports)'
                  message: a health check needs ports
              properties:
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                network:
                  description: The Network that the targets are on. Cannot be changed.
                  type: string
                  minLength: 1
                  maxLength: 15
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the network cannot be changed; make a new forward
                listenAddress:
                  description: >-
                    The address that is connected to. The grants of the Network have to allow it. Forwards of one
                    namespace and network may share it if their ports differ. Cannot be changed. LXD: listen_address.
                  type: string
                  maxLength: 45
                  format: ip
                  pattern: ^[0-9A-Fa-f:.]+$
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the listen address cannot be changed; make a new forward
                ports:
                  description: 'What is forwarded. Default: everything, to the same port.'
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
                        message: endPort is not below port, and a range has at most 1000 ports
                    properties:
                      protocol:
                        description: Default TCP.
                        type: string
                        enum: [TCP, UDP]
                      port:
                        description: 'The port of the listen address, or the first of a range. LXD: listen_port.'
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 65535
                      endPort:
                        description: The last port of the range, which has at most 1000.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 65535
                      targetPort:
                        description: >-
                          The one port of the target that all of them lead to. Default: the same. LXD: target_port.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 65535
                targets:
                  description: >-
                    Connections are spread over those that are ready, 100 at most. LXD: target_address, backends.
                  type: array
                  minItems: 1
                  maxItems: 100
                  x-kubernetes-list-type: atomic
                  items:
                    description: Instances of the same namespace.
                    type: object
                    x-kubernetes-validations:
                      - rule: >-
                          [has(self.instance), has(self.instanceSelector), has(self.address)].exists_one(given, given)
                        message: say one of instance, instanceSelector and address
                    properties:
                      instance:
                        description: One instance, by its name.
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                      instanceSelector:
                        description: Those that have these labels; empty means all.
                        type: object
                        properties:
                          matchLabels:
                            description: Labels that they have.
                            type: object
                            maxProperties: 20
                            additionalProperties:
                              description: The value of the label.
                              type: string
                              maxLength: 63
                          matchExpressions:
                            description: Further requirements, all of which they meet.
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
                                  maxLength: 317
                                operator:
                                  description: How it relates to the values.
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
                                    maxLength: 63
                      address:
                        description: The one that has this address on the network.
                        type: string
                        maxLength: 45
                        format: ip
                        pattern: ^[0-9A-Fa-f:.]+$
                healthCheck:
                  description: >-
                    Has each target port tried, and leaves out those that do not answer. Only networks of type ovn serve
                    it. LXD: healthcheck.
                  type: object
                  properties:
                    intervalSeconds:
                      description: How often. Default 10.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3600
                    timeoutSeconds:
                      description: How long an answer may take. Default 5.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3600
                    successCount:
                      description: After how many answers in a row a target is used again. Default 3.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                    failureCount:
                      description: After how many failures in a row it is left out. Default 3.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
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
                targets:
                  description: The instances that connections go to now.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One network card.
                    type: object
                    required: [instance, address, member]
                    properties:
                      instance:
                        description: The name of the Instance.
                        type: string
                      address:
                        description: Its address on the network.
                        type: string
                      member:
                        description: The Member that it runs on.
                        type: string
                conditions:
                  description: Accepted is True while it has its listen address; Ready while it also has a target.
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
