apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: placementgroups.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: PlacementGroup
    listKind: PlacementGroupList
    plural: placementgroups
    singular: placementgroup
    shortNames: [plg]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Policy
          type: string
          description: spread or compact.
          jsonPath: .spec.policy
        - name: Rigor
          type: string
          description: strict or permissive.
          jsonPath: .spec.rigor
        - name: In-Use
          type: string
          description: Whether something refers to it.
          jsonPath: .status.conditions[?(@.type=="InUse")].status
        - name: Members
          type: string
          description: The members that have instances of the group.
          jsonPath: .status.memberCounts[*].member
          priority: 1
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: What blocks the deletion of the group.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Satisfied
          type: string
          description: Whether its instances are where the policy and the rigor allow.
          jsonPath: .status.conditions[?(@.type=="Satisfied")].status
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            A policy for distributing related instances over the members. Instances refer to the group in
            spec.placement.placementGroup. It applies when an instance is placed. Changing it moves nothing, unless
            spec.autoRepair or the Cluster's rebalancing is on; the condition Satisfied reports a violation.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always PlacementGroup.
              type: string
            metadata:
              description: Instances in the same namespace refer to the group by this name.
              type: object
            spec:
              description: The placement policy.
              type: object
              required: [policy, rigor]
              x-kubernetes-validations:
                - rule: "!has(self.autoRepair) || !self.autoRepair || self.rigor == 'strict'"
                  message: autoRepair needs the rigor strict, because a permissive group is never violated
              properties:
                policy:
                  description: >-
                    spread: on as many members as possible. compact: all on one member. LXD: policy.
                  type: string
                  enum: [spread, compact]
                rigor:
                  description: >-
                    What happens when the policy cannot be met. strict: the instance is not placed, as its Placed condition
                    reports; with spread, that means at most one instance per member. permissive: the next best member is used.
                    Stopped instances also count. LXD: rigor.
                  type: string
                  enum: [strict, permissive]
                scope:
                  description: >-
                    The unit over which instances are spread or packed: member, the default, or failureDomain. Spreading over one
                    also prefers to spread over the other.
                  type: string
                  enum: [member, failureDomain]
                autoRepair:
                  description: >-
                    Whether instances move when a strict group is violated: one at a time, and within their disruption budgets.
                    A move restarts an instance, unless it is live. Without this field, they move only if the Cluster's rebalancing is on.
                  type: boolean
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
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
                usedBy:
                  description: The instances in the group, in alphabetical order.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The name of an Instance in the same namespace.
                    type: string
                    x-muster-ref: none
                memberCounts:
                  description: The number of the group's instances on each member; members without any are omitted.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [member]
                  items:
                    description: The count for one member.
                    type: object
                    required: [member, count]
                    properties:
                      member:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                      count:
                        description: The number of the group's instances on that member, running or not.
                        type: integer
                        format: int32
                conditions:
                  description: >-
                    Satisfied is False while the placed instances of a strict group break its policy. The reason is Violated if no
                    repair is asked for, and otherwise Progressing, RepairWaiting or CannotRepair. InUse is True while an instance
                    refers to the group; deletion waits until then.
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
