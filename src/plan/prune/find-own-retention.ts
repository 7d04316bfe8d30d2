// The reasons to keep a removed object that do not depend on the other objects' fate.
import { isDeepStrictEqual } from 'node:util';
import { clusterRoleBindings, roleBindings, type RoleBinding } from '../../api/builtin.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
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

/** Whether the object may be pruned although a revert would not bring all of it back. A directory of manifests always allows that. */
export function isLossAccepted({ repository }: Settings, { metadata }: KubernetesObject): boolean {
  if (repository === undefined) return true;
  return repository.spec.prune === 'All' || metadata.annotations?.[pruneAnnotation] === 'always';
}

export function findOwnRetention(settings: RetentionInputs, live: KubernetesObject): Retention | undefined {
  const exemption = findExemption(settings, live);
  if (exemption !== undefined) return { reason: 'Exempt', describe: () => exemption };
  const loss = describeLoss(live);
  if (!isLossAccepted(settings, live)) {
    if (loss !== undefined)
      return { reason: 'HoldsState', describe: () => `a revert would not bring back ${loss}` };
    if (isNeededToSync(settings, live))
      return { reason: 'HoldsState', describe: () => 'the repository could not apply a revert without it' };
  }
  if (!settings.missingKinds.has(live.kind) || (loss === undefined && !isLimit(live))) return undefined;
  return { reason: 'Waiting', describe: () => `a new ${live.kind} that may replace it is not applied yet` };
}

export function findExemption({ repository }: Settings, { metadata }: KubernetesObject): string | undefined {
  if (repository === undefined) return undefined;
  const desired = metadata.annotations?.[pruneAnnotation];
  if (desired === undefined) return repository.spec.prune === 'Nothing' ? 'spec.prune is Nothing' : undefined;
  // Any other value spares the object, so that a typo cannot delete it.
  return desired === 'always' ? undefined : `it has the annotation ${pruneAnnotation}`;
}

/** Whether the object is the repository itself, or a binding of its ServiceAccount alone that the commit does not replace. */
function isNeededToSync({ repository, declared, view }: RetentionInputs, live: KubernetesObject): boolean {
  if (repository === undefined) return false;
  if (live.metadata.uid === repository.metadata.uid) return true;
  const resource = [roleBindings, clusterRoleBindings].find(
    ({ apiVersion, kind }) => kind === live.kind && apiVersion === live.apiVersion,
  );
  if (resource === undefined) return false;
  const { metadata, roleRef, subjects = [] } = live as RoleBinding; // its kind was checked
  const isAccount = ({ kind, name, namespace = metadata.namespace }: (typeof subjects)[number]): boolean =>
    kind === 'ServiceAccount' &&
    name === repository.spec.serviceAccountName &&
    namespace === repository.metadata.namespace;
  const isReplacement = (other: RoleBinding): boolean =>
    declared.has(keyOfObject(other)) &&
    isDeepStrictEqual(other.roleRef, roleRef) &&
    other.subjects?.some(isAccount) === true;
  return (
    subjects.length > 0 &&
    subjects.every(isAccount) &&
    !view.list(resource, metadata.namespace).some(isReplacement)
  );
}
