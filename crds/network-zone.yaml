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
          description: The number of records.
          jsonPath: .status.recordCount
        - name: Serial
          type: integer
          description: The SOA serial.
          jsonPath: .status.serial
        - name: Ready
          type: string
          description: Whether every member serves it.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Message
          type: string
          description: Why it is not ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            Publishes instance names to DNS servers outside the cluster. Every member is a hidden primary of the zone: it notifies
            the peers of each change and serves zone transfers, on the Cluster's zonePort.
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
              description: >-
                The name is the zone's domain. A zone that ends with in-addr.arpa or ip6.arpa contains the reverse records.
              type: object
              properties:
                name:
                  description: A domain, without a trailing dot.
                  type: string
                  maxLength: 180
                  pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$
            spec:
              description: The zone's content and its peers.
              type: object
              required: [nameservers, peers]
              properties:
                networks:
                  description: >-
                    The Networks whose instances are published, as INSTANCE.NAMESPACE.ZONE. They must span the members. LXD:
                    dns.zone.forward, dns.zone.reverse.ipv4 and dns.zone.reverse.ipv6 of a network.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Network.
                    type: string
                    x-muster-ref: { kind: Network, right: none, rename: follow, deletion: warn }
                    maxLength: 15
                namespace:
                  description: Only the instances of this namespace, as INSTANCE.ZONE.
                  type: string
                  x-muster-ref: { kind: Namespace, right: none, rename: follow, deletion: warn }
                  maxLength: 63
                  pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                nameservers:
                  description: >-
                    The zone's public name servers; the first is named in the SOA. LXD: dns.nameservers.
                  type: array
                  minItems: 1
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    description: A fully qualified name, without a trailing dot.
                    type: string
                    x-muster-ref: none
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$
                peers:
                  description: >-
                    The servers that may query and transfer the zone. Others get no response. LXD: peers.NAME.*.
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
                        description: A name of your choice.
                        type: string
                        x-muster-ref: none
                        maxLength: 30
                        pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?$
                      address:
                        description: The peer's IPv4 or IPv6 address, for both its queries and notifications.
                        type: string
                        x-muster-ref: none
                        maxLength: 39
                        x-kubernetes-validations:
                          - rule: isIP(self)
                            message: must be an IPv4 or IPv6 address
                      port:
                        description: The port for notifications. Default 53.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 65535
                      signed:
                        description: >-
                          Requires TSIG (hmac-sha256) for transfers. The key is named ZONE_PEER, and is stored in base64 under
                          that name in the Secret zone-keys in muster-system. Default false.
                        type: boolean
                records:
                  description: Custom records. An instance with the same name as a record is omitted.
                  type: array
                  maxItems: 2000
                  x-kubernetes-list-type: atomic
                  items:
                    description: One record.
                    type: object
                    required: [name, type, value]
                    properties:
                      name:
                        description: The name within the zone, or @ for the zone itself.
                        type: string
                        x-muster-ref: none
                        maxLength: 200
                        pattern: ^(@|(\*|[a-z0-9_-]{1,63})(\.[a-z0-9_-]{1,63})*)$
                      type:
                        description: The record type.
                        type: string
                        enum: [A, AAAA, CAA, CNAME, MX, NS, PTR, SRV, SSHFP, TLSA, TXT]
                      value:
                        description: As in a zone file, such as "10 mail.example.org.".
                        type: string
                        x-muster-ref: none
                        maxLength: 2048
                        pattern: ^[ -~]+$
                      ttlSeconds:
                        description: The record's TTL. Default 300.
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
                    The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value
                    than the object's generation means that the status is out of date.
                  type: integer
                  format: int64
                  default: -1
                serial:
                  description: The SOA serial, which increases with each change of the records.
                  type: integer
                  format: int64
                digest:
                  description: Internal. A digest of the records at this serial.
                  type: string
                  x-muster-ref: none
                recordCount:
                  description: The number of records.
                  type: integer
                  format: int32
                members:
                  description: The zone on each member. Each entry is written by that member.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: The state on one member.
                    type: object
                    required: [name, state]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                      state:
                        description: 'Created: it is served. Unavailable: a key is missing. Errored: see the message.'
                        type: string
                        enum: [Created, Pending, Unavailable, Errored, Deleting]
                      observedGeneration:
                        description: The metadata.generation that the member has applied, or tried to apply.
                        type: integer
                        format: int64
                      message:
                        description: What went wrong, in one sentence.
                        type: string
                        x-muster-ref: none
                conditions:
                  description: >-
                    Published is True when the zone's networks exist. Ready is True when every online member serves the zone.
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
