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
          description: The action to preview.
          jsonPath: .spec.action
        - name: Member
          type: string
          description: The member that it applies to.
          jsonPath: .spec.member
        - name: Message
          type: string
          description: A summary of the result.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            Previews what an evacuation, a restore, a round of rebalancing, a member's failure or its removal would do now. The
            controllers write the result to the status once, and delete the review after ten minutes, unless a manifest declares it.
            Nothing else changes.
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
              description: Any name, or use generateName.
              type: object
            spec:
              description: What to preview.
              type: object
              required: [action]
              x-kubernetes-validations:
                - rule: has(self.member) == (self.action != 'Rebalance' && !has(self.failureDomain))
                  message: Rebalance takes no member, and every other action needs one, or a failureDomain for Fail
                - rule: "!has(self.failureDomain) || self.action == 'Fail'"
                  message: only Fail takes a failureDomain
                - rule: "!has(self.mode) || self.action == 'Evacuate'"
                  message: only Evacuate takes a mode
              properties:
                action:
                  description: The action; Fail simulates a member that stops responding.
                  type: string
                  enum: [Evacuate, Restore, Rebalance, Fail, Remove]
                member:
                  description: The name of the Member.
                  type: string
                  x-muster-ref: { kind: Member, right: none }
                  maxLength: 253
                failureDomain:
                  description: For Fail, in place of member. All members of this failure domain fail at once.
                  type: string
                  x-muster-ref: none
                  maxLength: 253
                mode:
                  description: >-
                    Overrides spec.evacuation of every instance. LXD: lxc cluster evacuate --action.
                  type: string
                  enum: [auto, migrate, live-migrate, stop, stateful-stop, force-stop, refresh-migrate]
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
                        x-muster-ref: { kind: Instance, form: key }
                      action:
                        description: >-
                          Move to another member; Stop, Save, Kill or Start in place; or Stay unchanged. After a failure: Heal on
                          another member, or be Down. Delete, if the removal of its member is forced.
                        type: string
                        enum: [Move, Stop, Save, Kill, Start, Stay, Heal, Down, Delete]
                      to:
                        description: The member that it moves to, or is healed on.
                        type: string
                        x-muster-ref: { kind: Member }
                      message:
                        description: The reason, the progress, or what it is waiting for.
                        type: string
                        x-muster-ref: none
                      reason:
                        description: Why it is Down, in CamelCase.
                        type: string
                        x-muster-ref: none
                      disk:
                        description: What it is healed from, as in status.healed.disk of an Instance.
                        type: string
                        enum: [Shared, Standby, Image, Source]
                      copiedAt:
                        description: The time of the standby copy that it is healed from. For one that is Down, that of a copy which counts.
                        type: string
                        format: date-time
                      backup:
                        description: For one that is Down, the newest backup that has all its disks and outlasts the failure.
                        type: object
                        properties:
                          id:
                            description: The ID of that backup. Absent if there is none.
                            type: string
                            x-muster-ref: none
                          takenAt:
                            description: When that backup started.
                            type: string
                            format: date-time
                          problem:
                            description: Why a newer backup of the instance does not count.
                            type: string
                            x-muster-ref: none
                      stopped:
                        description: For Fail, true if the instance is not meant to run anyway.
                        type: boolean
                counts:
                  description: The number of instances for each action, counting all instances.
                  type: object
                  additionalProperties:
                    description: The number of instances.
                    type: integer
                loss:
                  description: For Fail, the consequences for the whole cluster.
                  type: object
                  required: [members, keepRunning, outages]
                  properties:
                    members:
                      description: The members that fail.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a Member.
                        type: string
                        x-muster-ref: { kind: Member }
                    keepRunning:
                      description: The number of running instances that are not affected.
                      type: integer
                    outages:
                      description: The number of instances that are meant to run, and would be Down.
                      type: integer
                    forwards:
                      description: The NetworkForwards that would have no target left; the first 1000.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The forward, as NAMESPACE/NAME.
                        type: string
                        x-muster-ref: { kind: NetworkForward, form: key }
                    unmet:
                      description: The instances and sets whose spec.mustSurvive covers this failure and is not met; the first 1000.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The workload, as KIND NAMESPACE/NAME.
                        type: string
                        x-muster-ref: none
                obstacles:
                  description: >-
                    What blocks a removal, and is lost if the removal is forced. For an evacuation, the instances that it leaves
                    down or on the member, unless their evacuation mode asks for that. For Rebalance, the violated placement groups
                    that the moves do not repair.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One sentence.
                    type: string
                    x-muster-ref: none
                quorumProblem:
                  description: >-
                    Why the evacuation would be refused without ignoreQuorum, the failure would lose quorum, or the removal would
                    wait.
                  type: string
                  x-muster-ref: none
                conditions:
                  description: Ready is True once the result is written.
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
