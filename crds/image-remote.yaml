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
          description: The server's URL.
          jsonPath: .spec.url
        - name: Description
          type: string
          description: The description.
          jsonPath: .spec.description
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            An image server for all namespaces. Members may reach it at any address, including private ones, which an Image's own
            URL may not use. LXD: a remote with the protocol simplestreams or oci.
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
              description: The name is the part before the colon in "muster launch images:debian/13".
              type: object
            spec:
              description: The server.
              type: object
              required: [url]
              properties:
                url:
                  description: >-
                    The URL that contains streams/v1/index.json; for a registry, the prefix of its image names. With http://,
                    anyone on the network path can change what is downloaded.
                  type: string
                  x-muster-ref: none
                  maxLength: 2048
                  pattern: ^https?://[^\s/@?#\\]+(/[^\s?#]*)?$
                protocol:
                  description: >-
                    simplestreams: a server of system images. oci: a registry of application images, which uses the Secret
                    registry-credentials in the Image's namespace if it exists. Default simplestreams.
                  type: string
                  enum: [simplestreams, oci]
                caBundle:
                  description: >-
                    CA certificates in PEM that verify the server. Default: the host's CAs.
                  type: string
                  x-muster-ref: none
                  maxLength: 65536
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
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
