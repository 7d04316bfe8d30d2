import { instances as resource } from '../api/generated/resources.ts';
import { keyBeside } from '../api/resource.ts';
import { endLapsedClaims, mayLapse } from '../reconcilers/instance/end-claim.ts';
import { ownKeys } from '../runtime/key-stream.ts';
import { commitDraft } from './commit-draft.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { World } from './views/world.ts';

const recheckMs = 2_000;

/** Ends the claims on instances whose holders are gone or have exceeded their deadline. */
export function createClaimController(
  { informers: { backupRestores, instances, operations } }: World,
  tools: ControllerTools,
): Controller {
  const { clusterApi, clock } = tools;
  const keys = ownKeys(
    instances,
    ({ before, after }) => after !== undefined && mayLapse(after) && !(before && mayLapse(before)),
  );
  return createKeyedController(tools, {
    name: 'claims',
    workers: 1,
    keys,
    async handle(key, signal) {
      const stored = instances.get(key);
      if (stored === undefined || !mayLapse(stored)) return undefined;
      const status = endLapsedClaims(stored, {
        listRestores: () => backupRestores.list(),
        getOperation: (operation) => operations.get(keyBeside(stored, operation)),
        nowMs: () => clock.now(),
      });
      await commitDraft(clusterApi, { resource, stored, draft: { ...stored, status } }, signal);
      return { recheckMs };
    },
  });
}
