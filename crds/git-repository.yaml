apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gitrepositories.muster.dev
spec:
  group: muster.dev
  scope: Namespaced
  names:
    kind: GitRepository
    listKind: GitRepositoryList
    plural: gitrepositories
    singular: gitrepository
    shortNames: [gitrepo]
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
          description: Where it is fetched from.
          jsonPath: .spec.url
        - name: State
          type: string
          description: How it stands, in one word.
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Objects
          type: integer
          description: How many objects it keeps applied.
          jsonPath: .status.objectCount
        - name: Message
          type: string
          description: Which commit is applied, or why not.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A folder of a Git repository that the cluster keeps applied, with the rights of a ServiceAccount. Deleting it
            leaves its objects as they are.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always GitRepository.
              type: string
            metadata:
              description: >-
                Its objects have the name in their label muster.dev/git-repository. A new value of the annotation
                muster.dev/sync-request has it fetched at once.
              type: object
              properties:
                name:
                  description: At most 63 characters, as the value of a label.
                  type: string
                  maxLength: 63
            spec:
              description: What is applied, and by whom.
              type: object
              required: [url, serviceAccountName]
              x-kubernetes-validations:
                - rule: '(has(self.branch) ? 1 : 0) + (has(self.tag) ? 1 : 0) + (has(self.commit) ? 1 : 0) <= 1'
                  message: say at most one of branch, tag and commit
              properties:
                url:
                  description: >-
                    https://HOST/PATH, http://HOST/PATH or ssh://USER@HOST/PATH, each with a port if need be. A server that
                    is not on the public Internet has to be among the gitServers of the Cluster.
                  type: string
                  maxLength: 1024
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(https?://|ssh://([A-Za-z0-9_][A-Za-z0-9_.-]*@)?)([A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9A-Fa-f:.]+\\])(:[0-9]{1,5})?/([A-Za-z0-9_.~/+-]|%20)*$')
                      message: write https://HOST/PATH, http://HOST/PATH or ssh://USER@HOST/PATH; passwords belong into the Secret
                branch:
                  description: The branch to follow. Without it, a tag or a commit, that which the server calls its default.
                  type: string
                  maxLength: 255
                  pattern: ^[A-Za-z0-9_][A-Za-z0-9_./+@-]*$
                tag:
                  description: The tag to follow.
                  type: string
                  maxLength: 255
                  pattern: ^[A-Za-z0-9_][A-Za-z0-9_./+@-]*$
                commit:
                  description: The commit to stay at, with all digits of its id.
                  type: string
                  pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                path:
                  description: >-
                    The folder, such as clusters/home; by default the whole repository. With a kustomization.yaml it is
                    built by kustomize. Else all .yaml, .yml and .json files below it count.
                  type: string
                  maxLength: 1024
                  pattern: ^\.?[A-Za-z0-9_][A-Za-z0-9_.+@-]*(/\.?[A-Za-z0-9_][A-Za-z0-9_.+@-]*)*$
                serviceAccountName:
                  description: >-
                    The ServiceAccount of this namespace with whose rights all is applied. Whoever writes the spec needs the
                    right to make a token for it.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                secretName:
                  description: >-
                    A Secret of this namespace: username, password and ca.crt for HTTPS, each if need be; ssh-privatekey
                    and known_hosts for SSH.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                webhookSecretName:
                  description: >-
                    A Secret of this namespace with the key token. With it every member answers webhooks at
                    /muster/v1/git/NAMESPACE/NAME.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                signedBy:
                  description: With it a commit is applied only if one of these keys has signed it.
                  type: array
                  minItems: 1
                  maxItems: 50
                  x-kubernetes-list-type: atomic
                  items:
                    description: A public key, as a line of SSH or as an armored block of GnuPG.
                    type: string
                    maxLength: 32768
                    pattern: ^((ssh|ecdsa|sk)-[a-z0-9@.-]+ [A-Za-z0-9+/=]+( [^\n]*)?\n?$|-----BEGIN PGP PUBLIC KEY BLOCK-----)
                intervalSeconds:
                  description: How often the server is asked for a new commit. Default 60.
                  type: integer
                  format: int32
                  minimum: 5
                  maximum: 86400
                prune:
                  description: >-
                    What is deleted when it leaves the folder. KeepData, the default: all but instances, volumes, snapshots,
                    images and what holds them. The annotation muster.dev/prune of an object, always or never, goes first.
                  type: string
                  enum: [KeepData, All, Nothing]
                allowEmpty:
                  description: Takes a commit in which the folder has no objects, or is gone. Else such a one is refused.
                  type: boolean
                drift:
                  description: >-
                    What is done about a change by somebody else. Heal, the default, puts it back. Report shows it, and
                    leaves it until a commit changes the folder.
                  type: string
                  enum: [Heal, Report]
                suspend:
                  description: Nothing is fetched, applied or put back while this is true.
                  type: boolean
                description:
                  description: A note for people.
                  type: string
                  maxLength: 1024
            status:
              description: Ready says that the newest commit is applied. Drifted says that objects differ from it.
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
                applied:
                  description: The last commit that was applied whole.
                  type: object
                  required: [id, author, subject]
                  properties:
                    id:
                      description: Its id.
                      type: string
                    author:
                      description: Who wrote it, in their own words.
                      type: string
                    subject:
                      description: The first line of its message.
                      type: string
                    path:
                      description: The folder that was applied.
                      type: string
                objectCount:
                  description: How many objects are kept applied.
                  type: integer
                  format: int32
                syncRequest:
                  description: The last value of the annotation muster.dev/sync-request that was carried out.
                  type: string
                problems:
                  description: Why a commit is refused, or an object not applied. The first 50.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The file, the line, the object, and what is wrong with it.
                    type: string
                drift:
                  description: The objects that differ from the commit, and are left so. The first 50.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One object.
                    type: object
                    required: [object]
                    properties:
                      object:
                        description: Its kind, namespace and name.
                        type: string
                      fields:
                        description: The first 10 fields that differ; none where the object was deleted.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: A path such as .spec.resources.cpus.
                          type: string
                      managers:
                        description: Who has set them, as managedFields says. Who removes a field leaves no name.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: A field manager such as kubectl-edit.
                          type: string
                leftOver:
                  description: Objects that have left the folder, and were not deleted. The first 50.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The kind, namespace and name of one.
                    type: string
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
