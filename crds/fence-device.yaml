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
          description: The member whose host it powers off.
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
          description: The fence agent.
          jsonPath: .spec.agent
        - name: Ready
          type: string
          description: Whether the device has been verified.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          description: The result of the last test.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: limit }
          description: >-
            A device that can power off a member's host: a BMC, a PDU or a hypervisor. If a member has one, its instances are
            healed only after the device reports that the host is off. Anyone who may write a FenceDevice can run programs as root
            on the leader.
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
              description: The device, and how to control it.
              type: object
              required: [agent]
              x-kubernetes-validations:
                - rule: has(self.member) != has(self.remote)
                  message: set either member, for a member of this cluster, or remote, for a member of a linked cluster
              properties:
                member:
                  description: The name of the Member whose host it powers off.
                  type: string
                  x-muster-ref: { kind: Member, right: none, rename: follow, deletion: warn }
                  minLength: 1
                  maxLength: 253
                remote:
                  description: >-
                    A member of a linked cluster, instead of member. Only spec.failover of that ClusterLink uses such a device.
                  type: object
                  required: [cluster, member]
                  properties:
                    cluster:
                      description: The name of the ClusterLink.
                      type: string
                      x-muster-ref: { kind: ClusterLink, right: use, deletion: warn }
                      minLength: 1
                      maxLength: 63
                    member:
                      description: The name of the Member in that cluster.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 253
                agent:
                  description: >-
                    A program from the package fence-agents, such as fence_ipmilan, or your own with the same interface. It must
                    be installed on every member that can become the leader.
                  type: string
                  x-muster-ref: none
                  pattern: ^fence_[a-z0-9_]{1,60}$
                options:
                  description: >-
                    Options that the agent reads from standard input, such as ip, username and plug, but not the action.
                  type: object
                  maxProperties: 50
                  additionalProperties:
                    description: The value of the option, in one line.
                    type: string
                    x-muster-ref: none
                    maxLength: 4096
                secretName:
                  description: A Secret in the namespace muster-system whose keys are further options, such as password.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, namespace: muster-system, deletion: warn }
                  minLength: 1
                  maxLength: 253
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                group:
                  description: >-
                    Devices of the same member with the same group must all succeed, such as the outlets of two power
                    supplies. A group needs at least two devices. Default none: this device alone switches the host off.
                  type: string
                  x-muster-ref: none
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
            status:
              description: >-
                Ready means that the device reported the host as on while the member was online. Only a Ready device is used.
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
                conditions:
                  description: The conditions that controllers report for this object.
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
