// The reasons to keep a removed object that do not depend on the other objects' fate.
import { isDeepStrictEqual } from 'node:util';
import { clusterRoleBindings, roleBindings, type RoleBinding } from '../../api/builtin.ts';
import { instances } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { listFormerNames } from '../../apiserver/declared/tombstones.ts';
import { keyOfObject } from '../../manifests/object-ref.ts';
import type { PruneRequest, Retention } from '../../manifests/prune-judge.ts';
import { describeLoss } from './describe-loss.ts';
import { isLimit } from './list-limited.ts';

type Settings = Pick<PruneRequest, 'repository'>;

export interface RetentionInputs extends Settings {
  readonly view: StoreView;
  /** The keys of the objects that the manifests have. */
  readonly declared: ReadonlySet<string>;
  /** The kinds of the objects that could not be created. */
  readonly missingKinds: ReadonlySet<string>;
}

const pruneAnnotation = 'muster.dev/prune';

/** Whether the object may be pruned although a revert would not bring all of it back. */
export function isLossAccepted({ repository }: Settings, { metadata }: KubernetesObject): boolean {
  return repository?.spec.prune === 'All' || metadata.annotations?.[pruneAnnotation] === 'always';
}

export function findOwnRetention(settings: RetentionInputs, live: KubernetesObject): Retention | undefined {
  const exemption = findExemption(settings, live);
  if (exemption !== undefined) return { reason: 'Exempt', describe: () => exemption };
  const former = findDeclaredFormerName(settings, live);
  if (former !== undefined) {
    const remedy = `set spec.renamedFrom: ${live.metadata.name} there to rename it back`;
    return {
      reason: 'InUse',
      describe: () => `it has the disk of ${former}, whose manifest is back; ${remedy}`,
    };
  }
  const loss = describeLoss(live);
  if (!isLossAccepted(settings, live)) {
    if (loss !== undefined)
      return { reason: 'HoldsState', describe: () => `a revert would not bring back ${loss}` };
    const needed = findNeedToSync(settings, live);
    if (needed !== undefined) return needed;
  }
  if (!settings.missingKinds.has(live.kind) || (loss === undefined && !isLimit(live))) return undefined;
  return { reason: 'Waiting', describe: () => `a new ${live.kind} that may replace it is not applied yet` };
}

export function findExemption({ repository }: Settings, { metadata }: KubernetesObject): string | undefined {
  const desired = metadata.annotations?.[pruneAnnotation];
  if (desired === undefined)
    return repository?.spec.prune === 'Nothing' ? 'spec.prune is Nothing' : undefined;
  // Any other value spares the object, so that a typo cannot delete it.
  return desired === 'always' ? undefined : `it has the annotation ${pruneAnnotation}`;
}

/** After the revert of a rename, the former name is declared and not created, so the renamed instance is all that is left. */
function findDeclaredFormerName(
  { declared, view }: RetentionInputs,
  live: KubernetesObject,
): string | undefined {
  if (live.kind !== instances.kind || live.apiVersion !== instances.apiVersion) return undefined;
  return listFormerNames(view, live.metadata).find((name) =>
    declared.has(keyOfObject({ ...live, metadata: { ...live.metadata, name } })),
  );
}

const neededToSync: Retention = {
  reason: 'HoldsState',
  describe: () => 'the repository could not apply a revert without it',
};

/** Keeps the repository itself, and a binding of its ServiceAccount that the commit does not replace. */
function findNeedToSync(
  { repository, declared, view }: RetentionInputs,
  live: KubernetesObject,
): Retention | undefined {
  if (repository === undefined) return undefined;
  if (live.metadata.uid === repository.metadata.uid) return neededToSync;
  const resource = [roleBindings, clusterRoleBindings].find(
    ({ apiVersion, kind }) => kind === live.kind && apiVersion === live.apiVersion,
  );
  if (resource === undefined) return undefined;
  const { metadata, roleRef, subjects = [] } = live as RoleBinding; // its kind was checked
  const isAccount = ({ kind, name, namespace = metadata.namespace }: (typeof subjects)[number]): boolean =>
    kind === 'ServiceAccount' &&
    name === repository.spec.serviceAccountName &&
    namespace === repository.metadata.namespace;
  const isReplacement = (other: RoleBinding): boolean =>
    declared.has(keyOfObject(other)) &&
    isDeepStrictEqual(other.roleRef, roleRef) &&
    other.subjects?.some(isAccount) === true;
  const own = subjects.filter(isAccount);
  if (own.length === 0 || view.list(resource, metadata.namespace).some(isReplacement)) return undefined;
  // The binding's other subjects are revoked all the same.
  return own.length === subjects.length ? neededToSync : { ...neededToSync, patch: { subjects: own } };
}
