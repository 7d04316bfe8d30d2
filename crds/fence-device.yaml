apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: fencedevices.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: FenceDevice
    listKind: FenceDeviceList
    plural: fencedevices
    singular: fencedevice
    shortNames: [fence]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Member
          type: string
          description: The member whose host it switches off.
          jsonPath: .spec.member
        - name: Cluster
          type: string
          description: The linked cluster, for the host of one of its members.
          jsonPath: .spec.remote.cluster
          priority: 1
        - name: Remote
          type: string
          description: The member of that cluster.
          jsonPath: .spec.remote.member
          priority: 1
        - name: Agent
          type: string
          description: The program that speaks to it.
          jsonPath: .spec.agent
        - name: Ready
          type: string
          description: Whether it is confirmed.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          description: What the last try found.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            Something that can switch the host of a member off: its management controller, a power strip, a hypervisor. The
            instances of a member that has one are healed only when it says that the host is off. Whoever may write one can run
            programs as root on the leader.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always FenceDevice.
              type: string
            metadata:
              description: Several devices of one member are tried in the order of their names, until one device or one whole group works.
              type: object
            spec:
              description: The device, and how to speak to it.
              type: object
              required: [agent]
              x-kubernetes-validations:
                - rule: has(self.member) != has(self.remote)
                  message: name either a member of this cluster in member, or one of a linked cluster in remote
              properties:
                member:
                  description: The name of the Member whose host it switches off.
                  type: string
                  minLength: 1
                  maxLength: 253
                remote:
                  description: Instead of member, one of a linked cluster. Only spec.failover of that ClusterLink uses such a device.
                  type: object
                  required: [cluster, member]
                  properties:
                    cluster:
                      description: The name of the ClusterLink.
                      type: string
                      minLength: 1
                      maxLength: 63
                    member:
                      description: The name of the Member in that cluster.
                      type: string
                      minLength: 1
                      maxLength: 253
                agent:
                  description: >-
                    A program of the package fence-agents, such as fence_ipmilan, or one of your own that behaves alike. It
                    has to be installed on every member that can lead.
                  type: string
                  pattern: ^fence_[a-z0-9_]{1,60}$
                options:
                  description: What the agent reads from standard input, such as ip, username and plug; not the action.
                  type: object
                  maxProperties: 50
                  additionalProperties:
                    description: The value of the option, in one line.
                    type: string
                    maxLength: 4096
                secretName:
                  description: A Secret in the namespace muster-system whose keys are further options, such as password.
                  type: string
                  minLength: 1
                  maxLength: 253
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                group:
                  description: >-
                    Devices of the same member with the same group must all succeed, such as the outlets of two power
                    supplies. A group needs at least two devices. Default none: this device alone switches the host off.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
            status:
              description: Ready says that the device has called its host on while the member was online. Only then is it used.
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
                conditions:
                  description: Statements of controllers about this object. Each has one owner.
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
