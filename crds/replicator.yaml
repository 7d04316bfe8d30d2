apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: replicators.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Replicator
    listKind: ReplicatorList
    plural: replicators
    singular: replicator
    shortNames: [repl]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          description: The link to the other cluster.
          jsonPath: .spec.cluster
        - name: Schedule
          type: string
          description: The cron schedule.
          jsonPath: .spec.schedule
        - name: Status
          type: string
          description: The state of the last run.
          jsonPath: .status.lastRunStatus
        - name: Last-Run
          type: date
          description: When the last run began.
          jsonPath: .status.lastRunAt
        - name: Lag
          type: date
          description: Age of the oldest copy.
          jsonPath: .status.copiedAt
        - name: Fresh
          type: string
          description: Whether the copies are recent enough.
          jsonPath: .status.conditions[?(@.type=="Fresh")].status
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: Why it is not ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: limit }
          description: >-
            Replicates all instances and volumes of its namespace, which must be the leader, to the standby namespace with the
            same name in a linked cluster. It creates a Transfer for each of them, and deletes nothing in the other cluster.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Replicator.
              type: string
            metadata:
              description: The name is the prefix of its Transfers' names.
              type: object
              properties:
                name:
                  description: Lower-case letters, digits and dashes, beginning with a letter; at most 63.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: The target and schedule.
              type: object
              required: [cluster]
              properties:
                cluster:
                  description: >-
                    The ClusterLink to the other cluster; a namespace can have one replicator for each link. Requires the
                    permission "use" on that link. LXD: cluster.
                  type: string
                  x-muster-ref: { kind: ClusterLink, right: use, deletion: warn }
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                schedule:
                  description: >-
                    The schedule in UTC: five cron fields, or @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly;
                    separate several with ", ". Default: only on request. LXD: schedule.
                  type: string
                  x-muster-ref: none
                  maxLength: 256
                run:
                  description: >-
                    Starts a run each time request changes. LXD: lxc replicator run.
                  type: object
                  required: [request]
                  properties:
                    request:
                      description: Any string, such as the time.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 64
                    restore:
                      description: >-
                        Copies in reverse, into this namespace, which must be a standby. Default false. LXD: --restore.
                      type: boolean
                pool:
                  description: >-
                    The StoragePool for new disks in the other cluster. Default: the one in their devices and that cluster's
                    profiles.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 253
                maxLagSeconds:
                  description: >-
                    The maximum age of the oldest copy before Fresh is False. Default: the time since the second-last scheduled
                    run, plus five minutes; without a schedule there is no limit.
                  type: integer
                  format: int32
                  minimum: 1
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                config:
                  description: >-
                    Free-form keys for your own use; each starts with "user.".
                  type: object
                  maxProperties: 200
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    x-muster-ref: none
                    maxLength: 65536
            status:
              description: What the controller reports.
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
                lastRunStatus:
                  description: >-
                    The state of the last run. Pending: it has never run. Failed: the run was refused, or one of its Transfers
                    failed or has an error; the others continue. LXD: last_run_status.
                  type: string
                  enum: [Pending, Running, Completed, Failed]
                lastRunAt:
                  description: >-
                    When the last run began. LXD: last_run_at.
                  type: string
                  format: date-time
                nextRunAt:
                  description: When the next run is due, if that is within a year.
                  type: string
                  format: date-time
                run:
                  description: >-
                    The last run.
                  type: object
                  required: [id]
                  properties:
                    id:
                      description: >-
                        The spec.request of its Transfers.
                      type: string
                      x-muster-ref: none
                    restore:
                      description: Whether it copies in reverse.
                      type: boolean
                    count:
                      description: The number of its Transfers.
                      type: integer
                      format: int32
                    refusal:
                      description: >-
                        Why it did not begin.
                      type: string
                      x-muster-ref: none
                request:
                  description: The last spec.run.request that was handled.
                  type: string
                  x-muster-ref: none
                capture:
                  description: How the last copies were captured, by the worst of them.
                  type: object
                  properties:
                    consistency:
                      description: >-
                        Instant: its disks are as they were at one instant. Hooks: the same, after the command in spec.backup.before.
                        Torn: the instance ran again before the copy ended. Unknown, or absent: this was not recorded.
                      type: string
                      enum: [Hooks, Instant, Torn, Unknown]
                    missingVolumes:
                      description: The writable volumes that were attached, but were not captured at that instant.
                      type: array
                      maxItems: 1000
                      items:
                        description: The name of a StorageVolume.
                        type: string
                        x-muster-ref: { kind: StorageVolume }
                        maxLength: 253
                copiedAt:
                  description: The point in time of the oldest copy. Absent while something has no copy yet.
                  type: string
                  format: date-time
                conditions:
                  description: >-
                    Ready: the last run has finished without failure. Fresh: no copy is older than allowed.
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
