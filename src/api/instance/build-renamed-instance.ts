import { UsageError } from '../../base/usage-error.ts';
import { restoredByAnnotation } from '../cluster/backup.ts';
import { gitRepositoryLabel } from '../cluster/git.ts';
import type { Instance } from '../generated/instance.ts';
import { formatSourceBinding, sourceAnnotation } from '../source-binding.ts';
import { findPendingTransferRestore } from '../storage/disk-requests.ts';
import { findDisruptionClaim, findBackupRestoreClaim } from './claim.ts';
import { withoutOneShotRequests } from './without-one-shot-requests.ts';

/** Returns the Instance whose creation renames `former`. Throws if the rename would lose something. */
export function buildRenamedInstance(former: Instance, name: string): Instance {
  const { name: from, namespace = '', labels: allLabels = {}, annotations: all = {} } = former.metadata;
  const problem = findRenameLoss(former);
  if (problem !== undefined) throw new UsageError(problem);
  // Drop two annotations: kubectl's describes the object under its old name, and the new object was not created by a
  // restore.
  const {
    'kubectl.kubernetes.io/last-applied-configuration': _applied,
    [restoredByAnnotation]: _restore,
    ...annotations
  } = all;
  const { [gitRepositoryLabel]: _repository, ...labels } = allLabels;
  const binding = formatSourceBinding(from, former.metadata.uid);
  const { expiresAt } = former.spec;
  const spec = {
    ...withoutOneShotRequests(former.spec),
    ...(expiresAt !== undefined && { expiresAt }),
    renamedFrom: from,
  };
  return {
    apiVersion: former.apiVersion,
    kind: former.kind,
    metadata: { namespace, name, labels, annotations: { ...annotations, [sourceAnnotation]: binding } },
    spec,
  };
}

/** Returns what a rename of the instance would lose. */
export function findRenameLoss(former: Instance): string | undefined {
  const { name, ownerReferences: [owner] = [] } = former.metadata;
  if (owner !== undefined) return `${name} belongs to ${owner.kind} ${owner.name}, which tracks it by name`;
  // A rename during a restore would give the new instance the spec from before the restore. It would also lose `spec.hold`.
  const claim =
    findBackupRestoreClaim(former) ??
    (former.spec.hold === undefined ? undefined : findDisruptionClaim(former));
  if (claim !== undefined) return `${name} is claimed by ${claim.holder}`;
  const due = former.status?.imageDigest === undefined ? undefined : findPendingTransferRestore(former);
  return due && `a Transfer is giving ${name} its disk; wait for it`;
}
