import { removalRules } from './generated/removal-rules.ts';
import { musterApiVersion, type KubernetesObject } from './meta.ts';

/** What the deletion of an object means, as `x-muster-removal` declares it in `crds/`. Pruning and plans follow from it. */
export type RemovalRule =
  /** The manifest brings all of it back. */
  | { readonly holds: 'nothing' }
  /** It forbids or protects something. `src/plan/prune/list-limited.ts` says what. */
  | { readonly holds: 'limit' }
  /** It grants access. Its removal is a revocation, so `loss` is reported but never delays it. */
  | { readonly holds: 'access'; readonly loss?: string }
  /**
   * No manifest brings back `loss`, a noun phrase. `data`: disks, whose erasure a plan reports for each disk. `state`:
   * anything else, which a plan reports as an erasure of the object. `request`: it would be carried out again.
   */
  | { readonly holds: 'data' | 'request' | 'state'; readonly loss: string };

const rbac = 'rbac.authorization.k8s.io/v1';
const foreignKeys = { holds: 'state', loss: 'the keys that its manifest does not set' } as const;

/** The kinds that have no file in `crds/`, by `apiVersion` and kind. */
const builtInRules: Readonly<Record<string, RemovalRule>> = {
  'v1 ConfigMap': foreignKeys,
  'v1 Event': { holds: 'nothing' },
  'v1 LimitRange': { holds: 'limit' },
  'v1 Namespace': { holds: 'data', loss: 'its contents, restore points and trash' },
  'v1 ResourceQuota': { holds: 'limit' },
  'v1 Secret': foreignKeys,
  'v1 ServiceAccount': { holds: 'access', loss: 'its tokens' },
  'apiextensions.k8s.io/v1 CustomResourceDefinition': { holds: 'data', loss: 'the objects of its kind' },
  'coordination.k8s.io/v1 Lease': { holds: 'nothing' },
  [`${rbac} ClusterRole`]: { holds: 'access' },
  [`${rbac} ClusterRoleBinding`]: { holds: 'access' },
  [`${rbac} Role`]: { holds: 'access' },
  [`${rbac} RoleBinding`]: { holds: 'access' },
};

/** Undefined for a user's own kind, which counts only for what its objects own. */
export function findRemovalRule({
  apiVersion,
  kind,
}: Pick<KubernetesObject, 'apiVersion' | 'kind'>): RemovalRule | undefined {
  return apiVersion === musterApiVersion ? removalRules[kind] : builtInRules[`${apiVersion} ${kind}`];
}
