// generated from crds/git-repository.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A folder of a Git repository that the cluster keeps applied, with the rights of a ServiceAccount. Deleting it leaves its objects as they are.
 */
export interface GitRepository {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: GitRepositorySpec;
  status?: GitRepositoryStatus | undefined;
}
/**
 * What is applied, and by whom.
 */
export interface GitRepositorySpec {
  /**
   * https://HOST/PATH, http://HOST/PATH or ssh://USER@HOST/PATH, each with a port if need be. A server that is not on the public Internet has to be among the gitServers of the Cluster.
   */
  url: string;
  /**
   * The branch to follow. Without it, a tag or a commit, that which the server calls its default.
   */
  branch?: string | undefined;
  /**
   * The tag to follow.
   */
  tag?: string | undefined;
  /**
   * The commit to stay at, with all digits of its id.
   */
  commit?: string | undefined;
  /**
   * The folder, such as clusters/home; by default the whole repository. With a kustomization.yaml it is built by kustomize. Else all .yaml, .yml and .json files below it count.
   */
  path?: string | undefined;
  /**
   * The ServiceAccount of this namespace with whose rights all is applied. Whoever writes the spec needs the right to make a token for it.
   */
  serviceAccountName: string;
  /**
   * A Secret of this namespace: username, password and ca.crt for HTTPS, each if need be; ssh-privatekey and known_hosts for SSH.
   */
  secretName?: string | undefined;
  /**
   * A Secret of this namespace with the key token. With it every member answers webhooks at /muster/v1/git/NAMESPACE/NAME.
   */
  webhookSecretName?: string | undefined;
  /**
   * With it a commit is applied only if one of these keys has signed it.
   *
   * @minItems 1
   * @maxItems 50
   */
  signedBy?: string[] | undefined;
  /**
   * How often the server is asked for a new commit. Default 60.
   */
  intervalSeconds?: number | undefined;
  /**
   * What is deleted when it leaves the folder. KeepData, the default: all but instances, volumes, snapshots, images and what holds them. The annotation muster.dev/prune of an object, always or never, goes first.
   */
  prune?: ('KeepData' | 'All' | 'Nothing') | undefined;
  /**
   * Takes a commit in which the folder has no objects, or is gone. Else such a one is refused.
   */
  allowEmpty?: boolean | undefined;
  /**
   * What is done about a change by somebody else. Heal, the default, puts it back. Report shows it, and leaves it until a commit changes the folder.
   */
  drift?: ('Heal' | 'Report') | undefined;
  /**
   * Nothing is fetched, applied or put back while this is true.
   */
  suspend?: boolean | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
}
/**
 * Ready says that the newest commit is applied. Drifted says that objects differ from it.
 */
export interface GitRepositoryStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  applied?: GitRepositoryStatusApplied | undefined;
  /**
   * How many objects are kept applied.
   */
  objectCount?: number | undefined;
  /**
   * The last value of the annotation muster.dev/sync-request that was carried out.
   */
  syncRequest?: string | undefined;
  /**
   * Why a commit is refused, or an object not applied. The first 50.
   */
  problems?: string[] | undefined;
  /**
   * The objects that differ from the commit, and are left so. The first 50.
   */
  drift?: GitRepositoryStatusDrift[] | undefined;
  /**
   * Objects that have left the folder, and were not deleted. The first 50.
   */
  leftOver?: string[] | undefined;
  /**
   * Statements of controllers about this object. Each has one owner.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The last commit that was applied whole.
 */
export interface GitRepositoryStatusApplied {
  /**
   * Its id.
   */
  id: string;
  /**
   * Who wrote it, in their own words.
   */
  author: string;
  /**
   * The first line of its message.
   */
  subject: string;
  /**
   * The folder that was applied.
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
   * The first 10 fields that differ; none where the object was deleted.
   */
  fields?: string[] | undefined;
  /**
   * Who has set them, as managedFields says. Who removes a field leaves no name.
   */
  managers?: string[] | undefined;
}
