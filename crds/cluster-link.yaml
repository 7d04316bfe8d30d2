apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterlinks.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: ClusterLink
    listKind: ClusterLinkList
    plural: clusterlinks
    singular: clusterlink
    shortNames: [clink]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Type
          type: string
          description: bidirectional, unidirectional, inbound or public.
          jsonPath: .status.type
        - name: Identity
          type: string
          description: Whether both sides have authenticated each other.
          jsonPath: .status.identityStatus
        - name: Ready
          type: string
          description: Whether at least one remote member responds and trusts this cluster.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          description: The reason of the Ready condition.
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Members
          type: string
          description: Active members of the other cluster, out of all its members.
          jsonPath: .status.activeMembers
        - name: Addresses
          type: string
          description: The other cluster's addresses.
          jsonPath: .status.addresses
          priority: 1
        - name: Message
          type: string
          description: Which members are not Active, or what is missing.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: state, loss: its trust with the other cluster }
          description: >-
            A trust relationship with another cluster. One side issues a token and the other uses it, or both have a pre-shared
            key; each then authenticates the other by a key that is used only for this link. Deleting the link revokes it.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always ClusterLink.
              type: string
            metadata:
              description: The name is this cluster's name for the other one, which logs in here as system:link:NAME.
              type: object
              properties:
                name:
                  description: At most 63 lower-case letters, digits and hyphens.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: The desired link.
              type: object
              x-kubernetes-validations:
                - rule: "(has(self.type) ? self.type : 'bidirectional') == (has(oldSelf.type) ? oldSelf.type : 'bidirectional')"
                  message: the type of a link cannot be changed; create a new link
                - rule: "(has(self.tokenSecret) ? self.tokenSecret : '') == (has(oldSelf.tokenSecret) ? oldSelf.tokenSecret : '')"
                  message: tokenSecret cannot be changed; put another token in that Secret, or create a new link
                - rule: "!has(self.type) || self.type != 'unidirectional' || has(self.tokenSecret) || has(self.preSharedKeySecret) && has(self.addresses)"
                  message: >-
                    a unidirectional link needs tokenSecret, with the token of an inbound link of the other cluster, or
                    preSharedKeySecret and addresses
                - rule: has(self.preSharedKeySecret) == has(oldSelf.preSharedKeySecret)
                  message: preSharedKeySecret cannot be added or removed; create a new link
                - rule: "!has(self.preSharedKeySecret) || !has(self.tokenSecret) && !has(self.tokenExpiry) && !(has(self.type) && self.type == 'public')"
                  message: preSharedKeySecret cannot be combined with tokenSecret, tokenExpiry or the type public
                - rule: "!has(self.type) || !(self.type in ['inbound', 'public']) || !has(self.tokenSecret)"
                  message: tokenSecret is for the types bidirectional and unidirectional
                - rule: "!has(self.type) || !(self.type in ['unidirectional', 'public']) || !has(self.groups)"
                  message: >-
                    groups are only for the types bidirectional and inbound; with the others, the other cluster cannot log in here
                - rule: "!has(self.type) || self.type != 'public' || has(self.addresses)"
                  message: a public link needs addresses
                - rule: "!has(self.type) || self.type != 'inbound' || !has(self.addresses)"
                  message: an inbound link has no addresses, since it never connects to the other cluster
                - rule: "!has(self.fingerprint) || has(self.type) && self.type == 'public'"
                  message: fingerprint is only for the type public; the others get it from the token
                - rule: "!has(self.tokenExpiry) || !has(self.tokenSecret) && !(has(self.type) && self.type == 'public')"
                  message: tokenExpiry is for the side that issues the token
                - rule: "!has(self.failover) || !has(self.type) || self.type == 'bidirectional'"
                  message: failover is only for the type bidirectional, since each side must query the other
              properties:
                type:
                  description: >-
                    bidirectional: each side may log in to the other. unidirectional: this cluster may log in to the other, but
                    not the reverse. inbound: the other end of a unidirectional link, which issues the token. public: this cluster
                    trusts the other's CA and uses only its public resources. Default bidirectional.
                  type: string
                  enum: [bidirectional, unidirectional, inbound, public]
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                addresses:
                  description: >-
                    Addresses of the other cluster, each host:port. Required for the type public, and on at least one side
                    of a link with a pre-shared key. Otherwise set them only if the
                    addresses that the other cluster advertises are unreachable, for example behind NAT; only these are then used.
                  type: array
                  minItems: 1
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: host:port of a remote member.
                    type: string
                    x-muster-ref: none
                    minLength: 3
                    maxLength: 300
                    pattern: ^(\[[0-9A-Fa-f:.%]+\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):[0-9]{1,5}$
                fingerprint:
                  description: >-
                    For the type public: the SHA-256 of the other cluster's CA certificate, in hex. Set it to confirm the value in
                    status.fingerprint. Later CAs are fetched from the other cluster.
                  type: string
                  x-muster-ref: none
                  pattern: ^[0-9a-f]{64}$
                tokenSecret:
                  description: >-
                    The name of a Secret in namespace muster-system whose key "token" contains the token that the other cluster
                    issued for this link. Omit it on the issuing side. The Secret may be deleted once the link is active.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, namespace: muster-system }
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                preSharedKeySecret:
                  description: >-
                    The name of a Secret in namespace muster-system whose entry "key" contains a random key of 32 to 1024
                    characters. Two clusters whose links have the same key become linked without a token; at least one needs
                    addresses. A key serves one link, once; the Ready condition reports a missing, weak or used key. Setting it
                    requires permission to read that Secret.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, namespace: muster-system }
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                tokenExpiry:
                  description: >-
                    How long the token is valid after the link is created: a number and one of the units S, M, H, d and w. Default
                    15d.
                  type: string
                  x-muster-ref: none
                  pattern: ^[1-9][0-9]{0,3}[SMHdw]$
                groups:
                  description: >-
                    The RBAC groups that the other cluster belongs to in this cluster. Default none, which gives it no
                    permissions. Listing a group requires permission to impersonate it. Not for type unidirectional or public.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: set
                  x-kubernetes-validations:
                    - rule: self.all(group, !group.startsWith('system:'))
                      message: groups that begin with "system:" are reserved; bind roles to a group with another name
                  items:
                    description: The name of a group, which does not begin with "system:".
                    type: string
                    x-muster-ref: none
                    minLength: 1
                    maxLength: 253
                liveMoves:
                  description: >-
                    Allows live moves of virtual machines over this link, if the other side allows them too. The other cluster
                    then sees their memory, and a local QEMU reads data from that cluster. Default false.
                  type: boolean
                failover:
                  description: >-
                    Lets this cluster power off every member of the other cluster when it stops responding, using FenceDevices
                    with spec.remote. It then promotes the standby namespaces whose leaders name this cluster as their heir
                    (failover target).
                  type: object
                  required: [afterSeconds]
                  properties:
                    afterSeconds:
                      description: How long all members of the other cluster must be unreachable.
                      type: integer
                      format: int32
                      minimum: 30
                    maxAgeSeconds:
                      description: >-
                        Failover does not begin while any replica that would start is older than this. Default 86400 (one day).
                      type: integer
                      format: int32
                      minimum: 60
                config:
                  description: Free-form keys for your own use; each starts with "user.".
                  type: object
                  maxProperties: 200
                  x-muster-served: [user.]
                  additionalProperties:
                    description: The value of the key.
                    type: string
                    x-muster-ref: none
                    maxLength: 65536
            status:
              description: What the controllers report.
              type: object
              properties:
                observedGeneration:
                  description: >-
                    The metadata.generation that this status describes. A lower value
                    than the object's generation means that the status is out of date.
                  type: integer
                  format: int64
                type:
                  description: The effective type, also if the spec sets none.
                  type: string
                  x-muster-ref: none
                tokenSecret:
                  description: >-
                    While the link is pending: the Secret in namespace muster-system whose key "token" must be given to the other
                    cluster.
                  type: string
                  x-muster-ref: { kind: Secret, namespace: muster-system }
                activeMembers:
                  description: Active members out of all members, as in 2/3.
                  type: string
                  x-muster-ref: none
                identityStatus:
                  description: >-
                    pending: the token or key has not been used, or the fingerprint is not confirmed. active: both sides have
                    authenticated each other.
                  type: string
                  enum: [pending, active]
                addresses:
                  description: >-
                    The current addresses of the other cluster's members, each host:port. LXD: volatile.addresses.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: host:port of a remote member.
                    type: string
                    x-muster-ref: none
                fingerprint:
                  description: The SHA-256 in hex of the other cluster's key for this link; for the type public, of its CA.
                  type: string
                  x-muster-ref: none
                estate:
                  description: >-
                    What this cluster may take over in a failover, as last reported by the other cluster. Absent if there is
                    nothing.
                  type: object
                  required: [namespaces, members]
                  properties:
                    namespaces:
                      description: The leader namespaces in the other cluster that name this cluster as their heir.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a namespace.
                        type: string
                        x-muster-ref: none
                    members:
                      description: All members of the other cluster; each must be powered off before a failover.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: Its name in the other cluster.
                        type: string
                        x-muster-ref: none
                members:
                  description: The last response of each member of the other cluster.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [address]
                  items:
                    description: One remote member.
                    type: object
                    required: [address, state]
                    properties:
                      name:
                        description: Its name in the other cluster.
                        type: string
                        x-muster-ref: none
                      address:
                        description: The address that was probed, host:port.
                        type: string
                        x-muster-ref: none
                      state:
                        description: >-
                          Active: it responds and trusts this cluster. Unauthenticated: it responds, but does not trust this
                          cluster. Unreachable: it does not respond.
                        type: string
                        enum: [Active, Unauthenticated, Unreachable]
                      message:
                        description: What went wrong, in one sentence.
                        type: string
                        x-muster-ref: none
                conditions:
                  description: >-
                    Ready is True while at least one remote member is Active. FailoverArmed is True while all requirements of
                    spec.failover are met.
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
