apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkzones.muster.dev
spec:
  group: muster.dev
  scope: Cluster
  names:
    kind: NetworkZone
    listKind: NetworkZoneList
    plural: networkzones
    singular: networkzone
    shortNames: [zone]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Records
          type: integer
          description: How many it has.
          jsonPath: .status.recordCount
        - name: Serial
          type: integer
          description: Its version, as secondaries see it.
          jsonPath: .status.serial
        - name: Ready
          type: string
          description: Whether every member serves it.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          description: What keeps it from being ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            The names of instances for DNS servers outside the cluster. Every member is a hidden primary of the zone: it
            tells the peers of each change and lets them transfer it, at the zonePort of the Cluster.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always NetworkZone.
              type: string
            metadata:
              description: The name is the zone's domain. One that ends with in-addr.arpa or ip6.arpa has the reverse records.
              type: object
              properties:
                name:
                  description: A domain, without a dot at its end.
                  type: string
                  maxLength: 180
                  pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$
            spec:
              description: What is in the zone, and who gets it.
              type: object
              required: [nameservers, peers]
              properties:
                networks:
                  description: >-
                    The Networks whose instances are in it, as INSTANCE.NAMESPACE.ZONE. They have to span the members. LXD:
                    dns.zone.forward, dns.zone.reverse.ipv4 and dns.zone.reverse.ipv6 of a network.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Network.
                    type: string
                    maxLength: 15
                namespace:
                  description: Only the instances of this namespace, as INSTANCE.ZONE.
                  type: string
                  maxLength: 63
                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                nameservers:
                  description: 'The servers that the world asks; the first is named in the SOA. LXD: dns.nameservers.'
                  type: array
                  minItems: 1
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    description: A whole name, without a dot at its end.
                    type: string
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$
                peers:
                  description: 'The servers that may ask for it. Nobody else gets an answer. LXD: peers.NAME.*.'
                  type: array
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: One secondary.
                    type: object
                    required: [name, address]
                    properties:
                      name:
                        description: Any word.
                        type: string
                        maxLength: 30
                        pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                      address:
                        description: The IPv4 or IPv6 address from which it asks, and at which it is told of changes.
                        type: string
                        maxLength: 39
                        x-kubernetes-validations:
                          - rule: isIP(self)
                            message: has to be an IPv4 or IPv6 address
                      port:
                        description: Where it is told of changes. Default 53.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 65535
                      signed:
                        description: >-
                          Whether transfers need TSIG (hmac-sha256). The key is called ZONE_PEER, and stands under that name in
                          the Secret zone-keys in muster-system, in base64. Default false.
                        type: boolean
                records:
                  description: Records of your own. An instance with the name of one is left out.
                  type: array
                  maxItems: 2000
                  x-kubernetes-list-type: atomic
                  items:
                    description: One record.
                    type: object
                    required: [name, type, value]
                    properties:
                      name:
                        description: Within the zone, or @ for the zone itself.
                        type: string
                        maxLength: 200
                        pattern: ^(@|(\*|[a-z0-9_-]{1,63})(\.[a-z0-9_-]{1,63})*)$
                      type:
                        description: The kind of record.
                        type: string
                        enum: [A, AAAA, CAA, CNAME, MX, NS, PTR, SRV, SSHFP, TLSA, TXT]
                      value:
                        description: As in a zone file, such as "10 mail.example.org.".
                        type: string
                        maxLength: 2048
                        pattern: ^[ -~]+$
                      ttlSeconds:
                        description: For how long it may be cached. Default 300.
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 604800
            status:
              description: What the controllers and the members report.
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
                serial:
                  description: Of the SOA. It rises with each change of the records.
                  type: integer
                  format: int64
                digest:
                  description: Of the records that the serial stands for.
                  type: string
                recordCount:
                  description: How many records it has.
                  type: integer
                  format: int32
                members:
                  description: The zone on each member. Each entry is written by that member.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: One member's part.
                    type: object
                    required: [name, state]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                      state:
                        description: 'Created: it is served. Unavailable: a key is missing. Errored: see the message.'
                        type: string
                        enum: [Created, Pending, Unavailable, Errored, Deleting]
                      observedGeneration:
                        description: The metadata.generation that the member has carried out, or tried to.
                        type: integer
                        format: int64
                      message:
                        description: What went wrong, in one sentence.
                        type: string
                conditions:
                  description: Published is True when its networks are there; Ready when every member that is online serves it.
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
