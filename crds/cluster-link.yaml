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
          description: Whether both sides know each other.
          jsonPath: .status.identityStatus
        - name: Ready
          type: string
          description: Whether at least one remote member answers and trusts us.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          description: Why it is ready, or is not.
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Members
          type: string
          description: How many members of the other cluster are Active, of how many.
          jsonPath: .status.activeMembers
        - name: Addresses
          type: string
          description: Where the other cluster is reached.
          jsonPath: .status.addresses
          priority: 1
        - name: Message
          type: string
          description: Which members are not Active, or what is missing.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Description
          type: string
          description: The note for people.
          jsonPath: .spec.description
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            Trust between this cluster and another one. One side issues a token, the other takes it; then each knows the
            other by a key that serves this link alone. Deleting it revokes it.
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
              description: The name is what this cluster calls the other one, which logs in here as system:link:NAME.
              type: object
              properties:
                name:
                  description: At most 63 lower-case letters, digits and hyphens.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
            spec:
              description: The trust that you want.
              type: object
              x-kubernetes-validations:
                - rule: "(has(self.type) ? self.type : 'bidirectional') == (has(oldSelf.type) ? oldSelf.type : 'bidirectional')"
                  message: the type of a link cannot be changed; make a new link
                - rule: "(has(self.tokenSecret) ? self.tokenSecret : '') == (has(oldSelf.tokenSecret) ? oldSelf.tokenSecret : '')"
                  message: tokenSecret cannot be changed; put another token into that Secret, or make a new link
                - rule: "!has(self.type) || self.type != 'unidirectional' || has(self.tokenSecret)"
                  message: a unidirectional link needs tokenSecret, with the token of an inbound link of the other cluster
                - rule: "!has(self.type) || !(self.type in ['inbound', 'public']) || !has(self.tokenSecret)"
                  message: tokenSecret is for the types bidirectional and unidirectional
                - rule: "!has(self.type) || !(self.type in ['unidirectional', 'public']) || !has(self.groups)"
                  message: groups are for the types bidirectional and inbound; by the others nobody logs in here
                - rule: "!has(self.type) || self.type != 'public' || has(self.addresses)"
                  message: a public link needs addresses
                - rule: "!has(self.type) || self.type != 'inbound' || !has(self.addresses)"
                  message: an inbound link has no addresses, since it never asks the other cluster
                - rule: "!has(self.fingerprint) || has(self.type) && self.type == 'public'"
                  message: fingerprint is for the type public; the others have it from the token
                - rule: "!has(self.tokenExpiry) || !has(self.tokenSecret) && !(has(self.type) && self.type == 'public')"
                  message: tokenExpiry is for the side that issues the token
                - rule: "!has(self.failover) || !has(self.type) || self.type == 'bidirectional'"
                  message: failover is for the type bidirectional, since each side has to ask the other
              properties:
                type:
                  description: >-
                    bidirectional: each side may log in to the other. unidirectional: we may log in there, they may not
                    here. inbound: the other end of that, which issues the token. public: we know their authority and use
                    what they offer to everybody. Default bidirectional.
                  type: string
                  enum: [bidirectional, unidirectional, inbound, public]
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
                addresses:
                  description: >-
                    Where to reach the other cluster, each host:port. Needed for the type public. Otherwise only where the
                    addresses that the other cluster tells are of no use here, as behind NAT: then these alone count.
                  type: array
                  minItems: 1
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: host:port of a remote member.
                    type: string
                    minLength: 3
                    maxLength: 300
                    pattern: ^(\[[0-9A-Fa-f:.%]+\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):[0-9]{1,5}$
                fingerprint:
                  description: >-
                    For the type public: the SHA-256 of the certificate of the other cluster's authority, in hex. Writing it
                    here confirms what status.fingerprint shows. Later authorities are learnt from the other cluster.
                  type: string
                  pattern: ^[0-9a-f]{64}$
                tokenSecret:
                  description: >-
                    The name of a Secret in namespace muster-system with the key "token": the token that the other cluster
                    issued for this link. Left out on the side that issues it. It may go once the link is active.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                tokenExpiry:
                  description: >-
                    How long after the making of the link its token is good: a number and one of the units S, M, H, d
                    and w. Default 15d.
                  type: string
                  pattern: ^[1-9][0-9]{0,3}[SMHdw]$
                groups:
                  description: >-
                    The groups, as RBAC bindings name them, that the other cluster belongs to here. None by default, so it
                    may do nothing. Only who may impersonate a group may name it. Not for type unidirectional or public.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: set
                  x-kubernetes-validations:
                    - rule: self.all(group, !group.startsWith('system:'))
                      message: groups that begin with "system:" are this cluster's own; bind roles to a group of another name
                  items:
                    description: The name of a group, which does not begin with "system:".
                    type: string
                    minLength: 1
                    maxLength: 253
                liveMoves:
                  description: >-
                    Lets virtual machines move live over this link, if the other side says so too. The other cluster then sees their
                    memory, and a QEMU here reads what that cluster sends. Default false.
                  type: boolean
                failover:
                  description: >-
                    Lets this cluster switch off every member of the other one when that has fallen silent, by FenceDevices
                    with spec.remote, and then promote the standby namespaces whose leader there names it as the heir.
                  type: object
                  required: [afterSeconds]
                  properties:
                    afterSeconds:
                      description: For how long no member of the other cluster has to answer.
                      type: integer
                      format: int32
                      minimum: 30
                    maxAgeSeconds:
                      description: Nothing is switched off while a replica that would start is older. Default 86400, a day.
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
                    maxLength: 65536
            status:
              description: What the controllers report.
              type: object
              properties:
                type:
                  description: The type that counts, also where spec names none.
                  type: string
                tokenSecret:
                  description: >-
                    While the link waits for the other cluster: the Secret in namespace muster-system whose key "token"
                    is to be given to it.
                  type: string
                activeMembers:
                  description: How many of the members are Active, of how many, as in 2/3.
                  type: string
                identityStatus:
                  description: >-
                    pending: the token is not used yet, or the fingerprint not confirmed. active: both sides know each other.
                  type: string
                  enum: [pending, active]
                addresses:
                  description: >-
                    Where the other cluster's members are reached now, each host:port. LXD: volatile.addresses.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: host:port of a remote member.
                    type: string
                fingerprint:
                  description: The SHA-256 in hex of the other cluster's key for this link; for the type public, of its authority.
                  type: string
                estate:
                  description: What the other cluster has last said that this one may take over. Absent when that is nothing.
                  type: object
                  required: [namespaces, members]
                  properties:
                    namespaces:
                      description: Those that are the leader there, and name this cluster as their heir.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a namespace.
                        type: string
                    members:
                      description: All its members, each of which has to be switched off for that.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: Its name in the other cluster.
                        type: string
                members:
                  description: What each member of the other cluster answered when last asked.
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
                      address:
                        description: Where it was asked, host:port.
                        type: string
                      state:
                        description: >-
                          Active: it answers and trusts us. Unauthenticated: it answers and does not trust us.
                          Unreachable: no answer.
                        type: string
                        enum: [Active, Unauthenticated, Unreachable]
                      message:
                        description: What went wrong, in one sentence.
                        type: string
                conditions:
                  description: >-
                    Ready is True while at least one remote member is Active, and FailoverArmed while spec.failover has all
                    that it needs. Each condition has one owner and says in its message what is missing and what would help.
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
