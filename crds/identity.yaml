apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: identities.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: Identity
    listKind: IdentityList
    plural: identities
    singular: identity
    shortNames: [ident]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Groups
          type: string
          description: The groups that roles are bound to.
          jsonPath: .spec.groups
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: access, loss: its certificates }
          description: >-
            A user or program that logs in with its own client certificates. The object's name is the user name. Deleting it
            immediately revokes all its certificates on every member. RBAC defines its permissions.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Identity.
              type: string
            metadata:
              description: The name is the user name.
              type: object
            spec:
              description: The desired state of the identity.
              type: object
              properties:
                certificates:
                  description: >-
                    Client certificates that log in as this user although the cluster's CA has not signed them, such as the
                    self-signed one of lxc. Adding one requires permission to impersonate the user and its groups.
                    LXD: lxc config trust.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    description: A trusted certificate. It can belong to only one Identity.
                    type: object
                    required: [certificate]
                    properties:
                      certificate:
                        description: The certificate, in PEM.
                        type: string
                        x-muster-ref: none
                        maxLength: 16384
                      name:
                        description: The name that lxc config trust list shows.
                        type: string
                        x-muster-ref: none
                        maxLength: 253
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                groups:
                  description: >-
                    The user's groups, to which roles are bound. A change applies from the next request. Listing a group requires
                    permission to impersonate it; system:masters has all permissions.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: set
                  x-kubernetes-validations:
                    - rule: self.all(group, group == 'system:masters' || !group.startsWith('system:'))
                      message: groups that begin with "system:" are reserved; only system:masters is allowed
                  items:
                    description: The name of a group. The only allowed name that begins with "system:" is system:masters.
                    type: string
                    x-muster-ref: none
                    minLength: 1
                    maxLength: 253
                trustToken:
                  description: >-
                    A pending trust token, with which one client can add its certificate to this Identity. It is removed when it
                    is used. Setting it requires the same permissions as adding a certificate. LXD: lxc config trust add.
                  type: object
                  required: [expiresAt, sha256]
                  properties:
                    expiresAt:
                      description: When the token expires.
                      type: string
                      format: date-time
                    name:
                      description: The name that the client's certificate gets.
                      type: string
                      x-muster-ref: none
                      maxLength: 253
                    sha256:
                      description: The SHA-256 of the token's secret, in lower-case hex.
                      type: string
                      x-muster-ref: none
                      maxLength: 64
                      pattern: ^[0-9a-f]{64}$
            status:
              description: What the controllers report. The spec takes effect when it is stored, so there is no Ready condition.
              type: object
              properties:
                observedGeneration:
                  description: >-
                    The metadata.generation that this status describes. A lower value
                    than the object's generation means that the status is out of date.
                  type: integer
                  format: int64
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
