apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: imageremotes.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: ImageRemote
    listKind: ImageRemoteList
    plural: imageremotes
    singular: imageremote
    shortNames: [remote]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: URL
          type: string
          description: Where it is.
          jsonPath: .spec.url
        - name: Description
          type: string
          description: The note for people.
          jsonPath: .spec.description
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A server that images can be fetched from, for all namespaces. Members ask it under any address that it has,
            also one of their own network, which an Image alone cannot have them do. LXD: a remote with the protocol
            simplestreams or oci.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always ImageRemote.
              type: string
            metadata:
              description: >-
                The name is what stands before the colon in "muster launch images:debian/13".
              type: object
            spec:
              description: The server.
              type: object
              required: [url]
              properties:
                url:
                  description: >-
                    The folder that has streams/v1/index.json in it; of a registry, what the names of its images begin with.
                    With http:// whoever is on the way can change what is fetched.
                  type: string
                  maxLength: 2048
                  pattern: ^https?://[^\s/@?#\\]+(/[^\s?#]*)?$
                protocol:
                  description: >-
                    simplestreams: a server of system images. oci: a registry of application images, which are fetched with
                    the Secret registry-credentials of the Image's namespace if there is one. Default simplestreams.
                  type: string
                  enum: [simplestreams, oci]
                caBundle:
                  description: The authorities in PEM that vouch for the server. Default those of the host.
                  type: string
                  maxLength: 65536
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
            status:
              description: Nothing is reported yet.
              type: object
              properties:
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
