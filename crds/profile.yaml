apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: profiles.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Profile
    listKind: ProfileList
    plural: profiles
    singular: profile
    shortNames: [prof]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Used-By
          type: integer
          description: The number of instances that use it.
          jsonPath: .status.usedByCount
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
        - name: CPUs
          type: integer
          description: Its CPU limit.
          jsonPath: .spec.resources.cpus
          priority: 1
        - name: Memory
          type: string
          description: Its memory limit.
          jsonPath: .spec.resources.memory
          priority: 1
        - name: Message
          type: string
          description: What blocks the deletion of the profile.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            Settings that several instances share. A change applies to every instance that uses the profile: immediately if
            possible, otherwise at the instance's next start.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Profile.
              type: string
            metadata:
              description: Instances in the same namespace list this name in spec.profiles.
              type: object
            spec:
              description: The settings.
              type: object
              properties:
                # Generated from instance.yaml by "npm run generate", down to status; do not edit.
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                evacuation:
                  description: >-
                    What happens to the instance when its member is evacuated. auto, the default: refresh-migrate, or stop if it
                    uses host devices. refresh-migrate: copied while it runs, and stopped only for the last changes. migrate:
                    stopped, then moved. live-migrate: a virtual machine with migration.stateful keeps running, as with auto;
                    others use refresh-migrate. stop: shut down until the member is restored. force-stop: the same, but killed.
                    stateful-stop: like stop, but a virtual machine saves its memory state. An instance that no other member can
                    take is stopped. LXD: cluster.evacuate.
                  type: string
                  enum: [auto, migrate, live-migrate, stop, stateful-stop, force-stop, refresh-migrate]
                snapshots:
                  description: Scheduled snapshots.
                  type: object
                  properties:
                    schedule:
                      description: >-
                        The schedule in UTC: five cron fields (minute, hour, day of the month, month, day of the week), or
                        @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly, or @startup for soon after each
                        start; separate several with ", ". LXD:
                        snapshots.schedule.
                      type: string
                      x-muster-ref: none
                      maxLength: 256
                    expiry:
                      description: >-
                        How long each snapshot is kept, such as "7d" or "1w 12H"; the units are S, M, H, d, w, m, y. Default:
                        forever. LXD: snapshots.expiry.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^([0-9]{1,9}[SMHdwmy]( +|$))*$
                    withVolumes:
                      description: Scheduled snapshots include the volumes that only the instance writes. Default true.
                      type: boolean
                    freezeSeconds:
                      description: >-
                        How long the instance may be frozen for any snapshot, backup or copy. One that needs longer is torn. Default 30
                        for each disk of a container, and 7200 for each disk of a VM.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 7200
                    whenStopped:
                      description: >-
                        Also takes snapshots while the instance is stopped. Default false. LXD: snapshots.schedule.stopped.
                      type: boolean
                resources:
                  description: Resource limits.
                  type: object
                  properties:
                    cpus:
                      description: >-
                        The number of CPUs, 1 to 4096. A container is pinned to that many. Default: all of the host's, or 1 for a
                        VM. LXD: limits.cpu.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 4096
                    cpuSet:
                      description: >-
                        The host CPUs that the instance may use, such as "0-3,7". Default: any. LXD: limits.cpu with a set.
                      type: string
                      x-muster-ref: none
                      maxLength: 1024
                      pattern: ^[0-9]+(-[0-9]+)?(,[0-9]+(-[0-9]+)?)*$
                    cpuAllowance:
                      description: >-
                        The instance's CPU share. A percentage applies only under contention: "50%" gets half as much as an
                        instance without an allowance. "25ms/100ms" is a hard limit: that much CPU time in each period. Default
                        100%. LXD: limits.cpu.allowance.
                      type: string
                      x-muster-ref: none
                      pattern: ^([1-9][0-9]{0,3}%|[1-9][0-9]{0,6}ms/([1-9][0-9]{0,2}|1000)ms)$
                    cpuPriority:
                      description: >-
                        The scheduling priority among instances with the same allowance, 0 to 10; default 10. LXD:
                        limits.cpu.priority.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 10
                    memory:
                      description: >-
                        The memory limit: a number with Ki, Mi, Gi, Ti (powers of 1024) or k, M, G, T (powers of 1000), and an
                        optional B: "512Mi", "512MiB", "2GB". Or a percentage of the member's memory, from "1%" to "100%".
                        Default: all of the host's memory, or 1GiB for a virtual machine. LXD: limits.memory.
                      type: string
                      x-muster-ref: none
                      maxLength: 32
                      pattern: ^([0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?|([1-9][0-9]?|100)%)$
                      x-kubernetes-validations:
                        - rule: "!self.matches('^[0-9]{1,6}([.][0-9]+)?B?$')"
                          message: a number without a unit is in bytes, which is too little; add a unit, as in 512MiB
                    softMemory:
                      description: >-
                        A soft memory limit, as a size like that of memory. Above it, the instance is throttled and its memory is
                        reclaimed. Default: none. LXD: limits.memory with limits.memory.enforce=soft.
                      type: string
                      x-muster-ref: none
                      maxLength: 32
                      pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                    hugePages:
                      description: >-
                        Backs a virtual machine's memory with the host's huge pages. Default false; no effect on containers.
                        Requires a grant in hostAccess of the Cluster. LXD: limits.memory.hugepages.
                      type: boolean
                    swap:
                      description: >-
                        The swap limit, in addition to memory: a size, which requires a memory limit; 0 for none; or "unlimited",
                        the default. LXD: limits.memory.swap, where false is 0 and true is unlimited.
                      type: string
                      x-muster-ref: none
                      maxLength: 32
                      pattern: ^([0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?|unlimited)$
                    processes:
                      description: >-
                        The maximum number of processes and threads. Default: a quarter of the limit for all instances on the
                        member, at most 16384. LXD: limits.processes.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 4194304
                cloudInit:
                  description: >-
                    The seed that cloud-init reads at the first boot of the instance. Anyone who can read the object can read
                    its literal fields, so take passwords from a Secret. Images without cloud-init ignore it; with sshKeys or a
                    reference they are not Ready. Where cloud-init runs, the instance is Ready when it has finished without
                    errors.
                  type: object
                  x-kubernetes-validations:
                    - rule: '!has(self.userData) || !has(self.userDataFrom)'
                      message: set userData or userDataFrom, not both
                    - rule: '!has(self.vendorData) || !has(self.vendorDataFrom)'
                      message: set vendorData or vendorDataFrom, not both
                    - rule: '!has(self.networkConfig) || !has(self.networkConfigFrom)'
                      message: set networkConfig or networkConfigFrom, not both
                  properties:
                    userData:
                      description: >-
                        The user data, such as a document that begins with "#cloud-config". LXD: cloud-init.user-data.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                    vendorData:
                      description: >-
                        The vendor data, usually from the cluster's operator; user data overrides it. LXD: cloud-init.vendor-data.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                    networkConfig:
                      description: >-
                        The network configuration. Default for a container: that of the image's templates, else DHCP on each
                        NIC. Default for a VM: DHCP on the first NIC. LXD: cloud-init.network-config.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                    userDataFrom:
                      description: The source of userData, which must be UTF-8 text.
                      type: object
                      x-kubernetes-validations:
                        - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          message: set exactly one of secretKeyRef and configMapKeyRef
                      properties:
                        secretKeyRef:
                          description: A key of a Secret in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the Secret.
                              type: string
                              x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                              type: boolean
                        configMapKeyRef:
                          description: A key of a ConfigMap in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the ConfigMap.
                              type: string
                              x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                              type: boolean
                    vendorDataFrom:
                      description: The source of vendorData, which must be UTF-8 text.
                      type: object
                      x-kubernetes-validations:
                        - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          message: set exactly one of secretKeyRef and configMapKeyRef
                      properties:
                        secretKeyRef:
                          description: A key of a Secret in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the Secret.
                              type: string
                              x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                              type: boolean
                        configMapKeyRef:
                          description: A key of a ConfigMap in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the ConfigMap.
                              type: string
                              x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                              type: boolean
                    networkConfigFrom:
                      description: The source of networkConfig, which must be UTF-8 text.
                      type: object
                      x-kubernetes-validations:
                        - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          message: set exactly one of secretKeyRef and configMapKeyRef
                      properties:
                        secretKeyRef:
                          description: A key of a Secret in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the Secret.
                              type: string
                              x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                              type: boolean
                        configMapKeyRef:
                          description: A key of a ConfigMap in the same namespace.
                          type: object
                          required: [name, key]
                          properties:
                            name:
                              description: The name of the ConfigMap.
                              type: string
                              x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            optional:
                              description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                              type: boolean
                    sshKeys:
                      description: >-
                        Public SSH keys that cloud-init authorizes for the image's default user at the first boot. They
                        add to those of profiles.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: Lines of an authorized_keys file.
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.value) != has(self.valueFrom)
                            message: set exactly one of value and valueFrom
                        properties:
                          value:
                            description: The keys, one on each line.
                            type: string
                            x-muster-ref: none
                            maxLength: 16384
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(([ \t\r]*(#.*)?|(.*[ \t])?(ssh|ecdsa|sk)-\S+[ \t]+AAAA.*)(\n|$))*$')
                                message: each line must be a public SSH key, such as "ssh-ed25519 AAAA...", or a comment
                          valueFrom:
                            description: The source of the keys.
                            type: object
                            x-kubernetes-validations:
                              - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                                message: set exactly one of secretKeyRef and configMapKeyRef
                            properties:
                              secretKeyRef:
                                description: A key of a Secret in the same namespace.
                                type: object
                                required: [name, key]
                                properties:
                                  name:
                                    description: The name of the Secret.
                                    type: string
                                    x-muster-ref:
                                      { kind: Secret, right: get, deletion: warn, restore: require }
                                    maxLength: 253
                                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                                  key:
                                    description: The key.
                                    type: string
                                    x-muster-ref: none
                                    maxLength: 253
                                    pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                                  optional:
                                    description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                                    type: boolean
                              configMapKeyRef:
                                description: A key of a ConfigMap in the same namespace.
                                type: object
                                required: [name, key]
                                properties:
                                  name:
                                    description: The name of the ConfigMap.
                                    type: string
                                    x-muster-ref:
                                      { kind: ConfigMap, right: get, deletion: warn, restore: require }
                                    maxLength: 253
                                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                                  key:
                                    description: The key.
                                    type: string
                                    x-muster-ref: none
                                    maxLength: 253
                                    pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                                  optional:
                                    description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                                    type: boolean
                env:
                  description: >-
                    Environment variables, as in a Pod. They override envFrom and "environment.NAME" in config. A
                    container's first process gets them at its next start, and exec and probes at once. In a VM,
                    only exec and probes get them. An entry replaces that of an earlier profile with the same name.
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: One variable.
                    type: object
                    required: [name]
                    x-kubernetes-validations:
                      - rule: '!has(self.value) || !has(self.valueFrom)'
                        message: set value or valueFrom, not both
                    properties:
                      name:
                        description: The name of the variable.
                        type: string
                        x-muster-ref: none
                        maxLength: 253
                        pattern: ^[A-Za-z_][A-Za-z0-9_.-]*$
                      value:
                        description: >-
                          The value. $(NAME) is replaced by a variable of envFrom or of an earlier entry, and $$ by $.
                          Default: empty.
                        type: string
                        x-muster-ref: none
                        maxLength: 32768
                      valueFrom:
                        description: The source of the value, which must be UTF-8 text without NUL.
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                            message: set exactly one of secretKeyRef and configMapKeyRef
                        properties:
                          secretKeyRef:
                            description: A key of a Secret in the same namespace.
                            type: object
                            required: [name, key]
                            properties:
                              name:
                                description: The name of the Secret.
                                type: string
                                x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                                maxLength: 253
                                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                              key:
                                description: The key.
                                type: string
                                x-muster-ref: none
                                maxLength: 253
                                pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                              optional:
                                description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                                type: boolean
                          configMapKeyRef:
                            description: A key of a ConfigMap in the same namespace.
                            type: object
                            required: [name, key]
                            properties:
                              name:
                                description: The name of the ConfigMap.
                                type: string
                                x-muster-ref:
                                  { kind: ConfigMap, right: get, deletion: warn, restore: require }
                                maxLength: 253
                                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                              key:
                                description: The key.
                                type: string
                                x-muster-ref: none
                                maxLength: 253
                                pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                              optional:
                                description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                                type: boolean
                envFrom:
                  description: >-
                    Secrets and ConfigMaps whose keys all become environment variables, as in a Pod. A later entry
                    overrides an earlier one, and those of profiles come first.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: One Secret or ConfigMap.
                    type: object
                    x-kubernetes-validations:
                      - rule: has(self.secretRef) != has(self.configMapRef)
                        message: set exactly one of secretRef and configMapRef
                    properties:
                      prefix:
                        description: Put before each key.
                        type: string
                        x-muster-ref: none
                        maxLength: 63
                        pattern: ^[A-Za-z_][A-Za-z0-9_.-]*$
                      secretRef:
                        description: A Secret in the same namespace.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the Secret.
                            type: string
                            x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          optional:
                            description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                            type: boolean
                      configMapRef:
                        description: A ConfigMap in the same namespace.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the ConfigMap.
                            type: string
                            x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          optional:
                            description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                            type: boolean
                files:
                  description: >-
                    Directories on a tmpfs, with a file for each key of a Secret or ConfigMap. Their content follows
                    changes atomically; a new directory appears at the next start. Entries with the same path share
                    the directory, where a later file replaces an earlier one, and those of profiles come first. A
                    VM needs its guest agent.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: The files of one Secret or ConfigMap.
                    type: object
                    required: [path]
                    x-kubernetes-validations:
                      - rule: has(self.secretRef) != has(self.configMapRef)
                        message: set exactly one of secretRef and configMapRef
                      - rule: "!self.path.matches('^/((dev|proc|sys|tmp)(/|$)|(var/)?run$)|/[.][.]?(/|$)')"
                        fieldPath: .path
                        message: it cannot be /run, be in /dev, /proc, /sys or /tmp, or contain . or ..; use a directory such as /run/secrets
                    properties:
                      path:
                        description: The absolute path of the directory. It hides what the disk has there.
                        type: string
                        x-muster-ref: none
                        maxLength: 1024
                        pattern: ^(/[-\w.@+]+)+$
                      secretRef:
                        description: A Secret in the same namespace.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the Secret.
                            type: string
                            x-muster-ref: { kind: Secret, right: get, deletion: warn, restore: require }
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          optional:
                            description: If true, a missing Secret or key is skipped. Otherwise it holds the start.
                            type: boolean
                      configMapRef:
                        description: A ConfigMap in the same namespace.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the ConfigMap.
                            type: string
                            x-muster-ref: { kind: ConfigMap, right: get, deletion: warn, restore: require }
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          optional:
                            description: If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
                            type: boolean
                      items:
                        description: 'The keys to use. Default: all, each under its own name.'
                        type: array
                        minItems: 1
                        maxItems: 256
                        x-kubernetes-list-type: atomic
                        items:
                          description: One file.
                          type: object
                          required: [key]
                          properties:
                            key:
                              description: The key.
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            path:
                              description: 'The name of the file, without a directory. Default: the key.'
                              type: string
                              x-muster-ref: none
                              maxLength: 253
                              pattern: ^\.?[-_A-Za-z0-9][-._A-Za-z0-9]*$
                            mode:
                              description: The permissions of this file, in octal digits.
                              type: string
                              x-muster-ref: none
                              pattern: ^0?[0-7]{3}$
                      mode:
                        description: 'The permissions of the files, in octal digits. Default: 0644.'
                        type: string
                        x-muster-ref: none
                        pattern: ^0?[0-7]{3}$
                      uid:
                        description: 'The user ID that owns the files, in the instance. Default: 0.'
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                      gid:
                        description: 'The group ID that owns the files, in the instance. Default: 0.'
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 65535
                readiness:
                  description: >-
                    A readiness probe. The instance is Ready only when it succeeds; it does not affect starting or stopping.
                  type: object
                  properties:
                    command:
                      description: >-
                        A program with its arguments, run as root in the instance, that must exit with 0 within 10 seconds. It is
                        retried at most once a second until it succeeds, and then runs twice a minute.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                    port:
                      description: A TCP port on which something in the instance must be listening.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                backup:
                  description: >-
                    Commands that backups run as root in the instance. "before" and "after" are skipped while the instance is stopped
                    or frozen.
                  type: object
                  properties:
                    before:
                      description: >-
                        A program with its arguments that runs first, for example to dump a database. If it fails, the instance and
                        its volumes are missing from the backup.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                    after:
                      description: >-
                        A program with its arguments that runs once the disks are captured, and also after any failure. It runs
                        again if musterd was stopped before it had finished. Its failure is a Warning Event.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                    timeoutSeconds:
                      description: The time after which "before" or "after" is killed and counts as failed. Default 60.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 900
                    continueOnError:
                      description: Captures the disks even if "before" fails, with a Warning Event. Default false.
                      type: boolean
                    drillCommand:
                      description: >-
                        Replaces the readiness probe in a backup drill, where the instance has no network: a program with its
                        arguments that must exit with 0 within 10 seconds. Default: the readiness probe.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                liveness:
                  description: >-
                    A liveness probe. When it fails repeatedly, the instance is drained, shut down and started again, with the same
                    backoff as after a crash. It is suspended while the instance is frozen, moves, or waits for cloud-init.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.command) || has(self.port)
                      message: set command, port or both
                  properties:
                    command:
                      description: A program with its arguments, run as root in the instance, that must exit with 0 within 10 seconds.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        description: The program, or an argument.
                        type: string
                        x-muster-ref: none
                        maxLength: 4096
                    port:
                      description: A TCP port on which something in the instance must be listening.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                    initialDelaySeconds:
                      description: The time from a start to the first probe. Default 30 for a container, 120 for a VM.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                    periodSeconds:
                      description: The interval between probes. Default 10.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3600
                    failureThreshold:
                      description: The number of consecutive failures that restarts the instance. Default 3.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                boot:
                  description: The start order of a namespace's instances on a member, the shutdown timeout, and a VM's firmware.
                  type: object
                  properties:
                    autostart:
                      description: >-
                        What happens when the instance's host boots. true: the instance starts, even if it was stopped. false: it stays
                        stopped until it is started. Default: it starts if running is true. LXD: boot.autostart.
                      type: boolean
                    restartPolicy:
                      description: >-
                        What happens when the instance exits or powers off by itself. Always: it is restarted. Never: it stays stopped
                        until it is started. OnFailure, only for containers: it stays stopped after the exit code 0 or a poweroff.
                        Default Always. Incus: boot.autorestart.
                      type: string
                      enum: [Always, OnFailure, Never]
                    priority:
                      description: >-
                        When several instances start, move or stop together, those with a higher priority start first and stop
                        last; default 0. Instances with the same priority run in parallel. LXD: boot.autostart.priority.
                      type: integer
                      format: int32
                      minimum: -1000000
                      maximum: 1000000
                    delaySeconds:
                      description: >-
                        How long instances with a lower priority wait after this one has started, 0 to 3600; default 0. LXD:
                        boot.autostart.delay.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                    firmware:
                      description: >-
                        What a virtual machine boots with, from its next start. Default UEFI. BIOS cannot be combined with
                        security.secureBoot. No effect on containers. LXD: security.csm.
                      type: string
                      enum: [UEFI, BIOS]
                    stopSeconds:
                      description: >-
                        How long the instance may take to shut down before it is killed, 0 to 3600; default 30. LXD:
                        boot.host_shutdown_timeout.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 3600
                security:
                  description: Privileges and protections.
                  type: object
                  properties:
                    nesting:
                      description: >-
                        Allows nested containers, including Docker. In a VM's own spec, it allows nested virtualization.
                        Requires a grant in hostAccess of the Cluster. Default false.
                        LXD: security.nesting.
                      type: boolean
                    privileged:
                      description: >-
                        Runs the container with the host's root as its root, which can escape to the host. Requires a grant in
                        hostAccess of the Cluster. Default false: the container's root is an unprivileged user on the host. LXD:
                        security.privileged.
                      type: boolean
                    idmapSize:
                      description: >-
                        How many user and group IDs an unprivileged container has. Its root disk reserves them when it is
                        created, so a higher value needs a copy of the instance. Default 65536. LXD: security.idmap.size.
                      type: integer
                      format: int32
                      minimum: 65536
                      maximum: 16777216
                    interceptMknod:
                      description: >-
                        Lets an unprivileged container create harmless device nodes, such as /dev/null, with mknod. Default false.
                        LXD: security.syscalls.intercept.mknod.
                      type: boolean
                    interceptSetxattr:
                      description: >-
                        Lets an unprivileged container set the attribute trusted.overlay.opaque, which marks a directory of an
                        overlay file system. Default false. LXD: security.syscalls.intercept.setxattr.
                      type: boolean
                    guestSocket:
                      description: >-
                        Gives a container /dev/lxd/sock and /dev/incus/sock from its next start. Through them its root reads
                        its own cloud-init data, user.* keys and devices. Default false. LXD: security.devlxd.
                      type: boolean
                    secureBoot:
                      description: >-
                        Enables UEFI Secure Boot with Microsoft's keys, which sign the boot loaders of the major distributions.
                        Default false; no effect on containers. LXD: security.secureboot.
                      type: boolean
                    protectedFromDeletion:
                      description: >-
                        Refuses the deletion of the instance, and of its namespace. Default false. LXD:
                        security.protection.delete.
                      type: boolean
                    protectedFromStart:
                      description: >-
                        Prevents the instance from starting, regardless of running. A running instance is not stopped. Default
                        false. LXD: security.protection.start.
                      type: boolean
                linux:
                  description: Kernel settings for a container. They apply at its next start.
                  type: object
                  properties:
                    kernelModules:
                      description: >-
                        Kernel modules that the host loads before the container starts. Requires a grant in hostAccess of the Cluster.
                        LXD: linux.kernel_modules.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a module, such as br_netfilter.
                        type: string
                        x-muster-ref: none
                        pattern: ^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$
                    sysctl:
                      description: >-
                        Kernel parameters by name, such as net.ipv4.ip_forward. One that is not namespaced is set for the whole host,
                        and requires a grant in hostAccess of the Cluster. LXD: linux.sysctl.*.
                      type: object
                      maxProperties: 100
                      x-kubernetes-validations:
                        - rule: self.all(name, name.matches('^[a-z][a-z0-9_]{0,15}([.][A-Za-z0-9_-]{1,64}){1,7}$'))
                          message: a name consists of words that are separated by dots, such as net.ipv4.ip_forward
                      additionalProperties:
                        description: The value, on one line.
                        type: string
                        x-muster-ref: none
                        maxLength: 1024
                        pattern: ^[\t -~]+$
                raw:
                  description: Low-level settings for a container. They apply at its next start.
                  type: object
                  properties:
                    idmap:
                      description: >-
                        Host user and group IDs to map into an unprivileged container, one per line: "uid", "gid" or "both", the ID or
                        range on the host, and the ID or range in the container, as in "both 1000 1000". Requires a grant in
                        hostAccess of the Cluster. LXD: raw.idmap.
                      type: string
                      x-muster-ref: none
                      maxLength: 4096
                    lxc:
                      description: >-
                        Lines of "KEY = VALUE" that are appended to the container's LXC configuration. Requires a grant in hostAccess
                        of the Cluster. LXD: raw.lxc.
                      type: string
                      x-muster-ref: none
                      maxLength: 65536
                migration:
                  description: Settings for moves between members.
                  type: object
                  properties:
                    stateful:
                      description: >-
                        Moves a virtual machine live. Default false; no effect on containers. LXD: migration.stateful.
                      type: boolean
                    bandwidth:
                      description: >-
                        The bandwidth limit of a live move, for disk and memory together while the VM runs, such as "500Mbit" or
                        "2Gbit". Default: no limit.
                      type: string
                      x-muster-ref: none
                      maxLength: 16
                      pattern: ^[1-9][0-9]*[MG]bit$
                    maxPauseMilliseconds:
                      description: >-
                        How long a live move may pause the VM before the handover, 100 to 600000; default 10000. After that the
                        move fails, and the VM resumes on the source.
                      type: integer
                      format: int32
                      minimum: 100
                      maximum: 600000
                config:
                  description: >-
                    Additional settings: "environment.NAME" sets an environment variable in the instance, and "user.NAME" is for
                    your own use. Other keys are refused: LXD's keys are either fields here, or not supported. The instance's own
                    value overrides its profiles', and a later profile overrides an earlier one.
                  type: object
                  maxProperties: 500
                  x-muster-served: [environment., user.]
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    x-muster-ref: none
                    maxLength: 1048576
                devices:
                  description: >-
                    Disks, NICs and other devices, by a name of your choice. A device with the same name in a later profile, or in
                    the instance, replaces the earlier one completely.
                  type: object
                  maxProperties: 100
                  additionalProperties:
                    description: One device. Its settings are in the field named after its type.
                    type: object
                    required: [type]
                    properties:
                      type:
                        description: The device type. none masks a profile's device with the same name.
                        type: string
                        enum:
                          [
                            none,
                            disk,
                            nic,
                            unix-char,
                            unix-block,
                            unix-hotplug,
                            usb,
                            gpu,
                            infiniband,
                            proxy,
                            tpm,
                            pci,
                          ]
                        x-muster-served: [none, disk, nic, unix-char, unix-block, usb, gpu, proxy, tpm, pci]
                      config:
                        description: 'Notes for your own use, each named "user.NAME". They have no effect on the device. LXD: user.*.'
                        type: object
                        maxProperties: 64
                        x-muster-served: [user.]
                        additionalProperties:
                          description: The value of the key.
                          type: string
                          x-muster-ref: none
                          maxLength: 4096
                      disk:
                        description: For type disk. Every instance needs one with path "/", its root disk.
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.path) || has(self.volume)
                            message: a disk needs a path, unless it is a volume of the content type block or iso
                          - rule: "self.?path.orValue('') == '/' ? !has(self.source) && !has(self.volume) : has(self.source) != has(self.volume)"
                            message: >-
                              every disk except the root disk, whose path is "/", needs a source or a volume; the root disk has
                              neither
                          - rule: "has(self.source) && self.source == 'tmpfs:' ? has(self.size) : !has(self.size) || self.?path.orValue('') == '/'"
                            message: a tmpfs needs a size, the root disk can have one, and other disks have none
                          - rule: "self.?propagation.orValue('private') == 'private' || self.?source.orValue('').startsWith('/') && !self.?readOnly.orValue(false) && !self.?shifted.orValue(false)"
                            message: >-
                              rslave needs a host directory that is neither readOnly nor shifted, because later mounts would be
                              neither
                          - rule: self.?path.orValue('') == '/' || !(has(self.readLimit) || has(self.writeLimit))
                            message: only the root disk supports read and write limits
                          - rule: self.?source.orValue('') == 'tmpfs:' || !(has(self.mode) || has(self.uid) || has(self.gid))
                            message: only a tmpfs has a mode, a uid or a gid
                        properties:
                          path:
                            description: >-
                              The mount path in the instance. "/" is the root disk. A block or iso volume has none. LXD: path.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/
                          source:
                            description: >-
                              A host directory or file that hostAccess of the Cluster grants, or "tmpfs:" for an in-memory file system
                              that is empty at each start. Every disk except the root disk needs a source or a volume. It cannot be a
                              device node, except one that every container has, such as /dev/null. LXD:
                              source.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^(tmpfs:$|/)
                          volume:
                            description: >-
                              The StorageVolume in the same namespace to attach. Several instances on its member may use it at the
                              same time. LXD: source, with pool.
                            type: string
                            x-muster-ref:
                              { kind: StorageVolume, right: patch, deletion: block, restore: rewrite }
                            minLength: 1
                            maxLength: 253
                          size:
                            description: >-
                              The size limit, in the same format as an instance's memory; it can be changed while the instance
                              runs. A tmpfs requires a size, which counts as memory. A container's root disk can have one on btrfs
                              or with project quotas, and the image counts towards it; default unlimited. A virtual machine's root
                              disk can have one in any pool, default 10GiB, and can only grow. LXD: size.
                            type: string
                            x-muster-ref: none
                            maxLength: 32
                            pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]iB?|[kKMGTPE]B?|B)?$
                          bootPriority:
                            description: >-
                              The boot order of a virtual machine's root disk and its block and iso volumes: highest first, and
                              the root disk first among equals. Default 0; no effect on containers. LXD: boot.priority.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 1000
                          readLimit:
                            description: >-
                              The read limit of the root disk per second: bytes, in the same format as memory, or "200iops". LXD:
                              limits.read.
                            type: string
                            x-muster-ref: none
                            pattern: ^[1-9][0-9]{0,8}([KMG]iB?|[kKMG]B?|B|iops)$
                          writeLimit:
                            description: >-
                              The write limit of the root disk, in the same format. LXD: limits.write.
                            type: string
                            x-muster-ref: none
                            pattern: ^[1-9][0-9]{0,8}([KMG]iB?|[kKMG]B?|B|iops)$
                          mode:
                            description: The mode of a tmpfs, in octal, such as "1777". Default 0755.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-7]{3,4}$
                          uid:
                            description: The owner of a tmpfs in the instance. Default 0.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: The group of a tmpfs in the instance. Default 0.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          readOnly:
                            description: >-
                              Mounts the disk read-only. Default false. LXD: readonly.
                            type: boolean
                          propagation:
                            description: >-
                              With rslave, later mounts below the host directory also appear in the instance. Mounts never
                              propagate to the host. Default private. LXD: propagation.
                            type: string
                            enum: [private, rslave]
                          recursive:
                            description: >-
                              Includes the mounts below the host directory. Default false. LXD: recursive.
                            type: boolean
                          required:
                            description: >-
                              With false, the instance starts even if the host directory is missing, and gets it at a later start.
                              Default true. LXD: required.
                            type: boolean
                          shifted:
                            description: >-
                              Maps file owners so that they are the same in the instance as on the host; root in the instance then
                              creates files owned by the host's root. Default false: the files appear owned by nobody, and the
                              instance has only the permissions of "other". LXD: shift.
                            type: boolean
                          pool:
                            description: >-
                              The StoragePool of the disk. Required for the root disk. LXD: pool.
                            type: string
                            x-muster-ref: { kind: StoragePool, right: restriction, deletion: block }
                            minLength: 1
                            maxLength: 253
                      proxy:
                        description: >-
                          For type proxy: forwards connections between the host and the instance.
                        type: object
                        required: [listen, connect]
                        x-kubernetes-validations:
                          - rule: "!self.?proxyProtocol.orValue(false) || self.listen.startsWith('tcp:') && !self.connect.startsWith('udp:')"
                            message: proxyProtocol needs a proxy that listens on tcp and connects to tcp or unix
                          - rule: "!self.?nat.orValue(false) || self.?bind.orValue('host') == 'host' && !self.?proxyProtocol.orValue(false)"
                            message: nat needs a proxy that listens on the member, without proxyProtocol
                          - rule: "!has(self.mode) || self.listen.startsWith('unix:/')"
                            message: only a proxy that listens on a path has a mode
                        properties:
                          listen:
                            description: >-
                              The listen address: tcp:ADDRESS:PORT, udp:ADDRESS:PORT, unix:PATH or unix:@NAME, with an IPv6
                              address in brackets. PORT may be FIRST-LAST, up to 256 ports. LXD: listen.
                            type: string
                            x-muster-ref: none
                            maxLength: 100
                            pattern: ^((tcp|udp):([0-9.]+|\[[0-9a-f:]+\]):[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?|unix:[/@][^\s]+)$
                          connect:
                            description: >-
                              The address to connect to, in the same format. In a container, 0.0.0.0 stands for its NIC's address,
                              and clients do not count as local; with 127.0.0.1 they do. LXD: connect.
                            type: string
                            x-muster-ref: none
                            maxLength: 100
                            pattern: ^((tcp|udp):([0-9.]+|\[[0-9a-f:]+\]):[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?|unix:[/@][^\s]+)$
                          nat:
                            description: >-
                              Forwards traffic from other hosts with kernel NAT, so that the instance sees the client's address.
                              connect must be the ipv4Address or ipv6Address of one of the instance's NICs, or 0.0.0.0 or [::] for the
                              first of those. Default false. LXD:
                              nat.
                            type: boolean
                          proxyProtocol:
                            description: >-
                              Sends the client's address at the start of each connection (PROXY protocol, version 1). Default
                              false. LXD: proxy_protocol.
                            type: boolean
                          mode:
                            description: >-
                              The mode of the listening socket, in octal. Default 0755. LXD: mode.
                            type: string
                            x-muster-ref: none
                            pattern: ^0?[0-7]{3}$
                          bind:
                            description: >-
                              The side on which the proxy listens; it connects on the other. Default host. The host-side address
                              requires a grant in hostAccess of the Cluster. LXD: bind.
                            type: string
                            enum: [host, instance]
                      gpu:
                        description: >-
                          For type gpu: every GPU of the host that matches all fields here and that hostAccess of the Cluster
                          grants. At least one must match.
                        type: object
                        properties:
                          pci:
                            description: 'The PCI address, such as "0000:01:00.0". LXD: pci.'
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$
                          vendorId:
                            description: >-
                              The vendor ID: four lower-case hexadecimal digits. LXD: vendorid.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}$
                          productId:
                            description: >-
                              The product ID: four lower-case hexadecimal digits. LXD: productid.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}$
                          mode:
                            description: >-
                              The mode of the device nodes, in octal. Default 0660. LXD: mode.
                            type: string
                            x-muster-ref: none
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: >-
                              The owner of the device nodes in the instance. Default 0. LXD: uid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: >-
                              The group of the device nodes in the instance. Default 0. LXD: gid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                      usb:
                        description: >-
                          For type usb: every USB device of the host that matches all fields here and that hostAccess of the
                          Cluster grants, including devices that are plugged in later.
                        type: object
                        properties:
                          vendorId:
                            description: >-
                              The vendor ID: four lower-case hexadecimal digits. LXD: vendorid.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}$
                          productId:
                            description: >-
                              The product ID: four lower-case hexadecimal digits. LXD: productid.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}$
                          serial:
                            description: 'The serial number. LXD: serial.'
                            type: string
                            x-muster-ref: none
                            maxLength: 255
                          required:
                            description: >-
                              Delays the start of the instance until a matching device is present. Default false. LXD: required.
                            type: boolean
                          mode:
                            description: >-
                              The mode of the device nodes, in octal. Default 0660. LXD: mode.
                            type: string
                            x-muster-ref: none
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: >-
                              The owner of the device nodes in the instance. Default 0. LXD: uid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: >-
                              The group of the device nodes in the instance. Default 0. LXD: gid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                      pci:
                        description: >-
                          For type pci: passes a host device that is bound to vfio-pci through to a virtual machine. Requires a
                          grant in hostAccess of the Cluster.
                        type: object
                        required: [address]
                        properties:
                          address:
                            description: 'Such as "0000:01:00.0". LXD: address.'
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$
                      tpm:
                        description: >-
                          For type tpm: an emulated TPM 2.0, whose state is stored with the root disk. For a container, it
                          requires a grant in hostAccess of the Cluster.
                        type: object
                        properties:
                          path:
                            description: >-
                              The device path in a container. Default /dev/tpm0. LXD: path.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/
                          resourceManagerPath:
                            description: >-
                              The resource manager's path in a container. Default /dev/tpmrm0. LXD: pathrm.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/
                      unixDevice:
                        description: For the types unix-char and unix-block.
                        type: object
                        required: [source]
                        x-kubernetes-validations:
                          - rule: "!has(self.dataset) || self.source == '/dev/zfs' && self.?required.orValue(true)"
                            message: a dataset needs the source /dev/zfs, and is always required
                        properties:
                          dataset:
                            description: >-
                              With the source /dev/zfs: a ZFS dataset on the host, in which the container's root may create, mount
                              and snapshot datasets. Requires a grant in hostAccess of the Cluster. LXD: zfs.delegate.
                            type: string
                            x-muster-ref: none
                            maxLength: 255
                            pattern: ^[A-Za-z][A-Za-z0-9_./-]*$
                          source:
                            description: >-
                              The host device, such as /dev/ttyUSB0. Requires a grant in hostAccess of the Cluster. LXD: source.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/dev/.
                          path:
                            description: >-
                              The path in the instance. Default: the same as on the host. LXD: path.
                            type: string
                            x-muster-ref: none
                            maxLength: 4096
                            pattern: ^/
                          required:
                            description: >-
                              With false, the instance starts without the device, and the node is added and removed together with
                              the host's. Default true. LXD: required.
                            type: boolean
                          mode:
                            description: >-
                              The mode of the node, in octal. Default 0660. LXD: mode.
                            type: string
                            x-muster-ref: none
                            pattern: ^0?[0-7]{3}$
                          uid:
                            description: >-
                              The owner of the node in the instance. Default 0. LXD: uid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          gid:
                            description: >-
                              The group of the node in the instance. Default 0. LXD: gid.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                      nic:
                        description: For type nic.
                        type: object
                        required: [network]
                        properties:
                          network:
                            description: >-
                              The Network that it is attached to. LXD: network.
                            type: string
                            x-muster-ref:
                              {
                                kind: Network,
                                right: restriction,
                                rename: follow,
                                deletion: block,
                                restore: require,
                              }
                            minLength: 1
                            maxLength: 15
                          name:
                            description: >-
                              The interface name in the instance, at most 15 characters. Default: the device's name. LXD: name.
                            type: string
                            x-muster-ref: none
                            minLength: 1
                            maxLength: 15
                            pattern: ^[^/\s:]+$
                          hwaddr:
                            description: >-
                              The MAC address, in lower case. Default: a stable address derived from the instance. LXD: hwaddr.
                            type: string
                            x-muster-ref: none
                            pattern: ^[0-9a-f][02468ace](:[0-9a-f]{2}){5}$
                          mtu:
                            description: >-
                              The MTU, in bytes. Default: the network's. LXD: mtu.
                            type: integer
                            format: int32
                            minimum: 68
                            maximum: 9216
                          isolated:
                            description: >-
                              Blocks traffic on the bridge between this NIC and other isolated NICs. Default false. LXD:
                              security.port_isolation.
                            type: boolean
                          acls:
                            description: >-
                              NetworkACLs in the same namespace that apply to this NIC, in addition to those that select the
                              instance. While one is missing, all traffic is dropped. LXD: security.acls.
                            type: array
                            maxItems: 16
                            x-kubernetes-list-type: set
                            items:
                              description: The name of a NetworkACL.
                              type: string
                              x-muster-ref:
                                {
                                  kind: NetworkACL,
                                  right: none,
                                  rename: follow,
                                  deletion: warn,
                                  restore: require,
                                }
                              maxLength: 253
                              pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                          vlan:
                            description: >-
                              The VLAN on the Network's parent interface. Requires a grant in the Network. Default: the Network's
                              VLAN. LXD: vlan.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 4094
                          taggedVlans:
                            description: >-
                              Additional VLANs, whose frames are sent and received tagged, on a Network of type host-bridge.
                              Requires grants in the Network. LXD: vlan.tagged.
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: set
                            items:
                              description: The ID of a VLAN.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 4094
                          queueLength:
                            description: >-
                              The length of the transmit queue, in packets. Default 1000. LXD: queue.tx.length.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 10000
                          hostName:
                            description: >-
                              An alternative name for the host side of a container's NIC. It must begin with "veth", so that it
                              cannot be confused with a host interface. LXD: host_name.
                            type: string
                            x-muster-ref: none
                            pattern: ^veth[a-z0-9-]{1,11}$
                          priority:
                            description: >-
                              The priority of the NIC's packets in the host's queues. Requires a grant in the Network. LXD:
                              limits.priority.
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 65535
                          ipv4Routes:
                            description: >-
                              IPv4 subnets that the host routes to the NIC, and that it may use as source addresses. Requires
                              grants in the Network. LXD: ipv4.routes.
                            type: array
                            maxItems: 16
                            x-kubernetes-list-type: set
                            items:
                              description: A subnet such as 192.0.2.0/28.
                              type: string
                              maxLength: 43
                              format: cidr
                              pattern: ^[0-9.]+/[1-9][0-9]{0,2}$
                          ipv6Routes:
                            description: >-
                              IPv6 subnets that the host routes to the NIC, and that it may use as source addresses. Requires
                              grants in the Network. LXD: ipv6.routes.
                            type: array
                            maxItems: 16
                            x-kubernetes-list-type: set
                            items:
                              description: A subnet such as 2001:db8:1::/64.
                              type: string
                              maxLength: 43
                              format: cidr
                              pattern: ^[0-9a-f:]+/[1-9][0-9]{0,2}$
                          ingressLimit:
                            description: >-
                              The ingress rate limit in bits per second, such as 100Mbit. Excess traffic is dropped. Default: no
                              limit. LXD: limits.ingress.
                            type: string
                            x-muster-ref: none
                            pattern: ^[1-9][0-9]{0,5}[kMGT]bit$
                          egressLimit:
                            description: >-
                              The egress rate limit, in the same format. Both count as at most 100Gbit. LXD: limits.egress.
                            type: string
                            x-muster-ref: none
                            pattern: ^[1-9][0-9]{0,5}[kMGT]bit$
                          ipv4Address:
                            description: >-
                              A reserved IPv4 address in the network's subnet, assigned by DHCP. LXD: ipv4.address.
                            type: string
                            format: ipv4
                            pattern: ^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$
                          ipv6Address:
                            description: >-
                              A reserved IPv6 address in the network's subnet, assigned by DHCPv6. LXD: ipv6.address.
                            type: string
                            format: ipv6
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
                usedByCount:
                  description: The number of instances that use it.
                  type: integer
                  format: int32
                conditions:
                  description: >-
                    Resolved is True when the pools and networks that it refers to exist. InUse is True while an instance uses it.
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
