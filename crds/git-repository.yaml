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
          description: The repository URL.
          jsonPath: .spec.url
        - name: State
          type: string
          description: The sync state.
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Objects
          type: integer
          description: The number of objects that it manages.
          jsonPath: .status.objectCount
        - name: Message
          type: string
          description: Which commit is applied, or why not.
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Health
          type: string
          description: Whether everything that it applied has reached its desired state.
          jsonPath: .status.conditions[?(@.type=="Healthy")].reason
      schema:
        openAPIV3Schema:
          x-muster-removal: { holds: nothing }
          description: >-
            A directory in a Git repository that the cluster applies continuously, with the permissions of a ServiceAccount.
            Deleting the GitRepository keeps its objects.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: '!has(self.spec.dependsOn) || !(self.metadata.name in self.spec.dependsOn)'
              message: a repository cannot depend on itself
              fieldPath: .spec.dependsOn
          properties:
            apiVersion:
              description: The version of this schema, muster.dev/v1alpha1.
              type: string
            kind:
              description: Always GitRepository.
              type: string
            metadata:
              description: >-
                Its objects have this name in their label muster.dev/git-repository. A new value of the annotation
                muster.dev/sync-request triggers an immediate fetch.
              type: object
              properties:
                name:
                  description: At most 63 characters, because it is used as a label value.
                  type: string
                  maxLength: 63
            spec:
              description: What to apply, and with which permissions.
              type: object
              required: [url, serviceAccountName]
              x-kubernetes-validations:
                - rule: '(has(self.branch) ? 1 : 0) + (has(self.tag) ? 1 : 0) + (has(self.commit) ? 1 : 0) <= 1'
                  message: set at most one of branch, tag and commit
              properties:
                url:
                  description: >-
                    https://HOST/PATH, http://HOST/PATH or ssh://USER@HOST/PATH, each with an optional port. A server outside the
                    public Internet must be in gitServers of the Cluster.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(https?://|ssh://([A-Za-z0-9_][A-Za-z0-9_.-]*@)?)([A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9A-Fa-f:.]+\\])(:[0-9]{1,5})?/([A-Za-z0-9_.~/+-]|%20)*$')
                      message: write https://HOST/PATH, http://HOST/PATH or ssh://USER@HOST/PATH; put passwords in the Secret
                branch:
                  description: The branch to follow. Without a branch, tag or commit, the server's default branch is used.
                  type: string
                  x-muster-ref: none
                  maxLength: 255
                  pattern: ^[A-Za-z0-9_][A-Za-z0-9_./+@-]*$
                tag:
                  description: The tag to follow.
                  type: string
                  x-muster-ref: none
                  maxLength: 255
                  pattern: ^[A-Za-z0-9_][A-Za-z0-9_./+@-]*$
                commit:
                  description: The commit to pin, by its full ID.
                  type: string
                  x-muster-ref: none
                  pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                path:
                  description: >-
                    The directory, such as clusters/home; default: the whole repository. If it has a kustomization.yaml, it is
                    built with kustomize. Otherwise all .yaml, .yml and .json files below it are applied.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
                  pattern: ^\.?[A-Za-z0-9_][A-Za-z0-9_.+@-]*(/\.?[A-Za-z0-9_][A-Za-z0-9_.+@-]*)*$
                serviceAccountName:
                  description: >-
                    The ServiceAccount in this namespace whose permissions are used to apply the objects. Writing the spec
                    requires permission to create a token for it.
                  type: string
                  x-muster-ref: { kind: ServiceAccount, right: conditional, deletion: warn }
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                secretName:
                  description: >-
                    A Secret in this namespace: for HTTPS, any of username, password and ca.crt; for SSH, ssh-privatekey and
                    known_hosts.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, deletion: warn }
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                webhookSecretName:
                  description: >-
                    A Secret in this namespace with the key token. It enables webhooks at /muster/v1/git/NAMESPACE/NAME on every
                    member.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, deletion: warn }
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                decryptionSecretName:
                  description: >-
                    A Secret in this namespace whose entries named *.agekey hold age identities, at most 20 in all. They decrypt
                    the Secrets of the directory that are encrypted with SOPS.
                  type: string
                  x-muster-ref: { kind: Secret, right: get, deletion: warn }
                  maxLength: 253
                  pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                dependsOn:
                  description: >-
                    GitRepositories in this namespace that must be Healthy before a commit that changes the directory is applied.
                    One that follows the same URL and branch must also have applied that commit. Drift is reverted meanwhile.
                  type: array
                  maxItems: 20
                  x-kubernetes-list-type: set
                  items:
                    description: The name of a GitRepository.
                    type: string
                    x-muster-ref: { kind: GitRepository, right: none, deletion: warn }
                    maxLength: 63
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                signedBy:
                  description: If set, a commit is applied only if one of these keys has signed it.
                  type: array
                  minItems: 1
                  maxItems: 50
                  x-kubernetes-list-type: atomic
                  items:
                    description: >-
                      A public key: an SSH key line, or an armored GnuPG block.
                    type: string
                    x-muster-ref: none
                    maxLength: 32768
                    pattern: ^((ssh|ecdsa|sk)-[a-z0-9@.-]+ [A-Za-z0-9+/=]+( [^\n]*)?\n?$|-----BEGIN PGP PUBLIC KEY BLOCK-----)
                intervalSeconds:
                  description: The polling interval for new commits. Default 60.
                  type: integer
                  format: int32
                  minimum: 5
                  maximum: 86400
                prune:
                  description: >-
                    Which objects are deleted when they are removed from the directory. KeepData, the default: those that a
                    revert brings back completely. All: also those with disks or other state. With either, an object stays while
                    another relies on it. An object's annotation muster.dev/prune, always or never, takes precedence.
                  type: string
                  enum: [KeepData, All, Nothing]
                allowEmpty:
                  description: Accepts a commit in which the directory is empty or missing. By default such a commit is refused.
                  type: boolean
                drift:
                  description: >-
                    How to handle changes made outside Git. Heal, the default, reverts them. Report shows them, and keeps them
                    until a commit changes the directory.
                  type: string
                  enum: [Heal, Report]
                hold:
                  description: >-
                    Which commits wait for approval. By default, those that would erase data or take a volume from an instance; the
                    root disks of a set with the strategy Replace do not count. DataLoss: also those that would lift a limit or
                    break a spec.mustSurvive. Disruption: also those that would restart, stop, cut off or move an instance. The
                    previous commit stays applied meanwhile. Except with None, drift is not reverted if that would erase data.
                  type: string
                  enum: [DataLoss, Disruption, None]
                approvedCommit:
                  description: The full ID of a commit that is applied in spite of hold. "muster git approve" sets it.
                  type: string
                  x-muster-ref: none
                  pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                  maxLength: 64
                suspend:
                  description: While this is true, nothing is fetched, applied or reverted.
                  type: boolean
                description:
                  description: A free-form description.
                  type: string
                  x-muster-ref: none
                  maxLength: 1024
            status:
              description: >-
                Ready means that the newest commit is applied, and Healthy that its objects have reached their desired state.
                Drifted means that objects differ from it.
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
                applied:
                  description: The last commit that was applied completely.
                  type: object
                  required: [id, author, subject]
                  properties:
                    id:
                      description: Its id.
                      type: string
                      x-muster-ref: none
                    author:
                      description: The author, as stated in the commit.
                      type: string
                      x-muster-ref: none
                    subject:
                      description: The first line of its message.
                      type: string
                      x-muster-ref: none
                    path:
                      description: The directory that was applied.
                      type: string
                      x-muster-ref: none
                objectCount:
                  description: The number of managed objects.
                  type: integer
                  format: int32
                syncRequest:
                  description: The last value of the annotation muster.dev/sync-request that was handled.
                  type: string
                  x-muster-ref: none
                problems:
                  description: Why a commit was refused, or an object was not applied. The first 50.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The file, the line, the object, and what is wrong with it.
                    type: string
                    x-muster-ref: none
                drift:
                  description: The objects that differ from the commit and were not reverted. The first 50.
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
                        x-muster-ref: none
                      fields:
                        description: The first 10 fields that differ; none if the object was deleted.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: A path such as .spec.resources.cpus.
                          type: string
                          x-muster-ref: none
                      managers:
                        description: The managers that set them, according to managedFields. Removing a field records no manager.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: A field manager such as kubectl-edit.
                          type: string
                          x-muster-ref: none
                contested:
                  description: >-
                    The fields that another writer keeps changing, and the objects that keep being deleted. Their reverts are
                    delayed. The first 50.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One field or object.
                    type: object
                    required: [object]
                    properties:
                      object:
                        description: Its kind, namespace and name.
                        type: string
                        x-muster-ref: none
                      field:
                        description: A path such as .spec.resources.cpus; none if the object is deleted.
                        type: string
                        x-muster-ref: none
                      managers:
                        description: The other writers, according to managedFields. A removal or deletion records none.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          description: A field manager such as kubectl-edit.
                          type: string
                          x-muster-ref: none
                      ephemeral:
                        description: True for an ephemeral instance that stops within a minute of its creation.
                        type: boolean
                      nextRevertAt:
                        description: When it is reverted or recreated next. Absent while it matches the commit.
                        type: string
                        format: date-time
                held:
                  description: The commit that waits for approval, and its plan.
                  type: object
                  required: [commit, summary]
                  properties:
                    commit:
                      description: The ID of the commit.
                      type: string
                      x-muster-ref: none
                    summary:
                      description: The number of objects with each effect.
                      type: string
                      x-muster-ref: none
                    plan:
                      description: The effects of the commit, the most severe first. The first 50.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: An object, an effect on it, and the details.
                        type: string
                        x-muster-ref: none
                    effects:
                      description: The entries of plan, for programs.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: One effect on one object.
                        type: object
                        required: [object, type, message]
                        properties:
                          object:
                            description: Its kind, namespace and name.
                            type: string
                            x-muster-ref: none
                          type:
                            description: The effect as "muster plan -o json" names it, such as Erase.
                            type: string
                            x-muster-ref: none
                          message:
                            description: The details.
                            type: string
                            x-muster-ref: none
                overruled:
                  description: >-
                    What the commit declares but does not get, because Muster has decided otherwise: a field that keeps Muster's
                    value, or an object that is not created. The first 50.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One field or object.
                    type: object
                    required: [object, cause, message]
                    properties:
                      object:
                        description: Its kind, namespace and name.
                        type: string
                        x-muster-ref: none
                      field:
                        description: A path such as spec.evacuated; none if the object is not created.
                        type: string
                        x-muster-ref: none
                      cause:
                        description: >-
                          For a field, its cause in the annotation muster.dev/overruled, such as Failover. For an object,
                          NotRecreated or AwaitsReplica.
                        type: string
                        x-muster-ref: none
                      message:
                        description: What happened, and the edit of the manifest that agrees with it.
                        type: string
                        x-muster-ref: none
                leftOver:
                  description: Objects that were removed from the directory, but not deleted. The first 50.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: The kind, namespace and name of an object.
                    type: string
                    x-muster-ref: none
                leftOverReasons:
                  description: Why each object of leftOver was not deleted. Each sync judges them again.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One object.
                    type: object
                    required: [object, reason, message]
                    properties:
                      object:
                        description: Its entry in leftOver.
                        type: string
                        x-muster-ref: none
                      reason:
                        description: >-
                          Exempt: by spec.prune or its annotation. HoldsState: a revert would not bring it back. InUse: an object
                          that stays relies on it. Limit: it limits an object that stays. Waiting: another object is deleted or
                          applied first. NotDeleted: its deletion has failed or is withheld.
                        type: string
                        x-muster-ref: none
                      message:
                        description: The details. They name only objects that the ServiceAccount may read.
                        type: string
                        x-muster-ref: none
                unhealthy:
                  description: The applied objects that have not reached their desired state, the failed ones first. The first 50.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    description: One object.
                    type: object
                    required: [object, reason, message]
                    properties:
                      object:
                        description: Its kind, namespace and name.
                        type: string
                        x-muster-ref: none
                      reason:
                        description: >-
                          Failed: it reports a problem, or is missing. Progressing: it is on its way, or waits for something.
                        type: string
                        x-muster-ref: none
                      message:
                        description: What the object reports.
                        type: string
                        x-muster-ref: none
                conditions:
                  description: >-
                    Ready: the newest commit is applied. Healthy: everything that it applied has reached its desired state.
                    Drifted: objects differ from it. Contested: another writer keeps undoing its reverts. SuspendedByRestore: the
                    cluster was restored, and the repository has not been resumed. ManifestProblems: it was applied, but a file
                    has a warning, such as a value that kubectl reads differently.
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
