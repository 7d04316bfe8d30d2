// generated from crds/git-repository.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A directory in a Git repository that the cluster applies continuously, with the permissions of a ServiceAccount. Deleting the GitRepository keeps its objects.
 */
export interface GitRepository {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: GitRepositorySpec;
  status?: GitRepositoryStatus | undefined;
}
/**
 * What to apply, and with which permissions.
 */
export interface GitRepositorySpec {
  /**
   * https://HOST/PATH, http://HOST/PATH or ssh://USER@HOST/PATH, each with an optional port. A server outside the public Internet must be in gitServers of the Cluster.
   */
  url: string;
  /**
   * The branch to follow. Without a branch, tag or commit, the server's default branch is used.
   */
  branch?: string | undefined;
  /**
   * The tag to follow.
   */
  tag?: string | undefined;
  /**
   * The commit to pin, by its full ID.
   */
  commit?: string | undefined;
  /**
   * The directory, such as clusters/home; default: the whole repository. If it has a kustomization.yaml, it is built with kustomize. Otherwise all .yaml, .yml and .json files below it are applied.
   */
  path?: string | undefined;
  /**
   * The ServiceAccount in this namespace whose permissions are used to apply the objects. Writing the spec requires permission to create a token for it.
   */
  serviceAccountName: string;
  /**
   * A Secret in this namespace: for HTTPS, any of username, password and ca.crt; for SSH, ssh-privatekey and known_hosts.
   */
  secretName?: string | undefined;
  /**
   * A Secret in this namespace with the key token. It enables webhooks at /muster/v1/git/NAMESPACE/NAME on every member.
   */
  webhookSecretName?: string | undefined;
  /**
   * A Secret in this namespace whose entries named *.agekey hold age identities, at most 20 in all. They decrypt the Secrets of the directory that are encrypted with SOPS.
   */
  decryptionSecretName?: string | undefined;
  /**
   * GitRepositories in this namespace that must be Healthy before a commit that changes the directory is applied. One that follows the same URL and branch must also have applied that commit. Drift is reverted meanwhile.
   *
   * @maxItems 20
   */
  dependsOn?: string[] | undefined;
  /**
   * If set, a commit is applied only if one of these keys has signed it.
   *
   * @minItems 1
   * @maxItems 50
   */
  signedBy?: string[] | undefined;
  /**
   * The polling interval for new commits. Default 60.
   */
  intervalSeconds?: number | undefined;
  /**
   * Which objects are deleted when they are removed from the directory. KeepData, the default: those that a revert brings back completely. All: also those with disks or other state. With either, an object stays while another relies on it. An object's annotation muster.dev/prune, always or never, takes precedence.
   */
  prune?: ('KeepData' | 'All' | 'Nothing') | undefined;
  /**
   * Accepts a commit in which the directory is empty or missing. By default such a commit is refused.
   */
  allowEmpty?: boolean | undefined;
  /**
   * How to handle changes made outside Git. Heal, the default, reverts them. Report shows them, and keeps them until a commit changes the directory.
   */
  drift?: ('Heal' | 'Report') | undefined;
  /**
   * Which commits wait for approval. By default, those that would erase data or take a volume from an instance; the root disks of a set with the strategy Replace do not count. DataLoss: also those that would lift a limit or break a spec.mustSurvive. Disruption: also those that would restart, stop, cut off or move an instance. The previous commit stays applied meanwhile. Except with None, drift is not reverted if that would erase data.
   */
  hold?: ('DataLoss' | 'Disruption' | 'None') | undefined;
  /**
   * The full ID of a commit that is applied in spite of hold. "muster git approve" sets it.
   */
  approvedCommit?: string | undefined;
  /**
   * While this is true, nothing is fetched, applied or reverted.
   */
  suspend?: boolean | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
}
/**
 * Ready means that the newest commit is applied, and Healthy that its objects have reached their desired state. Drifted means that objects differ from it.
 */
