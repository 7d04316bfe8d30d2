apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkacls.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: NetworkACL
    listKind: NetworkACLList
    plural: networkacls
    singular: networkacl
    shortNames: [acl]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Priority
          type: integer
          description: Lower ones are read first.
          jsonPath: .spec.priority
        - name: Ready
          type: string
          description: Whether all that it names is there.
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
            Says who may connect to instances of its namespace, and to whom they may. It guards the instances that it
            selects, and the network cards that name it. One in muster-system guards all cards of the Networks that name
            it; a connection has to pass those, and then those of the namespace.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always NetworkACL.
              type: string
            metadata:
              description: Any name.
              type: object
            spec:
              description: Whom it guards, and its rules.
              type: object
              properties:
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                instanceSelector:
                  description: >-
                    Instances of the same namespace that it guards, on each of their cards on a bridge or OVN network;
                    empty means all. Left out, it guards only what names it.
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
                priority:
                  description: >-
                    Where several ACLs guard a card, their rules are read by priority, lowest first, then by name.
                    Default 100.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                ingress:
                  description: >-
                    Connections to the instance. Left out, this ACL says nothing about them. Answers to what was allowed
                    always pass.
                  type: object
                  properties:
                    rules:
                      description: 'Read in order: the first that matches decides.'
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      items:
                        description: What to do with which connections.
                        type: object
                        required: [action]
                        properties:
                          action:
                            description: 'Allow: it passes. Drop: it vanishes. Reject: the sender is told at once.'
                            type: string
                            enum: [Allow, Drop, Reject]
                          description:
                            description: A note for people.
                            type: string
                            maxLength: 1024
                          from:
                            description: 'Where it comes from, any of these. Default: anybody. LXD: source.'
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: Instances, a block of addresses or an address set.
                              type: object
                              x-kubernetes-validations:
                                - rule: >-
                                    [has(self.instanceSelector) || has(self.namespaceSelector), has(self.ipBlock),
                                    has(self.addressSet)].exists_one(given, given)
                                  message: say either selectors, or ipBlock, or addressSet
                              properties:
                                instanceSelector:
                                  description: >-
                                    Instances on the same network that have these labels; empty means all. Without
                                    namespaceSelector, those in the namespace of the instance that is guarded.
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
                                namespaceSelector:
                                  description: >-
                                    Instances on the same network whose namespaces have these labels; empty means all.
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
                                ipBlock:
                                  description: Addresses, of instances or not.
                                  type: object
                                  required: [cidr]
                                  properties:
                                    cidr:
                                      description: An IPv4 or IPv6 subnet.
                                      type: string
                                      maxLength: 49
                                      format: cidr
                                      pattern: ^[0-9A-Fa-f:.]+/[0-9]+$
                                    except:
                                      description: Parts of it that are left out.
                                      type: array
                                      maxItems: 20
                                      x-kubernetes-list-type: atomic
                                      items:
                                        description: A subnet within cidr.
                                        type: string
                                        maxLength: 49
                                        format: cidr
                                        pattern: ^[0-9A-Fa-f:.]+/[0-9]+$
                                addressSet:
                                  description: A NetworkAddressSet in the namespace of this ACL.
                                  type: string
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                          ports:
                            description: 'Any of these. Default: all protocols and ports.'
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: A protocol, and which of its ports or types.
                              type: object
                              x-kubernetes-validations:
                                - rule: '!has(self.endPort) || (has(self.port) && self.endPort >= self.port)'
                                  message: endPort needs a port, and is not below it
                                - rule: >-
                                    has(self.protocol) && self.protocol in ['ICMP', 'ICMPv6'] ? !has(self.port) :
                                    !has(self.icmpType)
                                  message: port goes with TCP and UDP, icmpType with ICMP and ICMPv6
                                - rule: '!has(self.icmpCode) || has(self.icmpType)'
                                  message: icmpCode needs an icmpType
                              properties:
                                protocol:
                                  description: Default TCP.
                                  type: string
                                  enum: [TCP, UDP, ICMP, ICMPv6]
                                port:
                                  description: >-
                                    The port that is connected to, or the first of a range. Default: all. LXD:
                                    destination_port.
                                  type: integer
                                  format: int32
                                  minimum: 1
                                  maximum: 65535
                                endPort:
                                  description: The last port of the range.
                                  type: integer
                                  format: int32
                                  minimum: 1
                                  maximum: 65535
                                icmpType:
                                  description: >-
                                    The type of message, such as 8 (ICMP) or 128 (ICMPv6) for a ping. Default: all. LXD:
                                    icmp_type.
                                  type: integer
                                  format: int32
                                  minimum: 0
                                  maximum: 255
                                icmpCode:
                                  description: 'The code within that type. Default: all. LXD: icmp_code.'
                                  type: integer
                                  format: int32
                                  minimum: 0
                                  maximum: 255
                          log:
                            description: >-
                              Whether the member logs the connections that it decides. Default false. LXD: state logged.
                            type: boolean
                    defaultAction:
                      description: >-
                        For what no rule matches. Of several ACLs the strictest counts: Drop, then Reject. Default
                        Reject.
                      type: string
                      enum: [Allow, Drop, Reject]
                    logDefault:
                      description: Whether the member logs what no rule matches. Default false.
                      type: boolean
                egress:
                  description: >-
                    Connections from the instance. Left out, this ACL says nothing about them. Answers to what was
                    allowed always pass.
                  type: object
                  properties:
                    rules:
                      description: 'Read in order: the first that matches decides.'
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      items:
                        description: What to do with which connections.
                        type: object
                        required: [action]
                        properties:
                          action:
                            description: 'Allow: it passes. Drop: it vanishes. Reject: the sender is told at once.'
                            type: string
                            enum: [Allow, Drop, Reject]
                          description:
                            description: A note for people.
                            type: string
                            maxLength: 1024
                          to:
                            description: 'Where it goes, any of these. Default: anybody. LXD: destination.'
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: Instances, a block of addresses or an address set.
                              type: object
                              x-kubernetes-validations:
                                - rule: >-
                                    [has(self.instanceSelector) || has(self.namespaceSelector), has(self.ipBlock),
                                    has(self.addressSet)].exists_one(given, given)
                                  message: say either selectors, or ipBlock, or addressSet
                              properties:
                                instanceSelector:
                                  description: >-
                                    Instances on the same network that have these labels; empty means all. Without
                                    namespaceSelector, those in the namespace of the instance that is guarded.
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
                                namespaceSelector:
                                  description: >-
                                    Instances on the same network whose namespaces have these labels; empty means all.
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
                                ipBlock:
                                  description: Addresses, of instances or not.
                                  type: object
                                  required: [cidr]
                                  properties:
                                    cidr:
                                      description: An IPv4 or IPv6 subnet.
                                      type: string
                                      maxLength: 49
                                      format: cidr
                                      pattern: ^[0-9A-Fa-f:.]+/[0-9]+$
                                    except:
                                      description: Parts of it that are left out.
                                      type: array
                                      maxItems: 20
                                      x-kubernetes-list-type: atomic
                                      items:
                                        description: A subnet within cidr.
                                        type: string
                                        maxLength: 49
                                        format: cidr
                                        pattern: ^[0-9A-Fa-f:.]+/[0-9]+$
                                addressSet:
                                  description: A NetworkAddressSet in the namespace of this ACL.
                                  type: string
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                          ports:
                            description: 'Any of these. Default: all protocols and ports.'
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: A protocol, and which of its ports or types.
                              type: object
                              x-kubernetes-validations:
                                - rule: '!has(self.endPort) || (has(self.port) && self.endPort >= self.port)'
                                  message: endPort needs a port, and is not below it
                                - rule: >-
                                    has(self.protocol) && self.protocol in ['ICMP', 'ICMPv6'] ? !has(self.port) :
                                    !has(self.icmpType)
                                  message: port goes with TCP and UDP, icmpType with ICMP and ICMPv6
                                - rule: '!has(self.icmpCode) || has(self.icmpType)'
                                  message: icmpCode needs an icmpType
                              properties:
                                protocol:
                                  description: Default TCP.
                                  type: string
                                  enum: [TCP, UDP, ICMP, ICMPv6]
                                port:
                                  description: >-
                                    The port that is connected to, or the first of a range. Default: all. LXD:
                                    destination_port.
                                  type: integer
                                  format: int32
                                  minimum: 1
                                  maximum: 65535
                                endPort:
                                  description: The last port of the range.
                                  type: integer
                                  format: int32
                                  minimum: 1
                                  maximum: 65535
                                icmpType:
                                  description: >-
                                    The type of message, such as 8 (ICMP) or 128 (ICMPv6) for a ping. Default: all. LXD:
                                    icmp_type.
                                  type: integer
                                  format: int32
                                  minimum: 0
                                  maximum: 255
                                icmpCode:
                                  description: 'The code within that type. Default: all. LXD: icmp_code.'
                                  type: integer
                                  format: int32
                                  minimum: 0
                                  maximum: 255
                          log:
                            description: >-
                              Whether the member logs the connections that it decides. Default false. LXD: state logged.
                            type: boolean
                    defaultAction:
                      description: >-
                        For what no rule matches. Of several ACLs the strictest counts: Drop, then Reject. Default
                        Reject.
                      type: string
                      enum: [Allow, Drop, Reject]
                    logDefault:
                      description: Whether the member logs what no rule matches. Default false.
                      type: boolean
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
                  description: >-
                    Ready is False while an address set that it names is missing. Until it is there, it holds nobody for
                    a rule that allows, and everybody for one that forbids.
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
