import { isApiError } from '../../../src/api/api-error.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { instances, operations } from '../../../src/api/generated/resources.ts';
import { buildRenamedInstance } from '../../../src/api/instance/build-renamed-instance.ts';
import { classifyProgress } from '../../../src/api/instance/instance-progress.ts';
import { canRollBackRename, findRenameStage } from '../../../src/api/instance/rename-stage.ts';
import { buildOperation, isOperationUnavailable } from '../../../src/api/operation.ts';
import { navigate, openObject } from '../../api/address.ts';
import { readObject, waitFor } from '../../api/read.ts';
import { sleep } from '../../api/request.ts';
import { refer } from '../../model/kinds.ts';
import { linkTo } from '../../model/links.ts';
import { toDelete, toPatch } from '../../model/writes.ts';
import { nameAll } from '../../objects/change.ts';
import { checkNewName } from '../../objects/check-name.ts';
import { commit, create, type Intent } from '../../objects/commit.tsx';

const renameMs = 15 * 60_000;
const pollMs = 1_000;

/** Opens the instance once it has its new name. The cluster completes the rename whether or not this page stays open. */
export async function rename(
  former: Instance,
  name: string,
  showProgress: (text: string) => void,
): Promise<void> {
  const { namespace } = former.metadata;
  checkNewName(instances, namespace, name);
  const intent = { verb: 'Rename', subject: nameAll([former]) };
  const request = { action: 'Rename', to: { name } } as const;
  const created = await create(operations, buildOperation(former, request), intent).catch(
    (error: unknown) => {
      if (!isOperationUnavailable(error, request)) throw error;
    },
  );
  if (created === undefined) return renameWithoutOperation(former, name, intent);
  const evaluate = ({ status }: Operation): true | undefined => {
    if (status?.phase === 'Failed' || status?.phase === 'Cancelled') throw new Error(status.outcome?.message);
    showProgress(status?.progress ?? '');
    return status?.phase === 'Succeeded' || undefined;
  };
  await waitFor(operations, created, evaluate, renameMs);
  navigate(linkTo(refer(instances, name, namespace)));
}

/** Makes the writes of `src/operations/plan-rename.ts`, which the page cannot import. */
async function renameWithoutOperation(former: Instance, name: string, intent: Intent): Promise<void> {
  const created = await create(instances, buildRenamedInstance(former, name), intent);
  const confirmed = { ...intent, accepted: 'erasure' } as const;
  const endMs = performance.now() + renameMs;
  for (;;) {
    const left = await readSame(former);
    const successor = await readSame(created);
    if (successor === undefined) throw new Error(`${name} was deleted`);
    const stage = findRenameStage(left, successor);
    if (stage === 'HandedOver')
      await commit(toPatch(instances, successor, { spec: { renamedFrom: null } }), confirmed);
    if (stage === 'HandedOver' || stage === 'Done') break;
    const progress = classifyProgress(successor);
    const isStalled = progress.kind === 'waiting' && progress.isStalled;
    if (isStalled || performance.now() > endMs) {
      const problem = progress.kind === 'waiting' ? progress.message : 'timed out';
      if (!canRollBackRename(left, successor))
        throw new Error(`${name} has not taken over from ${former.metadata.name} yet: ${problem}`);
      await commit(toDelete(instances, successor), confirmed);
      throw new Error(`${former.metadata.name} was not renamed: ${problem}`);
    }
    await sleep(pollMs);
  }
  openObject(instances, created);
}

/** Returns undefined once the instance is gone. Retries while the member does not answer, for at most a minute. */
async function readSame(instance: Instance, attemptsLeft = 60): Promise<Instance | undefined> {
  try {
    const found = await readObject(instances, instance.metadata);
    return found.metadata.uid === instance.metadata.uid ? found : undefined;
  } catch (error) {
    if (isApiError(error, 'NotFound')) return undefined;
    if (attemptsLeft === 0 || (isApiError(error) && error.code < 500)) throw error;
    await sleep(pollMs);
    return readSame(instance, attemptsLeft - 1);
  }
}
