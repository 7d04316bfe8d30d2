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
          description: When it runs by itself.
          jsonPath: .spec.schedule
        - name: Status
          type: string
          description: How the last run stands.
          jsonPath: .status.lastRunStatus
        - name: Last-Run
          type: date
          description: When that began.
          jsonPath: .status.lastRunAt
        - name: Lag
          type: date
          description: How old the oldest copy is.
          jsonPath: .status.copiedAt
        - name: Fresh
          type: string
          description: Whether that is young enough.
          jsonPath: .status.conditions[?(@.type=="Fresh")].status
        - name: Description
          type: string
          description: The note for people.
          jsonPath: .spec.description
          priority: 1
        - name: Message
          type: string
          description: What keeps it from being ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            Keeps copies of all instances and volumes of its namespace, which has to be the leader, in the standby namespace of the
            same name in a linked cluster. It makes a Transfer for each of them, and deletes nothing there.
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
              description: Its name begins those of its Transfers.
              type: object
              properties:
                name:
                  description: Small letters, digits and dashes, beginning with a letter; at most 63.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: Where to, and when.
              type: object
              required: [cluster]
              properties:
                cluster:
                  description: >-
                    The ClusterLink to the other cluster; one replicator for each in a namespace. It takes the right "use" on that
                    link. LXD: cluster.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9][a-z0-9.-]*$
                schedule:
                  description: >-
                    When it runs, in UTC: five fields as cron has them, or @hourly, @daily, @midnight, @weekly, @monthly, @annually,
                    @yearly; several separated by ", ". Default only by hand. LXD: schedule.
                  type: string
                  maxLength: 256
                run:
                  description: >-
                    Runs it by hand, once whenever the request changes. LXD: lxc replicator run.
                  type: object
                  required: [request]
                  properties:
                    request:
                      description: >-
                        Any text, such as the time.
                      type: string
                      minLength: 1
                      maxLength: 64
                    restore:
                      description: >-
                        Whether it runs the other way, into this namespace, which has to be a standby. Default false. LXD: --restore.
                      type: boolean
                pool:
                  description: >-
                    The StoragePool there for disks that are new. Default: what their devices and the profiles there say.
                  type: string
                  minLength: 1
                  maxLength: 253
                maxLagSeconds:
                  description: >-
                    How old the oldest copy may be before Fresh is False. Default: since the last run but one that was due, and five
                    minutes; without a schedule there is no limit.
                  type: integer
                  format: int32
                  minimum: 1
                description:
                  description: >-
                    A note for people.
                  type: string
                  maxLength: 1024
                config:
                  description: >-
                    Free-form keys for your own use; each starts with "user.".
                  type: object
                  maxProperties: 200
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    maxLength: 65536
            status:
              description: What the controller reports.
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
                lastRunStatus:
                  description: >-
                    Pending: it never ran. Failed: it was refused, or one of its Transfers has failed or meets an error; the others go
                    on. LXD: last_run_status.
                  type: string
                  enum: [Pending, Running, Completed, Failed]
                lastRunAt:
                  description: >-
                    When the last run began. LXD: last_run_at.
                  type: string
                  format: date-time
                nextRunAt:
                  description: >-
                    When the next one is due, if that is within a year.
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
                    restore:
                      description: >-
                        Whether it goes the other way.
                      type: boolean
                    count:
                      description: >-
                        How many Transfers it has.
                      type: integer
                      format: int32
                    refusal:
                      description: >-
                        Why it did not begin.
                      type: string
                request:
                  description: >-
                    The spec.run.request that was last taken up.
                  type: string
                copiedAt:
                  description: >-
                    The moment that the oldest copy holds. Absent while something has none yet.
                  type: string
                  format: date-time
                conditions:
                  description: >-
                    Ready: its last run has not failed and is not under way. Fresh: no copy is older than it may be.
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
