apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: maintenancereviews.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: MaintenanceReview
    listKind: MaintenanceReviewList
    plural: maintenancereviews
    singular: maintenancereview
    shortNames: [mrev]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Action
          type: string
          description: What is asked about.
          jsonPath: .spec.action
        - name: Member
          type: string
          description: Of which member.
          jsonPath: .spec.member
        - name: Message
          type: string
          description: The answer in short.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A question: what would an evacuation, a restore, a round of rebalancing, the failure of a member or its removal
            do now? The controllers answer once, in the status, and delete the review after ten minutes. Nothing else changes.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always MaintenanceReview.
              type: string
            metadata:
              description: Any name; generateName makes one.
              type: object
            spec:
              description: The question.
              type: object
              required: [action]
              x-kubernetes-validations:
                - rule: has(self.member) == (self.action != 'Rebalance')
                  message: Rebalance takes no member, and every other action needs one
                - rule: "!has(self.mode) || self.action == 'Evacuate'"
                  message: only Evacuate takes a mode
              properties:
                action:
                  description: What would be done; with Fail, the member would fall silent.
                  type: string
                  enum: [Evacuate, Restore, Rebalance, Fail, Remove]
                member:
                  description: The name of the Member that it is about.
                  type: string
                  maxLength: 253
                mode:
                  description: >-
                    Takes the place of spec.evacuation of every instance. LXD: lxc cluster evacuate --action.
                  type: string
                  enum: [auto, migrate, live-migrate, stop, stateful-stop, force-stop, refresh-migrate]
            status:
              description: What the controllers report.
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
                instances:
                  description: What would happen to each instance; the first 1000.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: What happens to one instance.
                    type: object
                    required: [name, action]
                    properties:
                      name:
                        description: The instance, as NAMESPACE/NAME.
                        type: string
                      action:
                        description: >-
                          Move to another member; Stop, Save, Kill or Start where it is; or Stay as it is. After a failure: Heal on
                          another member, or be Down. Delete, where the removal of its member is forced.
                        type: string
                        enum: [Move, Stop, Save, Kill, Start, Stay, Heal, Down, Delete]
                      to:
                        description: The member that it moves to, or is healed on.
                        type: string
                      message:
                        description: Why, how far it is, or what it waits for.
                        type: string
                counts:
                  description: How many instances have each action, of all of them.
                  type: object
                  additionalProperties:
                    description: How many.
                    type: integer
                obstacles:
                  description: What holds a removal up unless it is forced, and is lost then.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One sentence.
                    type: string
                quorumProblem:
                  description: >-
                    Why the evacuation would be refused without ignoreQuorum, the failure would cost the quorum, or the removal
                    would wait.
                  type: string
                conditions:
                  description: Ready is True once it is answered.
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
