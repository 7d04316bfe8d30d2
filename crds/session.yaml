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
          description: Who has signed in.
          jsonPath: .spec.user
        - name: By
          type: string
          description: With what.
          jsonPath: .spec.by
        - name: Address
          type: string
          description: From where.
          jsonPath: .spec.address
        - name: Expires
          type: string
          description: When it ends unless it is used.
          jsonPath: .spec.expiresAt
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A browser that is signed in to the web page. Members write it when somebody signs in, and nobody else can.
            Deleting it signs the browser out, on every member.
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
              description: Who has signed in, and how.
              type: object
              required: [user, by, expiresAt, seal]
              properties:
                user:
                  description: The name of the user.
                  type: string
                  maxLength: 4096
                by:
                  description: The credential that it has come from. It ends with that, and has no other rights.
                  type: string
                  enum: [Certificate, Token, SingleSignOn]
                address:
                  description: The IP address that signed in.
                  type: string
                  maxLength: 64
                userAgent:
                  description: What the browser has called itself.
                  type: string
                  maxLength: 256
                expiresAt:
                  description: When it ends. Use puts that off.
                  type: string
                  format: date-time
                isCode:
                  description: True for a link of "muster ui --link" that nobody has opened yet.
                  type: boolean
                seal:
                  description: The credential, encrypted for the members. It is of no use without the cookie.
                  type: string
                  maxLength: 65536
            status:
              description: What the members report.
              type: object
              default: {}
              properties:
                observedGeneration:
                  description: The metadata.generation that this was worked out for.
                  type: integer
                  format: int64
                  default: -1
                conditions:
                  description: Ready is True for as long as it is there.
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
