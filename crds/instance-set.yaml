apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: instancesets.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: InstanceSet
    listKind: InstanceSetList
    plural: instancesets
    singular: instanceset
    shortNames: [iset]
    categories: [muster, all]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Desired
          type: integer
          description: The desired number of instances.
          jsonPath: .spec.replicas
        - name: Up-To-Date
          type: integer
          description: The number of instances with the current template.
          jsonPath: .status.updatedReplicas
        - name: Ready
          type: integer
          description: The number of ready instances.
          jsonPath: .status.readyReplicas
        - name: Message
          type: string
          description: What it is waiting for.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: data, loss: the disks of its replicas }
          description: >-
            Maintains a number of instances from one template. When the template changes, they are deleted with their root disks
            and recreated, one at a time, unless updateStrategy.type is InPlace.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always InstanceSet.
              type: string
            metadata:
              description: Its instances are named NAME-0, NAME-1 and so on.
              type: object
            spec:
              description: The desired instances.
              type: object
              required: [replicas, template]
              properties:
                replicas:
                  description: >-
                    The number of instances, 0 to 1000. Lowering it stops those with the highest numbers, and keeps their disks
                    for a later scale-up. With the update strategy Replace, it deletes them.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                template:
                  description: The template for each instance.
                  type: object
                  required: [spec]
                  properties:
                    metadata:
                      description: Metadata for each instance.
                      type: object
                      properties:
                        labels:
                          description: Its labels. The label muster.dev/instance-set is added, with the name of the set.
                          type: object
                          maxProperties: 64
                          additionalProperties:
                            description: The value of the label.
                            type: string
                            x-muster-ref: none
                            maxLength: 63
                    spec:
                      description: >-
                        An Instance spec, validated as one; see "kubectl explain instance.spec". A PlacementGroup in its placement
                        spreads the instances over the members.
                      type: object
                      x-muster-ref: { embeds: InstanceSpec }
                      maxProperties: 100
                      x-kubernetes-preserve-unknown-fields: true
                mustSurvive:
                  description: >-
                    Declares that enough replicas must keep running, or be healed, whichever member fails. The
                    condition Survivable reports whether that would be so, and a plan reports a change that ends it. It does
                    not change placement or healing.
                  type: object
                  properties:
                    loss:
                      description: What may fail; default Member. FailureDomain means all members of any one failure domain.
                      type: string
                      enum: [Member, FailureDomain]
                    minReplicas:
                      description: The number of replicas that must be left; default 1.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000
                updateStrategy:
                  description: How a change of the template reaches the instances.
                  type: object
                  x-kubernetes-validations:
                    - rule: "!self.?withVolumes.orValue(false) || self.?type.orValue('') != 'Replace'"
                      message: withVolumes needs the type InPlace
                    - rule: "self.?onFailure.orValue('') != 'Restore' || self.?type.orValue('') != 'Replace'"
                      message: onFailure Restore needs the type InPlace
                  properties:
                    type:
                      description: >-
                        InPlace: each instance is changed, and restarted if the change needs it. It keeps its root disk, so the
                        image, the type and the pool cannot change. Replace declares the root disks disposable: each instance is
                        deleted and recreated. The default is like InPlace, but allows maxSurge and refuses a change of cloudInit,
                        which would not run again.
                      type: string
                      enum: [Replace, InPlace]
                    onFailure:
                      description: >-
                        What follows if an instance is not ready within progressDeadlineSeconds. Halt, the default: no other is
                        changed until it is ready or the template changes. Restore: every changed instance gets back its former
                        spec and disks, from a snapshot, and loses what it has written since.
                      type: string
                      enum: [Halt, Restore]
                    withVolumes:
                      description: >-
                        Whether Restore includes the volumes that only the instance writes, as it does by default. True also
                        makes Restore the default of onFailure.
                      type: boolean
                    maxUnavailable:
                      description: >-
                        How many instances may be unavailable during a rollout: a number up to 1000, or a percentage of replicas,
                        rounded down. Default 1. It can be 0 only with maxSurge; without, a percentage allows at least 1.
                      x-kubernetes-int-or-string: true
                    maxSurge:
                      description: >-
                        How many temporary instances are added during a rollout: a number up to 1000, or a percentage of replicas,
                        rounded up. Default 0. Not supported with InPlace or volumeClaimTemplates.
                      x-kubernetes-int-or-string: true
                paused:
                  description: >-
                    Holds rollouts and restarts. The set still scales, with the template of its last complete rollout. A rollback
                    that has begun continues. Default false.
                  type: boolean
                restartedAt:
                  description: >-
                    Any string, such as the time. Each change restarts the running instances within the limits of updateStrategy,
                    and keeps their disks. Removing the field has no effect. Set by "muster rollout restart".
                  type: string
                  x-muster-ref: none
                  minLength: 1
                  maxLength: 64
                minReadySeconds:
                  description: How long an updated instance must stay ready before the rollout continues. Default 0.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 86400
                progressDeadlineSeconds:
                  description: >-
                    How long an updated instance may take to become ready. After that, the set reports
                    ProgressDeadlineExceeded and keeps waiting, unless updateStrategy.onFailure is Restore. Default 600.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 86400
                revisionHistoryLimit:
                  description: >-
                    How many former templates are kept for "muster rollout undo". Default 10. Fewer are kept if they exceed 256 KiB
                    together.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 100
                volumeClaimTemplates:
                  description: >-
                    StorageVolumes to create for each instance, named CLAIM-INSTANCE, such as data-web-0. A disk device of the
                    template attaches one by naming the claim in disk.volume. The volumes outlive the instances and the set, and an
                    existing volume with that name is used as it is. Cannot be changed.
                  type: array
                  maxItems: 8
                  items:
                    description: The template of one volume per instance.
                    type: object
                    required: [metadata, spec]
                    properties:
                      metadata:
                        description: Metadata for each volume.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the claim.
                            type: string
                            x-muster-ref: none
                            maxLength: 63
                      spec:
                        description: These fields of a StorageVolume spec.
                        type: object
                        required: [pool]
                        properties:
                          pool:
                            description: The StoragePool of the volumes.
                            type: string
                            x-muster-ref: { kind: StoragePool, right: restriction, deletion: warn }
                            maxLength: 253
                          size:
                            description: The size limit of each volume, such as 20GiB. Default unlimited.
                            type: string
                            x-muster-ref: none
                            maxLength: 32
                          contentType:
                            description: filesystem, the default, or block for virtual machines.
                            type: string
                            enum: [filesystem, block]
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
                requestedBy:
                  description: >-
                    The user who last changed the spec. The audit log has the deletions of replicas under that user.
                  type: string
                  x-muster-ref: none
                profileLimits:
                  description: >-
                    Internal. The profiles of its templates that a user who may not get all Secrets and ConfigMaps has named.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: What a profile that is created later may reference.
                    type: object
                    required: [name]
                    properties:
                      name:
                        description: The name of the Profile.
                        type: string
                        x-muster-ref: { kind: Profile }
                      uid:
                        description: The UID of the Profile that had this name then, to which no limit applies.
                        type: string
                        x-muster-ref: none
                      readable:
                        description: What the user who named the profile could get, at most 100 entries.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: Secret/NAME or ConfigMap/NAME. The name * stands for all.
                          type: string
                          x-muster-ref: none
                replicas:
                  description: The current number of instances, without those that a scale-down has stopped.
                  type: integer
                  format: int32
                updatedReplicas:
                  description: The number of instances that have the current template.
                  type: integer
                  format: int32
                readyReplicas:
                  description: The number of instances that are running and ready. A stopped or frozen instance does not count.
                  type: integer
                  format: int32
                selector:
                  description: The label selector of the instances.
                  type: string
                  x-muster-ref: none
                stableHash:
                  description: The hash of the template of the last complete rollout.
                  type: string
                  x-muster-ref: none
                revisions:
                  description: The current template and former ones, oldest first.
                  type: array
                  items:
                    description: One template.
                    type: object
                    required: [revision, hash, createdAt, template]
                    properties:
                      revision:
                        description: Its number. A template that is used again gets a new number.
                        type: integer
                        format: int64
                      hash:
                        description: The value of the label muster.dev/template-hash on its instances.
                        type: string
                        x-muster-ref: none
                      createdAt:
                        description: When it became the current template.
                        type: string
                        format: date-time
                      changeCause:
                        description: The annotation kubernetes.io/change-cause of the set at that time, up to 256 characters.
                        type: string
                        x-muster-ref: none
                      template:
                        description: The value of spec.template.
                        type: object
                        x-muster-ref: { embeds: InstanceTemplate }
                        x-kubernetes-preserve-unknown-fields: true
                rollout:
                  description: The in-place rollout that is in progress, or that failed for the current template.
                  type: object
                  required: [id, hash, phase]
                  properties:
                    id:
                      description: Identifies this attempt. Its snapshots are named INSTANCE.rollout-ID.
                      type: string
                      x-muster-ref: none
                    hash:
                      description: The hash of the template that it rolls out.
                      type: string
                      x-muster-ref: none
                    phase:
                      description: >-
                        Updating, then RollingBack if an instance does not become ready. RolledBack and RollbackFailed are final;
                        the latter keeps the snapshots.
                      type: string
                      enum: [Updating, RollingBack, RolledBack, RollbackFailed]
                    message:
                      description: Why it failed.
                      type: string
                      x-muster-ref: none
                    replicas:
                      description: Internal. The instances that it has begun to change, with what a rollback needs.
                      type: array
                      items:
                        description: One instance, as it was before the change.
                        type: object
                        required: [name, uid, hash]
                        properties:
                          name:
                            description: The name of the instance.
                            type: string
                            x-muster-ref: { kind: Instance }
                          uid:
                            description: The uid of the instance.
                            type: string
                            x-muster-ref: none
                          hash:
                            description: The hash of its former template.
                            type: string
                            x-muster-ref: none
                          overrides:
                            description: The fields of its former spec that differed from that template, as JSON.
                            type: string
                            x-muster-ref: none
                          diskID:
                            description: The disk that its snapshot is of. Absent if it had no disk.
                            type: string
                            x-muster-ref: none
                          wasReady:
                            description: Whether it was ready, so that a rollback waits for it.
                            type: boolean
                          readySince:
                            description: Since when it has been ready with the new template.
                            type: string
                            format: date-time
                          unreadySince:
                            description: When its progress deadline began.
                            type: string
                            format: date-time
                conditions:
                  description: >-
                    Ready is True when the desired number of instances exist, and all have the current template and are ready, or
                    stopped if the template says so. Otherwise it has the progress of the rollout, or why it failed.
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
