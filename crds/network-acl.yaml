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
          description: ACLs with a lower priority are evaluated first.
          jsonPath: .spec.priority
        - name: NICs
          type: integer
          description: How many NICs it applies to.
          jsonPath: .status.nics
        - name: Ready
          type: string
          description: Whether everything that it refers to exists.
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
          x-muster-removal: { holds: limit }
          description: >-
            Controls ingress to and egress from instances in its namespace. It applies to the instances that it selects, and to
            the NICs that list it. An ACL in muster-system or default applies to all NICs on the Networks that list it; a
            connection must pass those first, and then the namespace's ACLs.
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
              description: The instances that it applies to, and its rules.
              type: object
              properties:
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                instanceSelector:
                  description: >-
                    Selects instances in the same namespace; the ACL applies to each of their NICs on a bridge or OVN network.
                    Empty selects all. If omitted, the ACL applies only where it is listed.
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
                priority:
                  description: >-
                    If several ACLs apply to a NIC, their rules are evaluated by priority, lowest first, and then by name. Default
                    100.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                ingress:
                  description: >-
                    Connections to the instance. If omitted, this ACL does not affect them. Replies to allowed connections always
                    pass.
                  type: object
                  properties:
                    rules:
                      description: >-
                        Evaluated in order: the first match wins.
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      items:
                        description: An action, and the connections that it applies to.
                        type: object
                        required: [action]
                        x-kubernetes-validations:
                          - rule: >-
                              !has(self.sourcePorts) || (has(self.ports) && self.ports.all(one, !has(one.protocol) || one.protocol
                              in ['TCP', 'UDP']))
                            message: sourcePorts needs ports, all of them TCP or UDP
                        properties:
                          action:
                            description: >-
                              Allow: the packet passes. Drop: it is silently discarded. Reject: the sender gets an immediate
                              error.
                            type: string
                            enum: [Allow, Drop, Reject]
                          description:
                            description: A free-form description.
                            type: string
                            x-muster-ref: none
                            maxLength: 1024
                          from:
                            description: >-
                              The sources; any one may match. Default: all. LXD: source.
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: Instances, addresses or an address set.
                              type: object
                              x-kubernetes-validations:
                                - rule: >-
                                    [has(self.instanceSelector) || has(self.namespaceSelector), has(self.ipBlock),
                                    has(self.addressSet), has(self.ipRange), has(self.external)].exists_one(given, given)
                                  message: set either selectors, ipBlock or addressSet, or else ipRange or external
                              properties:
                                instanceSelector:
                                  description: >-
                                    Instances on the same network with these labels; empty selects all. Without namespaceSelector,
                                    only those in the namespace of the protected instance.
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
                                namespaceSelector:
                                  description: >-
                                    Instances on the same network whose namespaces have these labels; empty selects all.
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
                                ipBlock:
                                  description: A range of addresses, whether or not they belong to instances.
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
                                      description: Subnets to exclude.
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
                                  x-muster-ref: { kind: NetworkAddressSet, right: none, deletion: warn }
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                                ipRange:
                                  description: The addresses from one to another, as "FIRST-LAST".
                                  type: string
                                  x-muster-ref: none
                                  maxLength: 91
                                  pattern: ^[0-9A-Fa-f:.]+-[0-9A-Fa-f:.]+$
                                external:
                                  description: >-
                                    The network's gateway, and each unicast address outside its subnets that is not routed to one of its
                                    NICs. LXD: @external.
                                  type: boolean
                                  enum: [true]
                          ports:
                            description: >-
                              The ports; any one may match. Default: all protocols and ports.
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: A protocol, and its ports or ICMP types.
                              type: object
                              x-kubernetes-validations:
                                - rule: '!has(self.endPort) || (has(self.port) && self.endPort >= self.port)'
                                  message: endPort needs a port, and must not be below it
                                - rule: >-
                                    has(self.protocol) && self.protocol in ['ICMP', 'ICMPv6'] ? !has(self.port) :
                                    !has(self.icmpType)
                                  message: port is for TCP and UDP, and icmpType for ICMP and ICMPv6
                                - rule: '!has(self.icmpCode) || has(self.icmpType)'
                                  message: icmpCode needs an icmpType
                              properties:
                                protocol:
                                  description: Default TCP.
                                  type: string
                                  enum: [TCP, UDP, ICMP, ICMPv6]
                                port:
                                  description: >-
                                    The destination port, or the first of a range. Default: all. LXD: destination_port.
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
                                    The ICMP type, such as 8 (ICMP) or 128 (ICMPv6) for a ping. Default: all. LXD: icmp_type.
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
                              Logs the connections that match this rule on the member. Default false. LXD: state logged.
                            type: boolean
                          localAddresses:
                            description: >-
                              The address at the protected instance's end; any one may match. Default: all. LXD: destination of an
                              ingress rule, source of an egress rule.
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: An address, a subnet, or a range as "FIRST-LAST".
                              type: string
                              x-muster-ref: none
                              maxLength: 91
                              pattern: ^[0-9A-Fa-f:.]+(/[0-9]+|-[0-9A-Fa-f:.]+)?$
                          sourcePorts:
                            description: >-
                              The ports that the connection comes from; any one may match. Needs ports, all of them TCP or UDP.
                              Default: all. LXD: source_port.
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: A port, or a range of them.
                              type: object
                              required: [port]
                              x-kubernetes-validations:
                                - rule: '!has(self.endPort) || self.endPort >= self.port'
                                  message: endPort must not be below port
                              properties:
                                port:
                                  description: The source port, or the first of a range.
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
                          disabled:
                            description: >-
                              Keeps the rule without applying it. Default false. LXD: state disabled.
                            type: boolean
                    defaultAction:
                      description: >-
                        The action if no rule matches. With several ACLs, the strictest applies: Drop, then Reject. Default
                        Reject.
                      type: string
                      enum: [Allow, Drop, Reject]
                    logDefault:
                      description: Logs the connections that match no rule on the member. Default false.
                      type: boolean
                egress:
                  description: >-
                    Connections from the instance. If omitted, this ACL does not affect them. Replies to allowed connections
                    always pass.
                  type: object
                  properties:
                    rules:
                      description: >-
                        Evaluated in order: the first match wins.
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      items:
                        description: An action, and the connections that it applies to.
                        type: object
                        required: [action]
                        x-kubernetes-validations:
                          - rule: >-
                              !has(self.sourcePorts) || (has(self.ports) && self.ports.all(one, !has(one.protocol) || one.protocol
                              in ['TCP', 'UDP']))
                            message: sourcePorts needs ports, all of them TCP or UDP
                        properties:
                          action:
                            description: >-
                              Allow: the packet passes. Drop: it is silently discarded. Reject: the sender gets an immediate
                              error.
                            type: string
                            enum: [Allow, Drop, Reject]
                          description:
                            description: A free-form description.
                            type: string
                            x-muster-ref: none
                            maxLength: 1024
                          to:
                            description: >-
                              The destinations; any one may match. Default: all. LXD: destination.
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: Instances, addresses or an address set.
                              type: object
                              x-kubernetes-validations:
                                - rule: >-
                                    [has(self.instanceSelector) || has(self.namespaceSelector), has(self.ipBlock),
                                    has(self.addressSet), has(self.ipRange), has(self.external)].exists_one(given, given)
                                  message: set either selectors, ipBlock or addressSet, or else ipRange or external
                              properties:
                                instanceSelector:
                                  description: >-
                                    Instances on the same network with these labels; empty selects all. Without namespaceSelector,
                                    only those in the namespace of the protected instance.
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
                                namespaceSelector:
                                  description: >-
                                    Instances on the same network whose namespaces have these labels; empty selects all.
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
                                ipBlock:
                                  description: A range of addresses, whether or not they belong to instances.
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
                                      description: Subnets to exclude.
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
                                  x-muster-ref: { kind: NetworkAddressSet, right: none, deletion: warn }
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                                ipRange:
                                  description: The addresses from one to another, as "FIRST-LAST".
                                  type: string
                                  x-muster-ref: none
                                  maxLength: 91
                                  pattern: ^[0-9A-Fa-f:.]+-[0-9A-Fa-f:.]+$
                                external:
                                  description: >-
                                    The network's gateway, and each unicast address outside its subnets that is not routed to one of its
                                    NICs. LXD: @external.
                                  type: boolean
                                  enum: [true]
                          ports:
                            description: >-
                              The ports; any one may match. Default: all protocols and ports.
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: A protocol, and its ports or ICMP types.
                              type: object
                              x-kubernetes-validations:
                                - rule: '!has(self.endPort) || (has(self.port) && self.endPort >= self.port)'
                                  message: endPort needs a port, and must not be below it
                                - rule: >-
                                    has(self.protocol) && self.protocol in ['ICMP', 'ICMPv6'] ? !has(self.port) :
                                    !has(self.icmpType)
                                  message: port is for TCP and UDP, and icmpType for ICMP and ICMPv6
                                - rule: '!has(self.icmpCode) || has(self.icmpType)'
                                  message: icmpCode needs an icmpType
                              properties:
                                protocol:
                                  description: Default TCP.
                                  type: string
                                  enum: [TCP, UDP, ICMP, ICMPv6]
                                port:
                                  description: >-
                                    The destination port, or the first of a range. Default: all. LXD: destination_port.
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
                                    The ICMP type, such as 8 (ICMP) or 128 (ICMPv6) for a ping. Default: all. LXD: icmp_type.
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
                              Logs the connections that match this rule on the member. Default false. LXD: state logged.
                            type: boolean
                          localAddresses:
                            description: >-
                              The address at the protected instance's end; any one may match. Default: all. LXD: destination of an
                              ingress rule, source of an egress rule.
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: An address, a subnet, or a range as "FIRST-LAST".
                              type: string
                              x-muster-ref: none
                              maxLength: 91
                              pattern: ^[0-9A-Fa-f:.]+(/[0-9]+|-[0-9A-Fa-f:.]+)?$
                          sourcePorts:
                            description: >-
                              The ports that the connection comes from; any one may match. Needs ports, all of them TCP or UDP.
                              Default: all. LXD: source_port.
                            type: array
                            minItems: 1
                            maxItems: 20
                            x-kubernetes-list-type: atomic
                            items:
                              description: A port, or a range of them.
                              type: object
                              required: [port]
                              x-kubernetes-validations:
                                - rule: '!has(self.endPort) || self.endPort >= self.port'
                                  message: endPort must not be below port
                              properties:
                                port:
                                  description: The source port, or the first of a range.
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
                          disabled:
                            description: >-
                              Keeps the rule without applying it. Default false. LXD: state disabled.
                            type: boolean
                    defaultAction:
                      description: >-
                        The action if no rule matches. With several ACLs, the strictest applies: Drop, then Reject. Default
                        Reject.
                      type: string
                      enum: [Allow, Drop, Reject]
                    logDefault:
                      description: Logs the connections that match no rule on the member. Default false.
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
                nics:
                  description: How many NICs it applies to, also of stopped instances.
                  type: integer
                  minimum: 0
                conditions:
                  description: >-
                    Ready is False while an address set that the ACL refers to is missing. A missing set matches nothing in a rule
                    that allows, and everything in a rule that denies.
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
