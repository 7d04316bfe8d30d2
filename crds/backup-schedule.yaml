apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backupschedules.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: BackupSchedule
    listKind: BackupScheduleList
    plural: backupschedules
    singular: backupschedule
    shortNames: [backup]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: To
          type: string
          description: Where the backups go.
          jsonPath: .spec.to
        - name: Schedule
          type: string
          description: When it runs by itself.
          jsonPath: .spec.schedule
        - name: Last-Run
          type: string
          description: How the last run has ended.
          jsonPath: .status.lastRun.state
        - name: Last-Complete
          type: date
          description: How old the newest complete backup is.
          jsonPath: .status.lastComplete.startedAt
        - name: Message
          type: string
          description: How it stands.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            Has the cluster write backups of itself: the store, the disks of instances, volumes and images. They hold every Secret
            and the key of the authority, so it takes the right to get /muster/v1/backup. Its backups stay when it is deleted.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always BackupSchedule.
              type: string
            metadata:
              description: Its name begins those of its backups.
              type: object
              properties:
                name:
                  description: Small letters, digits and dashes, beginning with a letter; at most 63.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: Where to, when, and how many.
              type: object
              required: [to]
              x-kubernetes-validations:
                - rule: "!self.to.startsWith('/') || has(self.member)"
                  fieldPath: .member
                  message: say on which member the directory is
                - rule: self.to.startsWith('/') != has(self.credentialsSecretName)
                  fieldPath: .credentialsSecretName
                  message: S3 needs credentials, and a directory takes none
              properties:
                to:
                  description: >-
                    A directory that exists on spec.member, such as /mnt/backups, or a bucket of S3 that exists, as
                    https://HOST/BUCKET or https://HOST/BUCKET/FOLDER.
                  type: string
                  maxLength: 1024
                  pattern: ^(/.*|https?://[^/@?#]+/[^/?#][^?#]*)$
                member:
                  description: >-
                    The Member that collects the disks and writes them. A directory needs one. Default: whichever leads.
                  type: string
                  minLength: 1
                  maxLength: 253
                region:
                  description: The region of the bucket. Default us-east-1.
                  type: string
                  maxLength: 64
                  pattern: ^[A-Za-z0-9_-]+$
                credentialsSecretName:
                  description: >-
                    A Secret in muster-system with the keys accessKeyId and secretAccessKey, for S3, and sessionToken if
                    they are temporary. It is read at the start of each backup.
                  type: string
                  minLength: 1
                  maxLength: 253
                keySecretName:
                  description: >-
                    A Secret in muster-system whose key "key" is an identity of age, AGE-SECRET-KEY-1..., to which everything is
                    encrypted. Keep a copy outside of the cluster: there is no restore without it. Default: no encryption.
                  type: string
                  minLength: 1
                  maxLength: 253
                schedule:
                  description: >-
                    When it runs, in UTC: five fields as cron has them, or @hourly, @daily, @weekly, @monthly; several separated
                    by ", ". Default only by hand.
                  type: string
                  maxLength: 256
                keep:
                  description: >-
                    How many complete backups stay. Partial ones are counted apart, and never take the place of a complete one.
                    Default 7.
                  type: integer
                  format: int32
                  minimum: 1
                suspend:
                  description: Whether the schedule rests. A run by hand still happens. Default false.
                  type: boolean
                run:
                  description: Any text, such as the time. Whenever it changes, a backup is made at once.
                  type: string
                  minLength: 1
                  maxLength: 64
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
            status:
              description: What the member that writes the backups reports.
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
                nextRunAt:
                  description: When the next run is due, if that is within a year.
                  type: string
                  format: date-time
                overdueAt:
                  description: >-
                    From when on the newest complete backup is too old: the second run that is due after it. Absent without a
                    schedule.
                  type: string
                  format: date-time
                request:
                  description: The spec.run that was last taken up.
                  type: string
                running:
                  description: The backup that is being written.
                  type: object
                  required: [id, startedAt]
                  properties:
                    id:
                      description: The name of its folder.
                      type: string
                    startedAt:
                      description: When it began.
                      type: string
                      format: date-time
                    message:
                      description: How far it is.
                      type: string
                lastRun:
                  description: The last run that has ended.
                  type: object
                  required: [id, state, startedAt, endedAt, message]
                  properties:
                    id:
                      description: The name of its folder.
                      type: string
                    state:
                      description: >-
                        Complete: everything is written, read back and checked. Partial: so is the store, but something else is
                        missing. Failed: it has left no backup. Interrupted: nor has it, because its member stopped.
                      type: string
                      enum: [Complete, Partial, Failed, Interrupted]
                    startedAt:
                      description: When it began.
                      type: string
                      format: date-time
                    endedAt:
                      description: When it ended.
                      type: string
                      format: date-time
                    message:
                      description: What it holds, or what went wrong.
                      type: string
                    missing:
                      description: The first 20 things that it lacks, each with the reason. The backup itself names all.
                      type: array
                      items:
                        description: One of them.
                        type: string
                lastComplete:
                  description: The newest complete backup.
                  type: object
                  required: [id, startedAt, verifiedAt, sizeBytes]
                  properties:
                    id:
                      description: The name of its folder.
                      type: string
                    startedAt:
                      description: When it began, which is the moment of its store.
                      type: string
                      format: date-time
                    verifiedAt:
                      description: >-
                        When all of it had been read back with the right checksums, and its store loaded into a new database.
                      type: string
                      format: date-time
                    sizeBytes:
                      description: How large its files are, before any encryption.
                      type: integer
                      format: int64
                conditions:
                  description: >-
                    Ready: its last run, if any, has made a complete backup.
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