export interface GitRepositoryStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  applied?: GitRepositoryStatusApplied | undefined;
  /**
   * The number of managed objects.
   */
  objectCount?: number | undefined;
  /**
   * The last value of the annotation muster.dev/sync-request that was handled.
   */
  syncRequest?: string | undefined;
  /**
   * Why a commit was refused, or an object was not applied. The first 50.
   */
  problems?: string[] | undefined;
  /**
   * The objects that differ from the commit and were not reverted. The first 50.
   */
  drift?: GitRepositoryStatusDrift[] | undefined;
  /**
   * The fields that another writer keeps changing, and the objects that keep being deleted. Their reverts are delayed. The first 50.
   */
  contested?: GitRepositoryStatusContested[] | undefined;
  held?: GitRepositoryStatusHeld | undefined;
  /**
   * What the commit declares but does not get, because Muster has decided otherwise: a field that keeps Muster's value, or an object that is not created. The first 50.
   */
  overruled?: GitRepositoryStatusOverruled[] | undefined;
  /**
   * Objects that were removed from the directory, but not deleted. The first 50.
   */
  leftOver?: string[] | undefined;
  /**
   * Why each object of leftOver was not deleted. Each sync judges them again.
   */
  leftOverReasons?: GitRepositoryStatusLeftOverReason[] | undefined;
  /**
   * The applied objects that have not reached their desired state, the failed ones first. The first 50.
   */
  unhealthy?: GitRepositoryStatusUnhealthy[] | undefined;
  /**
   * Ready: the newest commit is applied. Healthy: everything that it applied has reached its desired state. Drifted: objects differ from it. Contested: another writer keeps undoing its reverts. SuspendedByRestore: the cluster was restored, and the repository has not been resumed. ManifestProblems: it was applied, but a file has a warning, such as a value that kubectl reads differently.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The last commit that was applied completely.
 */
export interface GitRepositoryStatusApplied {
  /**
   * Its id.
   */
  id: string;
  /**
   * The author, as stated in the commit.
   */
  author: string;
  /**
   * The first line of its message.
   */
  subject: string;
  /**
   * The directory that was applied.
   */
  path?: string | undefined;
}
/**
 * One object.
 */
export interface GitRepositoryStatusDrift {
  /**
   * Its kind, namespace and name.
   */
  object: string;
  /**
   * The first 10 fields that differ; none if the object was deleted.
   */
  fields?: string[] | undefined;
  /**
   * The managers that set them, according to managedFields. Removing a field records no manager.
   */
  managers?: string[] | undefined;
}
/**
 * One field or object.
 */
export interface GitRepositoryStatusContested {
  /**
   * Its kind, namespace and name.
   */
  object: string;
  /**
   * A path such as .spec.resources.cpus; none if the object is deleted.
   */
  field?: string | undefined;
  /**
   * The other writers, according to managedFields. A removal or deletion records none.
   */
  managers?: string[] | undefined;
  /**
   * True for an ephemeral instance that stops within a minute of its creation.
   */
  ephemeral?: boolean | undefined;
  /**
   * When it is reverted or recreated next. Absent while it matches the commit.
   */
  nextRevertAt?: string | undefined;
}
/**
 * The commit that waits for approval, and its plan.
 */
export interface GitRepositoryStatusHeld {
  /**
   * The ID of the commit.
   */
  commit: string;
  /**
   * The number of objects with each effect.
   */
  summary: string;
  /**
   * The effects of the commit, the most severe first. The first 50.
   */
  plan?: string[] | undefined;
  /**
   * The entries of plan, for programs.
   */
  effects?: GitRepositoryStatusHeldEffect[] | undefined;
}
/**
 * One effect on one object.
 */
export interface GitRepositoryStatusHeldEffect {
  /**
   * Its kind, namespace and name.
   */
  object: string;
  /**
   * The effect as "muster plan -o json" names it, such as Erase.
   */
  type: string;
  /**
   * The details.
   */
  message: string;
}
/**
 * One field or object.
 */
export interface GitRepositoryStatusOverruled {
  /**
   * Its kind, namespace and name.
   */
  object: string;
  /**
   * A path such as spec.evacuated; none if the object is not created.
   */
  field?: string | undefined;
  /**
   * For a field, its cause in the annotation muster.dev/overruled, such as Failover. For an object, NotRecreated or AwaitsReplica.
   */
  cause: string;
  /**
   * What happened, and the edit of the manifest that agrees with it.
   */
  message: string;
}
/**
 * One object.
 */
export interface GitRepositoryStatusLeftOverReason {
  /**
   * Its entry in leftOver.
   */
  object: string;
  /**
   * Exempt: by spec.prune or its annotation. HoldsState: a revert would not bring it back. InUse: an object that stays relies on it. Limit: it limits an object that stays. Waiting: another object is deleted or applied first. NotDeleted: its deletion has failed or is withheld.
   */
  reason: string;
  /**
   * The details. They name only objects that the ServiceAccount may read.
   */
  message: string;
}
/**
 * One object.
 */
export interface GitRepositoryStatusUnhealthy {
  /**
   * Its kind, namespace and name.
   */
  object: string;
  /**
   * Failed: it reports a problem, or is missing. Progressing: it is on its way, or waits for something.
   */
  reason: string;
  /**
   * What the object reports.
   */
  message: string;
}
