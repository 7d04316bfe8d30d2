import { secrets, serviceAccounts } from '../../../src/api/builtin.ts';
import { listRepositorySecrets } from '../../../src/api/cluster/repository-secrets.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import { findObstacle } from '../../api/rights.ts';

/** An approval writes the spec, which takes the permission to act as its ServiceAccount and to read its Secrets. */
export function whyNoApproval({ metadata: { namespace }, spec, status }: GitRepository): string | undefined {
  if (spec.suspend === true) return 'The repository is suspended.';
  if (spec.approvedCommit === status?.held?.commit) return 'This commit is approved already.';
  return [
    { verb: 'create', resource: serviceAccounts, subresource: 'token', name: spec.serviceAccountName },
    ...listRepositorySecrets(spec).map((name) => ({ verb: 'get', resource: secrets, name })),
  ]
    .map((right) => findObstacle({ ...right, namespace }))
    .find((obstacle) => obstacle !== undefined);
}
