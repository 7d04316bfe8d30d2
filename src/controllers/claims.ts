import { instances as resource } from '../api/generated/resources.ts';
import { keyInNamespaceOf } from '../api/resource.ts';
import { endExpiredClaims, mayClaimExpire } from '../reconcilers/instance/end-claim.ts';
import { ownKeys } from '../runtime/key-stream.ts';
import { commitDraft } from './commit-draft.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ClusterView } from './views/cluster-view.ts';

const recheckMs = 2_000;

/** Ends the claims on instances whose holders are gone or have exceeded their deadline. */
export function createClaimController(
  { informers: { backupRestores, instances, operations } }: ClusterView,
  tools: ControllerTools,
): Controller {
  const { clusterApi, clock } = tools;
  const keys = ownKeys(
    instances,
    ({ before, after }) =>
      after !== undefined && mayClaimExpire(after) && !(before && mayClaimExpire(before)),
  );
  return createKeyedController(tools, {
    name: 'claims',
    workers: 1,
    keys,
    async handle(key, signal) {
      const stored = instances.get(key);
      if (stored === undefined || !mayClaimExpire(stored)) return undefined;
      const status = endExpiredClaims(stored, {
        listRestores: () => backupRestores.list(),
        getOperation: (operation) => operations.get(keyInNamespaceOf(stored, operation)),
        nowMs: () => clock.now(),
      });
      await commitDraft(clusterApi, { resource, stored, draft: { ...stored, status } }, signal);
      return { recheckMs };
    },
  });
}
