apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: notifiers.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: Notifier
    listKind: NotifierList
    plural: notifiers
    singular: notifier
    shortNames: [notif]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          description: Whether the webhook accepted the last request.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Last-Sent
          type: date
          description: When the webhook last accepted a request.
          jsonPath: .status.lastSentAt
        - name: Message
          type: string
          description: The result of the last request.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            Sends chosen Events to a webhook, in signed POST requests from the leader. Writing one needs permission to read its
            Secret and the Events of all namespaces.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Notifier.
              type: string
            metadata:
              description: Its name is in each request.
              type: object
            spec:
              description: The webhook, and the Events that it gets. Each change sends a test request.
              type: object
              required: [secretName]
              properties:
                url:
                  description: >-
                    The http or https URL of the webhook. If the URL is itself a secret, omit it here, and put it into the Secret's
                    key url.
                  type: string
                  x-muster-ref: none
                  maxLength: 2048
                  pattern: ^https?://[^\s/?#@]+([/?][^\s#]*)?$
                secretName:
                  description: >-
                    A Secret in the namespace muster-system. Its key signingKey, of at least 24 bytes, signs each request. Optional
                    keys: url, authorization for that header, and ca.crt.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, namespace: muster-system, deletion: warn }
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                topics:
                  description: The groups of Muster's own Events to send. The default is all of them, or none if match is set.
                  type: array
                  minItems: 1
                  maxItems: 20
                  x-kubernetes-list-type: set
                  items:
                    description: One group of Events.
                    type: string
                    enum: [MemberOffline, Healing, BackupFailed, CommitHeld]
                match:
                  description: More Events to send. An Event matches an entry if it has all of the entry's fields.
                  type: array
                  minItems: 1
                  maxItems: 50
                  x-kubernetes-list-type: atomic
                  items:
                    description: The fields of an Event.
                    type: object
                    minProperties: 1
                    properties:
                      kind:
                        description: The kind of the object that the Event is about, such as Instance.
                        type: string
                        x-muster-ref: none
                        maxLength: 63
                        pattern: ^[A-Z][A-Za-z0-9]*$
                      namespace:
                        description: The namespace of that object.
                        type: string
                        x-muster-ref: { kind: Namespace, right: none, rename: follow }
                        minLength: 1
                        maxLength: 63
                      type:
                        description: The type of the Event.
                        type: string
                        enum: [Normal, Warning]
                      reason:
                        description: The reason of the Event, as "kubectl get events" shows it.
                        type: string
                        x-muster-ref: none
                        minLength: 1
                        maxLength: 128
                requestsPerMinute:
                  description: The rate limit, default 10. Events that wait for it are sent together, up to 50 in one request.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 600
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
            status:
              description: Ready means that the webhook accepted the last request.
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
                sentVersion:
                  description: Internal. The resourceVersion up to which Events have been sent.
                  type: string
                  x-muster-ref: none
                lastSentAt:
                  description: When the webhook last accepted a request.
                  type: string
                  format: date-time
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
