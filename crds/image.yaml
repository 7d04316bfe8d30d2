apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: images.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: Image
    listKind: ImageList
    plural: images
    singular: image
    shortNames: [img]
    categories: [muster]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      selectableFields:
        - jsonPath: .status.digest
        - jsonPath: .spec.source.member
      additionalPrinterColumns:
        - name: Type
          type: string
          description: container or virtual-machine.
          jsonPath: .status.type
        - name: Architecture
          type: string
          description: The architecture that it runs on.
          jsonPath: .status.architecture
        - name: Size
          type: integer
          description: Size of the file, in bytes.
          jsonPath: .status.sizeBytes
        - name: Ready
          type: string
          description: Whether instances can be created from it.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Members
          type: string
          description: The members that have a copy, or are fetching one.
          jsonPath: .status.members[*].name
          priority: 1
        - name: Digest
          type: string
          description: SHA-256 of the file.
          jsonPath: .status.digest
          priority: 1
        - name: Message
          type: string
          description: Why it is not ready.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: data, loss: its file }
          description: >-
            A root file system or disk from which instances are created. It is identified by the SHA-256 of its file, and
            replicated to as many members as the Cluster's imagesMinimalReplica requires. The sub-resource content is the file
            itself.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always Image.
              type: string
            metadata:
              description: Instances in the same namespace refer to the image by this name.
              type: object
            spec:
              description: The desired image.
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: self.?type.orValue('container') == oldSelf.?type.orValue('container')
                  fieldPath: .type
                  message: the type of an image cannot be changed; create a new image
                - rule: "!has(self.source.url) || !self.source.url.startsWith('http://') || has(self.digest)"
                  fieldPath: .digest
                  message: an http:// download can be tampered with, so spec.digest is required
                - rule: '!has(self.source.file) || has(self.source.member) || has(self.digest)'
                  fieldPath: .source.member
                  message: a file needs the name of the member that has it, or its digest if it will be uploaded
                - rule: '!self.?autoUpdate.orValue(false) || (has(self.source.remote) && !has(self.digest))'
                  fieldPath: .autoUpdate
                  message: only an image from a remote can be updated, and only if no digest pins it to one version
                - rule: '!has(self.refresh) || ((has(self.source.remote) || has(self.source.snapshot)) && !has(self.digest))'
                  fieldPath: .refresh
                  message: only an image from a remote can be updated, and only if no digest pins it to one version
              properties:
                source:
                  description: >-
                    Where the image is first imported from: a file on a member, a url, an alias on a remote, or a snapshot.
                    Afterwards members fetch it from each other.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.file) || !has(self.member)
                      fieldPath: .member
                      message: member is only for a file
                    - rule: has(self.snapshot) || !has(self.compression)
                      fieldPath: .compression
                      message: compression is only for a snapshot
                    - rule: has(self.remote) == has(self.alias)
                      fieldPath: .alias
                      message: an image from a remote needs its alias there, such as debian/13
                    - rule: '[has(self.file) || has(self.member), has(self.url), has(self.snapshot), has(self.remote) || has(self.alias)].exists_one(given, given)'
                      message: >-
                        set one source: a file with its member, a url, a remote with an alias, or a snapshot
                  properties:
                    file:
                      description: >-
                        The name of a file in "import/NAMESPACE" in that member's data directory, where NAMESPACE is the image's
                        namespace: a unified image tarball with metadata.yaml and rootfs/. It must contain no slashes, and must
                        not be a link. The file may be deleted once the Imported condition is True.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 255
                      pattern: ^[A-Za-z0-9_][A-Za-z0-9._+-]*$
                    member:
                      description: >-
                        The name of the Member that has the file. If omitted, the cluster chooses one (status.importer), and the
                        file is uploaded to the sub-resource content.
                      type: string
                      x-muster-ref: { kind: Member, right: restriction, rename: follow }
                      minLength: 1
                      maxLength: 253
                    url:
                      description: >-
                        The URL of a unified image tarball. Its host must be on the public Internet, unless the URL is below that
                        of an ImageRemote. http:// also requires the digest.
                      type: string
                      x-muster-ref: none
                      maxLength: 2048
                      pattern: ^https?://[^\s/@?#\\]+/\S*$
                    remote:
                      description: The name of an ImageRemote, such as images or ubuntu.
                      type: string
                      x-muster-ref: { kind: ImageRemote, right: none, deletion: warn }
                      minLength: 1
                      maxLength: 253
                    alias:
                      description: >-
                        The image's alias on the remote, such as debian/13 or 24.04. It selects the newest version at the time of
                        the download, or the one with spec.digest, for the architecture of the member that downloads it;
                        debian/13/arm64 selects another architecture. A fingerprint, or a unique prefix of one, selects one
                        version. In a registry, write NAME, NAME:TAG or NAME@sha256:DIGEST.
                      type: string
                      x-muster-ref: none
                      minLength: 1
                      maxLength: 253
                      pattern: ^[A-Za-z0-9][A-Za-z0-9._+:@/-]*$
                    snapshot:
                      description: >-
                        The name of a Snapshot in the same namespace to create the image from. The snapshot may be deleted once
                        the Imported condition is True.
                      type: string
                      x-muster-ref: { kind: Snapshot, right: content }
                      minLength: 1
                      maxLength: 253
                    compression:
                      description: >-
                        How the snapshot's files are compressed. The member needs that program. Default: gzip at its fastest
                        level. LXD: lxc publish --compression.
                      type: string
                      enum: [bzip2, gzip, none, xz, zstd]
                digest:
                  description: >-
                    The required digest of the file, as "sha256:" and 64 hex digits. Any other file is refused, and the file is
                    read even if a member already has this content. If omitted, any file is accepted, and status.digest reports
                    its digest. LXD: fingerprint.
                  type: string
                  x-muster-ref: none
                  pattern: ^sha256:[0-9a-f]{64}$
                type:
                  description: >-
                    The instance type that it is for: container or virtual-machine. Default container.
                  type: string
                  enum: [container, virtual-machine]
                  x-muster-served: [container, virtual-machine]
                autoUpdate:
                  description: >-
                    Downloads newer versions from the remote, checking as often as the Cluster's imagesAutoUpdateHours specifies.
                    Instances keep their disks, unless they have rebuildOnImageUpdate. Default false. LXD: auto_update.
                  type: boolean
                refresh:
                  description: >-
                    Any string, such as the time. Each change immediately checks the remote for a newer version, or publishes the
                    snapshot in spec.source again. LXD: lxc image refresh, lxc publish --reuse.
                  type: string
                  x-muster-ref: none
                  maxLength: 64
                cached:
                  description: >-
                    Deletes the image when no instance has used it for the Cluster's imagesCacheExpiryDays. Default false; "muster
                    launch" sets it on the images that it downloads. LXD: cached.
                  type: boolean
                expiresAt:
                  description: >-
                    After this time, the image is deleted as soon as no instance refers to it, and no volume or snapshot waits for
                    it. Default never. One that a manifest creates after this time stays, and is downloaded only if something needs it.
                  type: string
                  format: date-time
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
            status:
              description: What the members and the controllers report.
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
                type:
                  description: The effective type, container or virtual-machine, also if the spec omits it.
                  type: string
                  enum: [container, virtual-machine]
                digest:
                  description: The SHA-256 of the file, as "sha256:" and 64 hex digits. Only an update changes it.
                  type: string
                  x-muster-ref: none
                metadataBytes:
                  description: >-
                    For a split image, the size of the first file, which contains the metadata. The digest and the content cover
                    both files, concatenated.
                  type: integer
                  format: int64
                importer:
                  description: Internal. The member that imports it from its url, remote or snapshot. Set by the controller.
                  type: string
                  x-muster-ref: { kind: Member, rename: follow }
                sizeBytes:
                  description: Size of the file, in bytes.
                  type: integer
                  format: int64
                architecture:
                  description: The architecture that it runs on, from its metadata, such as x86_64.
                  type: string
                  x-muster-ref: none
                createdAt:
                  description: When the image was built, from its metadata.
                  type: string
                  format: date-time
                properties:
                  description: >-
                    The properties in its metadata, such as os, release and description, and the requirements of its product
                    on the remote, such as requirements.nesting.
                  type: object
                  additionalProperties:
                    description: The value of the property.
                    type: string
                    x-muster-ref: none
                templates:
                  description: The files that its templates write into each instance.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: A path inside the instance.
                    type: string
                    x-muster-ref: none
                checkedAt:
                  description: When the remote was last checked for a newer version. The UpToDate condition has the result.
                  type: string
                  format: date-time
                updateRejected:
                  description: Whether the last update has failed for a cause that a retry would not remove.
                  type: boolean
                refreshed:
                  description: The value of spec.refresh at that time.
                  type: string
                  x-muster-ref: none
                wantedMembers:
                  description: Internal. The names of the members that the controller chose to keep a copy.
                  type: array
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Member.
                    type: string
                    x-muster-ref: { kind: Member, rename: follow }
                members:
                  description: The copy on each member. Each entry is written by that member.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    description: One member's copy.
                    type: object
                    required: [name, state]
                    properties:
                      name:
                        description: The name of the Member.
                        type: string
                        x-muster-ref: { kind: Member, rename: follow }
                      state:
                        description: >-
                          Ready: complete and verified. Fetching: being copied from another member. Failed: the copy failed, and
                          will be retried.
                        type: string
                        enum: [Ready, Fetching, Failed]
                      message:
                        description: The progress, or what went wrong.
                        type: string
                        x-muster-ref: none
                      byteProgress:
                        description: The progress of a download.
                        type: object
                        required: [done]
                        properties:
                          done:
                            description: The bytes so far.
                            type: integer
                            format: int64
                          total:
                            description: All bytes. Absent while that is not known, or if only differences are copied.
                            type: integer
                            format: int64
                conditions:
                  description: >-
                    Imported is reported by the member that imports the image. Replicated is True when every chosen member has a
                    copy, and Ready when at least one has. InUse is True while instances use the image. Expired: a manifest
                    created it after spec.expiresAt, so it is not downloaded.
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
