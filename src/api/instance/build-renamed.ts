import { UsageError } from '../../base/usage-error.ts';
import { gitRepositoryLabel } from '../cluster/git.ts';
import type { Instance } from '../generated/instance.ts';
import { findDueRequests } from '../storage/disk-requests.ts';
import { withoutHistory } from './without-history.ts';

/** Returns the Instance whose creation renames `former`. Throws if the rename would lose something. */
export function buildRenamed(former: Instance, name: string): Instance {
  const {
    name: from,
    namespace = '',
    labels: allLabels = {},
    annotations: all = {},
    ownerReferences: [owner] = [],
  } = former.metadata;
  if (owner !== undefined)
    throw new UsageError(`${from} belongs to ${owner.kind} ${owner.name}, which tracks it by name`);
  const [due] = former.status?.imageDigest === undefined ? [] : Object.keys(findDueRequests(former));
  if (due !== undefined)
    throw new UsageError(
      `a ${due} of ${from} is pending and would be lost; wait for it, or remove spec.${due}`,
    );
  // kubectl's annotation describes the object under its old name.
  const { 'kubectl.kubernetes.io/last-applied-configuration': _applied, ...annotations } = all;
  const { [gitRepositoryLabel]: _repository, ...labels } = allLabels;
  const spec = { ...withoutHistory(former.spec), renamedFrom: from };
  return {
    apiVersion: former.apiVersion,
    kind: former.kind,
    metadata: { namespace, name, labels, annotations },
    spec,
  };
}
