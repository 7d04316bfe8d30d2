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
          description: The backup destination.
          jsonPath: .spec.to
        - name: Schedule
          type: string
          description: The cron schedule.
          jsonPath: .spec.schedule
        - name: Last-Run
          type: string
          description: The result of the last run.
          jsonPath: .status.lastRun.state
        - name: Last-Complete
          type: date
          description: Age of the newest complete backup.
          jsonPath: .status.lastComplete.startedAt
        - name: Message
          type: string
          description: The current status.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: state, loss: its restore points }
          description: >-
            Backs up the cluster on a schedule: the store, instance disks, volumes and images. Backups contain every Secret and
            the CA key, so writing a schedule requires permission to get /muster/v1/backup. Deleting a schedule keeps its backups.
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
              description: The name is the prefix of the backups' names.
              type: object
              properties:
                name:
                  description: Lower-case letters, digits and dashes, beginning with a letter; at most 63.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: The destination, schedule and retention.
              type: object
              required: [to]
              x-kubernetes-validations:
                - rule: "!self.to.startsWith('/') || has(self.member)"
                  fieldPath: .member
                  message: a directory needs spec.member
                - rule: self.to.startsWith('/') != has(self.credentialsSecretName)
                  fieldPath: .credentialsSecretName
                  message: S3 needs credentials, and a directory must have none
                - rule: "!self.to.startsWith('/') || !has(self.lockDays)"
                  fieldPath: .lockDays
                  message: only an S3 bucket can lock backups
                - rule: '!has(self.encryption) || !has(self.keySecretName)'
                  fieldPath: .encryption
                  message: a schedule with spec.keySecretName is encrypted; remove one of the two fields
              properties:
                to:
                  description: >-
                    An existing directory on spec.member, such as /mnt/backups, or an existing S3 bucket, as https://HOST/BUCKET
                    or https://HOST/BUCKET/PREFIX.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                  pattern: ^(/.*|https?://[^/@?#]+/[^/?#][^?#]*)$
                member:
                  description: >-
                    The Member that runs the backup. Required for a directory. Default: the leader. In an incremental backup, the
                    other members write their own disks if they can reach the destination.
                  type: string
                  x-muster-ref: { kind: Member, right: none, rename: follow, deletion: warn }
                  minLength: 1
                  maxLength: 253
                region:
                  description: The region of the bucket. Default us-east-1.
                  type: string
                  x-muster-ref: none
                  maxLength: 64
                  pattern: ^[A-Za-z0-9_-]+$
                credentialsSecretName:
                  description: >-
                    A Secret in muster-system with the keys accessKeyId and secretAccessKey, for S3, and sessionToken if
                    they are temporary. It is read at the start of each backup.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, namespace: muster-system, deletion: warn }
                  minLength: 1
                  maxLength: 253
                keySecretName:
                  description: >-
                    A Secret in muster-system whose key "key" is an age identity, AGE-SECRET-KEY-1..., with which backups are
                    encrypted. Keep a copy outside the cluster: backups cannot be restored without it. Required unless
                    spec.encryption is None.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, namespace: muster-system, deletion: warn }
                  minLength: 1
                  maxLength: 253
                encryption:
                  description: >-
                    None writes backups without a key, so that anyone who can read the destination gets every Secret and the CA
                    key. Default: backups are encrypted, and spec.keySecretName is required.
                  type: string
                  enum: [None]
                schedule:
                  description: >-
                    The schedule in UTC: five cron fields, or @hourly, @daily, @weekly, @monthly; separate several with ", ".
                    Default: only on request.
                  type: string
                  x-muster-ref: none
                  maxLength: 256
                keep:
                  description: >-
                    The number of complete backups to keep. Partial backups are counted separately, and never replace a complete
                    one. Default 7, or 1 if keepDaily, keepWeekly or keepMonthly is set.
                  type: integer
                  format: int32
                  minimum: 1
                keepDaily:
                  description: Also keeps the newest backup of each of the last this many days that have one, in UTC.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 10000
                keepWeekly:
                  description: Also keeps the newest backup of each of the last this many weeks that have one. Weeks start on Monday.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 10000
                keepMonthly:
                  description: Also keeps the newest backup of each of the last this many months that have one.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 10000
                lockDays:
                  description: >-
                    After each run, locks all that the retained backups need for at least this many days, and up to a quarter longer,
                    with S3 Object Lock in compliance mode. Nobody can shorten or remove a lock. Default: no locks.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 365
                format:
                  description: >-
                    Incremental: backups share their data in a restic repository. Full: each backup has a file for each disk.
                    The default is status.format. After a change, earlier backups stay readable until they expire.
                  type: string
                  enum: [Incremental, Full]
                namespaces:
                  description: >-
                    Backs up only the disks and images in these namespaces. The store is always included. Default: all.
                  type: array
                  minItems: 1
                  maxItems: 1000
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a namespace.
                    type: string
                    x-muster-ref: { kind: Namespace, right: none, rename: follow, deletion: warn }
                    maxLength: 63
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                selector:
                  description: >-
                    Backs up only the instances, volumes and images with these labels, and the volumes and images that those
                    instances use. Default: all.
                  type: object
                  properties:
                    matchLabels:
                      description: Labels that the objects must have.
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
                suspend:
                  description: Suspends the schedule. Backups can still be requested with spec.run. Default false.
                  type: boolean
                run:
                  description: Any string, such as the time. Each change starts a backup immediately.
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 64
                drill:
                  description: >-
                    Tests the newest backup: restores some of its instances into a temporary namespace without a network, starts
                    them, checks their readiness probes, and deletes them. The result is the condition Restorable.
                  type: object
                  properties:
                    schedule:
                      description: 'When to run a drill, in the format of spec.schedule. Default: only on request.'
                      type: string
                      x-muster-ref: none
                      maxLength: 256
                    sample:
                      description: >-
                        The number of instances in each drill. They take turns in the order of their names. Instances that failed
                        the last drill are tested in addition. Default 1.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 20
                    timeoutSeconds:
                      description: How long a restored instance may take to become ready. Default 300.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3600
                    run:
                      description: Any string, such as the time. Each change starts a drill.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 64
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
            status:
              description: What the member that writes the backups reports.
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
                format:
                  description: >-
                    The format of the next backup. A new schedule is Incremental. One that was created below feature level 4
                    is Full until spec.format changes it.
                  type: string
                  enum: [Incremental, Full]
                unencryptedUntil:
                  description: >-
                    When the schedule got its key. The cluster restores an unencrypted backup only if it is older, because anyone who can
                    write to the destination could forge one. Absent once the last of them has expired.
                  type: string
                  format: date-time
                markedDestination:
                  description: >-
                    Internal. The member and directory that have got the file .muster-backups. A run fails if that file is
                    missing later, as when a disk is not mounted.
                  type: string
                  x-muster-ref: none
                nextRunAt:
                  description: When the next run is due, if that is within a year.
                  type: string
                  format: date-time
                overdueAt:
                  description: >-
                    When the newest complete backup becomes overdue: at the second scheduled run after it. Absent without a
                    schedule.
                  type: string
                  format: date-time
                lockedUntil:
                  description: >-
                    When the first lock on the retained backups ends, as read back from the bucket. Absent unless the newest backup is
                    locked.
                  type: string
                  format: date-time
                versionList:
                  description: The newest locked list of the object versions that the retained backups need.
                  type: object
                  required: [to, path, versionID]
                  properties:
                    to:
                      description: The destination that has it.
                      type: string
                      x-muster-ref: none
                    path:
                      description: Its path in that destination.
                      type: string
                      x-muster-ref: none
                    versionID:
                      description: Its version in the bucket.
                      type: string
                      x-muster-ref: none
                    digest:
                      description: Its SHA-256. Keep it outside the cluster, and pass it as --list-digest after a break-in.
                      type: string
                      maxLength: 71
                      x-muster-ref: none
                tampering:
                  description: >-
                    Present if a run has found that someone else has deleted, overwritten or forged locked backups. It stays until
                    the runs have found no sign for spec.lockDays, or spec.to changes.
                  type: object
                  required: [firstSeenAt, lastSeenAt, message]
                  properties:
                    firstSeenAt:
                      description: When a run first found a sign.
                      type: string
                      format: date-time
                    lastSeenAt:
                      description: When a run last found one.
                      type: string
                      format: date-time
                    message:
                      description: What that run found.
                      type: string
                      maxLength: 2000
                      x-muster-ref: none
                destination:
                  description: What the schedule's member found when it last listed the destination.
                  type: object
                  properties:
                    seenAt:
                      description: When it listed the backups, renewed about every hour. Absent if the last attempt failed.
                      type: string
                      format: date-time
                    remote:
                      description: True for a bucket, and for a directory on NFS, SMB or CephFS. Any other is lost with the member's host.
                      type: boolean
                    problem:
                      description: Why the destination cannot be listed, or that the newest complete backup is no longer there.
                      type: string
                      x-muster-ref: none
                request:
                  description: The last spec.run that was handled.
                  type: string
                  x-muster-ref: none
                running:
                  description: The backup in progress.
                  type: object
                  required: [id, startedAt]
                  properties:
                    id:
                      description: The name of the backup's directory.
                      type: string
                      x-muster-ref: none
                    startedAt:
                      description: When it began.
                      type: string
                      format: date-time
                    message:
                      description: The progress.
                      type: string
                      x-muster-ref: none
                    byteProgress:
                      description: The progress of the disk or image that message names.
                      type: object
                      required: [done]
                      properties:
                        done:
                          description: The bytes so far.
                          type: integer
                          format: int64
                        total:
                          description: All bytes. Absent while that is not known, or if only differences are copied.
                          type: integer
                          format: int64
                    items:
                      description: The progress in disks and images, once they are listed.
                      type: object
                      required: [done, total]
                      properties:
                        done:
                          description: How many are saved, or have failed.
                          type: integer
                          format: int32
                        total:
                          description: How many the backup covers.
                          type: integer
                          format: int32
                lastRun:
                  description: The last finished run.
                  type: object
                  required: [id, state, startedAt, endedAt, message]
                  properties:
                    id:
                      description: The name of the backup's directory.
                      type: string
                      x-muster-ref: none
                    state:
                      description: >-
                        Complete: everything was written, read back and verified. Partial: the store was, but something else is
                        missing. Failed: no backup was written. Interrupted: no backup was written, because the member stopped.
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
                      description: What the backup contains, or what went wrong.
                      type: string
                      x-muster-ref: none
                    missing:
                      description: The first 20 missing items, each with the reason. The backup itself lists all of them.
                      type: array
                      items:
                        description: One entry.
                        type: string
                        x-muster-ref: none
                lastComplete:
                  description: The newest complete backup.
                  type: object
                  required: [id, startedAt, verifiedAt, sizeBytes]
                  properties:
                    id:
                      description: The name of the backup's directory.
                      type: string
                      x-muster-ref: none
                    startedAt:
                      description: When it began, which is the point in time of its store.
                      type: string
                      format: date-time
                    verifiedAt:
                      description: >-
                        When it was verified: all files that it wrote were read back with the right checksums, and the store was loaded into a
                        new database.
                      type: string
                      format: date-time
                    sizeBytes:
                      description: Total size of its files, before deduplication and encryption.
                      type: integer
                      format: int64
                    addedBytes:
                      description: For an incremental backup, how much it has added to the destination.
                      type: integer
                      format: int64
                drill:
                  description: The state of the drills.
                  type: object
                  properties:
                    nextRunAt:
                      description: When the next drill is due, if that is within a year.
                      type: string
                      format: date-time
                    request:
                      description: The last spec.drill.run that was handled.
                      type: string
                      x-muster-ref: none
                    cursor:
                      description: The NAMESPACE/NAME of the instance after which the next sample begins.
                      type: string
                      x-muster-ref: none
                    running:
                      description: The drill in progress.
                      type: object
                      required: [id, startedAt]
                      properties:
                        id:
                          description: Identifies this drill.
                          type: string
                          x-muster-ref: none
                        startedAt:
                          description: When it began.
                          type: string
                          format: date-time
                        repeated:
                          description: It repeats a drill that was interrupted. A second interruption is a failure.
                          type: boolean
                        message:
                          description: The progress.
                          type: string
                          x-muster-ref: none
                    lastRun:
                      description: The last finished drill.
                      type: object
                      required: [state, startedAt, durationSeconds, message]
                      properties:
                        state:
                          description: Skipped means that there was no backup, or no instance in it.
                          type: string
                          enum: [Passed, Failed, Skipped]
                        startedAt:
                          description: When it began.
                          type: string
                          format: date-time
                        durationSeconds:
                          description: How long the whole drill took.
                          type: integer
                          format: int64
                        message:
                          description: A summary of the result.
                          type: string
                          x-muster-ref: none
                        instances:
                          description: The instances that were tested.
                          type: array
                          items:
                            description: The result of one instance.
                            type: object
                            required: [namespace, name, backup, passed, durationSeconds, message]
                            properties:
                              namespace:
                                description: Its namespace in the backup.
                                type: string
                                x-muster-ref: { kind: Namespace }
                              name:
                                description: Its name.
                                type: string
                                x-muster-ref: none
                              backup:
                                description: The ID of the backup from which it was restored.
                                type: string
                                x-muster-ref: none
                              passed:
                                description: Whether it was restored and became ready.
                                type: boolean
                              durationSeconds:
                                description: The time from the start of its restore until it was ready, or had failed.
                                type: integer
                                format: int64
                              message:
                                description: What was checked, or what failed.
                                type: string
                                x-muster-ref: none
                conditions:
                  description: >-
                    Ready is True if the last run, if any, produced a complete backup. Restorable is the result of the last drill,
                    and absent before the first.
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
