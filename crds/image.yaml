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
          description: Whether instances can be made from it.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Members
          type: string
          description: The members that have a copy, or are getting one.
          jsonPath: .status.members[*].name
          priority: 1
        - name: Digest
          type: string
          description: SHA-256 of the file.
          jsonPath: .status.digest
          priority: 1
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
            A root file system that instances are made from, known by the SHA-256 of its file and kept on as many
            members as Cluster's imagesMinimalReplica says. The sub-resource content is the file itself.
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
              description: The name is what instances of the same namespace refer to.
              type: object
            spec:
              description: The image that you want.
              type: object
              required: [source]
              x-kubernetes-validations:
                - rule: self.?type.orValue('container') == oldSelf.?type.orValue('container')
                  fieldPath: .type
                  message: the type of an image cannot be changed; make a new image
                - rule: "!has(self.source.url) || !self.source.url.startsWith('http://') || has(self.digest)"
                  fieldPath: .digest
                  message: what comes over http:// may be changed on its way, so its digest has to be said
                - rule: '!has(self.source.file) || has(self.source.member) || has(self.digest)'
                  fieldPath: .source.member
                  message: a file needs the name of the member that has it, or its digest if it is yet to be sent
                - rule: '!self.?autoUpdate.orValue(false) || (has(self.source.remote) && !has(self.digest))'
                  fieldPath: .autoUpdate
                  message: only an image of a remote can be updated, and none that a digest pins to one version
                - rule: '!has(self.refresh) || ((has(self.source.remote) || has(self.source.snapshot)) && !has(self.digest))'
                  fieldPath: .refresh
                  message: only an image of a remote can be updated, and none that a digest pins to one version
              properties:
                source:
                  description: >-
                    Where the image comes from the first time: a file and the member that has it, a url, an alias of a remote,
                    or a snapshot. Afterwards members fetch it from one another.
                  type: object
                  x-kubernetes-validations:
                    - rule: has(self.file) || !has(self.member)
                      fieldPath: .member
                      message: only a file needs the name of the member that has it
                    - rule: has(self.remote) == has(self.alias)
                      fieldPath: .alias
                      message: an image of a remote is named by its alias there, such as debian/13
                    - rule: '[has(self.file) || has(self.member), has(self.url), has(self.snapshot), has(self.remote) || has(self.alias)].exists_one(given, given)'
                      message: say one source, which is a file with its member, a url, a remote with an alias, or a snapshot
                  properties:
                    file:
                      description: >-
                        The name of a file in the folder "import/NAMESPACE" of that member's data directory, where
                        NAMESPACE is the image's own: a unified image tarball with metadata.yaml and rootfs/. No
                        slashes, and no links. The file may go once the condition Imported is True.
                      type: string
                      minLength: 1
                      maxLength: 255
                      pattern: ^[A-Za-z0-9_][A-Za-z0-9._+-]*$
                    member:
                      description: >-
                        The name of the Member that has the file. Without one the cluster chooses, as status.importer says,
                        and the file is sent to the sub-resource content.
                      type: string
                      minLength: 1
                      maxLength: 253
                    url:
                      description: >-
                        The address of a unified image tarball. Its host has to be one of the public Internet, unless the
                        url lies below that of an ImageRemote. With http:// the digest has to be said as well.
                      type: string
                      maxLength: 2048
                      pattern: ^https?://[^\s/@?#\\]+/\S*$
                    remote:
                      description: The name of an ImageRemote, such as images or ubuntu.
                      type: string
                      minLength: 1
                      maxLength: 253
                    alias:
                      description: >-
                        What the image is called there, such as debian/13 or 24.04: the newest version of it when it is
                        fetched, or the one that has spec.digest. It is the one for the architecture of the member that
                        fetches it; debian/13/arm64 says another. A fingerprint, or a unique prefix of one, names one version.
                        In a registry it is NAME, NAME:TAG or NAME@sha256:DIGEST.
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[A-Za-z0-9][A-Za-z0-9._+:@/-]*$
                    snapshot:
                      description: >-
                        The name of a Snapshot of the same namespace, whose disk it gets. The snapshot may go once the
                        condition Imported is True.
                      type: string
                      minLength: 1
                      maxLength: 253
                digest:
                  description: >-
                    What the file must be, as "sha256:" and 64 hex digits. Any other file is refused, and the file is
                    read even if a member has this content already. Left out, whatever the file is is taken, and
                    status.digest says what it was. LXD: fingerprint.
                  type: string
                  pattern: ^sha256:[0-9a-f]{64}$
                type:
                  description: What can be made of it, container or virtual-machine. Default container.
                  type: string
                  enum: [container, virtual-machine]
                  x-muster-served: [container, virtual-machine]
                autoUpdate:
                  description: >-
                    Whether a newer version is fetched when its remote has one, as often as Cluster's
                    imagesAutoUpdateHours says. Instances keep their disks, unless they have rebuildOnImageUpdate.
                    Default false. LXD: auto_update.
                  type: boolean
                refresh:
                  description: >-
                    Any text, such as the time: whenever it changes, the remote is asked for a newer version at once, or the
                    snapshot in spec.source is published again. LXD: lxc image refresh, lxc publish --reuse.
                  type: string
                  maxLength: 64
                cached:
                  description: >-
                    Whether it is deleted when no instance has referred to it for Cluster's imagesCacheExpiryDays.
                    Default false; "muster launch" sets it on what it fetches. LXD: cached.
                  type: boolean
                expiresAt:
                  description: From this time on it is deleted, as soon as no instance refers to it. Default never.
                  type: string
                  format: date-time
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
            status:
              description: What the members and the controllers report.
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
                type:
                  description: What can be made of it, container or virtual-machine; also where the spec leaves it out.
                  type: string
                  enum: [container, virtual-machine]
                digest:
                  description: The SHA-256 of the file, as "sha256:" and 64 hex digits. Only an update changes it.
                  type: string
                metadataBytes:
                  description: >-
                    Of an image that is two files, the size of the first one, which holds its metadata. The digest and
                    the content are those of both, one after the other.
                  type: integer
                  format: int64
                importer:
                  description: The member that gets it from its url, remote or snapshot. Set by the controller.
                  type: string
                sizeBytes:
                  description: Size of the file, in bytes.
                  type: integer
                  format: int64
                architecture:
                  description: The architecture that it runs on, from its metadata, such as x86_64.
                  type: string
                createdAt:
                  description: When its author made it, from its metadata.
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
                templates:
                  description: The files that its templates write into each instance.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: A path inside the instance.
                    type: string
                checkedAt:
                  description: When its remote was last asked for a newer version. The condition UpToDate has the result.
                  type: string
                  format: date-time
                refreshed:
                  description: What spec.refresh said at that time.
                  type: string
                wantedMembers:
                  description: The names of the members that the controller chose to keep a copy.
                  type: array
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a Member.
                    type: string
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
                      state:
                        description: >-
                          Ready: complete and checked. Fetching: being copied from another member. Failed: it could not
                          be had; tried again.
                        type: string
                        enum: [Ready, Fetching, Failed]
                      message:
                        description: How far it is, or what went wrong, in one sentence.
                        type: string
                conditions:
                  description: >-
                    Imported is that of the member that gets it from its source; Replicated is True when every wanted member has its copy; Ready
                    when at least one has; InUse while instances are made from it. Each condition has one owner and says
                    in its message what is missing and what would help.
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
