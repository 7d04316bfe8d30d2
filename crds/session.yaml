apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sessions.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: Session
    listKind: SessionList
    plural: sessions
    singular: session
    shortNames: [sess]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: User
          type: string
          description: The signed-in user.
          jsonPath: .spec.user
        - name: By
          type: string
          description: The credential that was used.
          jsonPath: .spec.by
        - name: Address
          type: string
          description: The client's address.
          jsonPath: .spec.address
        - name: Expires
          type: string
          description: When it expires unless it is used.
          jsonPath: .spec.expiresAt
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: access }
          description: >-
            A browser session of the web page. Only members can create one, when a user signs in. Deleting it signs the browser
            out on every member.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Session.
              type: string
            metadata:
              description: The name is a hash of the cookie.
              type: object
            spec:
              description: Internal. Who signed in, and how.
              type: object
              required: [user, by, expiresAt, seal]
              properties:
                user:
                  description: The name of the user.
                  type: string
                  x-muster-ref: none
                  maxLength: 4096
                by:
                  description: >-
                    The credential that the session was created from. The session ends with that credential, and has the same
                    permissions.
                  type: string
                  enum: [Certificate, Token, SingleSignOn]
                address:
                  description: The IP address that signed in.
                  type: string
                  x-muster-ref: none
                  maxLength: 64
                userAgent:
                  description: The browser's User-Agent.
                  type: string
                  x-muster-ref: none
                  maxLength: 256
                expiresAt:
                  description: When the session expires. Using the session extends this.
                  type: string
                  format: date-time
                isCode:
                  description: True for a link from "muster ui --link" that has not been opened yet.
                  type: boolean
                seal:
                  description: The credential, encrypted for the members. It is useless without the cookie.
                  type: string
                  x-muster-ref: none
                  maxLength: 65536
            status:
              description: What the members report.
              type: object
              default: {}
              properties:
                observedGeneration:
                  description: The metadata.generation that this status describes.
                  type: integer
                  format: int64
                  default: -1
                conditions:
                  description: Ready is True for as long as the session exists.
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
