import { toObjectName } from '../../api/formats/lxd-name.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { findRootDevice } from '../../api/instance/root-device.ts';
import { classifyProgress, type Progress } from '../../api/instance/instance-progress.ts';
import { describeMoveProgress, readMoveBlocker, isAtTarget } from '../../api/placement/move-target.ts';
import { buildCancelPatch } from '../../api/placement/move.ts';
import { createdByAnnotation } from '../../operations/step.ts';
import type { Call } from '../call.ts';
import { sendInstance } from '../migration/send-instance.ts';
import { checkName, getObject, listObjects, requireFreeName } from '../objects.ts';
import { LxdError, notSupported, type Reply } from '../reply.ts';
import { requirePool } from '../resources/volumes/volume-access.ts';
import { startTransfer } from '../run-transfer.ts';
import { isUp } from './change-instance.ts';
import { readPlacement } from './create-instance.ts';
import {
  createOrBuildOperation,
  diskTimeoutMs,
  followInstance,
  followOperation,
  startInstanceOperation,
} from './follow.ts';
import { revokeAutomaticGrant } from './grants.ts';
import { getInstance } from './read-related-objects.ts';
import { listSnapshots } from './snapshot-routes.ts';
import { copyWithGrant } from './grant-copy.ts';

const migrating = 'Migrating instance';

/** `POST /instances/NAME` renames, or with `migration` and `?target=` moves to another member. */
export async function moveInstance(call: Call): Promise<Reply> {
  const [instance, body] = await Promise.all([getInstance(call), call.readBody()]);
  const name = checkName('instance', body.text('name') ?? instance.metadata.name);
  const isMigration = body.flag('migration');
  const project = body.text('project');
  const pool = toObjectName(body.text('pool') ?? '') || undefined;
  const withoutSnapshots = [body.flag('instance_only'), body.flag('container_only')].includes(true);
  // `migration.stateful` decides whether a VM moves live.
  body.finish(['live', 'allow_inconsistent', 'target']);
  if (isMigration !== true) return rename(call, instance, checkName('instance', body.text('name')));
  if (project !== undefined || pool !== undefined) {
    const targetNamespace = checkName('project', project ?? call.namespace);
    const wanted = { name, targetNamespace, pool, member: call.target, withoutSnapshots };
    const isInPlace = targetNamespace === call.namespace && name === instance.metadata.name;
    if (isInPlace) return moveToPool(call, instance, pool, withoutSnapshots);
    await requireFreeName({ ...call, namespace: targetNamespace }, instances, name);
    const draft = { ...instance, metadata: { namespace: targetNamespace, name } };
    return startInstanceOperation(call, instance, migrating, async (lasting) => {
      await copyWithGrant(lasting, instance, draft, (marks) =>
        startTransfer(lasting, instance, { mode: 'Move', ...wanted }, marks),
      );
      await revokeAutomaticGrant(lasting, instance);
    });
  }
  if (call.target === undefined || body.json['target'])
    return sendInstance(call, instance, body, {
      all: withoutSnapshots ? [] : await listSnapshots(call, instance),
    });
  if (withoutSnapshots) throw notSupported('A move to another member without snapshots');
  if (name !== instance.metadata.name) await checkRename(call, instance, name);
  return move(call, instance, call.target, name);
}

async function rename(call: Call, former: Instance, name: string): Promise<Reply> {
  await checkRename(call, former, name);
  return startInstanceOperation(call, former, 'Renaming instance', (lasting) =>
    runRename(lasting, former, name),
  );
}

function patchInstance(call: Call, { metadata }: Instance, patch: object): Promise<Instance> {
  return call.clusterApi.mergePatch(instances, metadata, patch, {}, call.signal);
}

async function checkRename(call: Call, former: Instance, name: string): Promise<void> {
  await requireFreeName(call, instances, name);
  if (call.target !== undefined && isUp(former))
    throw new LxdError(400, 'Instance must be stopped to be renamed');
}

async function runRename(call: Call, former: Instance, name: string): Promise<void> {
  if (isUp(former)) throw new Error('Renaming of running container not allowed');
  const draft = { ...former, metadata: { namespace: call.namespace, name } };
  await copyWithGrant(call, former, draft, async (marks) => {
    const created = await createOrBuildOperation(call, former, { action: 'Rename', to: { name } }, marks);
    return {
      isCreatorOf: ({ metadata }) => metadata.annotations?.[createdByAnnotation] === created.metadata.uid,
      follow: () => followOperation(call, created),
    };
  });
  await revokeAutomaticGrant(call, former);
}

/** Moves the root disk to another pool of the same member. */
async function moveToPool(
  call: Call,
  instance: Instance,
  pool: string | undefined,
  withoutSnapshots: boolean,
): Promise<Reply> {
  if (withoutSnapshots || (call.target ?? instance.status?.member) !== instance.status?.member)
    throw notSupported('A move to another pool under the same name, without snapshots or to another member,');
  if (isUp(instance)) throw new LxdError(400, 'Instance must be stopped to be moved');
  const known = await listObjects(call, profiles);
  const root = findRootDevice(instance, (name) => known.find(({ metadata }) => metadata.name === name));
  if (pool === undefined || pool === root.disk?.pool)
    throw new LxdError(400, 'The instance is already in that project and pool');
  await requirePool(call, pool);
  const created = await createOrBuildOperation(call, instance, { action: 'Move', pool });
  return startInstanceOperation(call, instance, migrating, (lasting) => followOperation(lasting, created));
}

/** A move that never began must not leave the instance pinned. */
function buildRevertPatch({ spec: { placement = {} } }: Instance, current: Instance): object {
  if (placement.member !== undefined || current.status?.move !== undefined) return buildCancelPatch(current);
  return { spec: { placement: { member: null, clusterGroup: placement.clusterGroup ?? null } } };
}

async function move(call: Call, instance: Instance, target: string, name: string): Promise<Reply> {
  if (instance.status?.member === target)
    throw new LxdError(400, "Target must be different than instance's current location");
  // `placement.member` is cleared, because it would take precedence over a group.
  const spec = { moveToPool: null, placement: { member: null, ...(await readPlacement(call)) } };
  const changed = await patchInstance(call, instance, { spec });
  return startInstanceOperation(call, instance, migrating, async (lasting, report) => {
    let last = changed;
    const evaluate = (current: Instance): Progress => {
      if (isAtTarget((last = current), target)) return classifyProgress(current);
      const blocker = readMoveBlocker(current);
      const message = blocker ?? describeMoveProgress(current) ?? 'waiting for a controller';
      report({ fs_progress: message });
      return { kind: 'waiting', isStalled: blocker !== undefined, isMemberOffline: false, message };
    };
    try {
      if ((await followInstance(lasting, changed, evaluate, diskTimeoutMs)) === undefined)
        throw new Error('The instance was deleted meanwhile');
    } catch (error) {
      // Revert the request: in LXD a failed move is not retried later.
      if (readMoveBlocker(last) !== undefined && !isAtTarget(last, target))
        await patchInstance({ ...lasting, signal: lasting.lasting }, last, buildRevertPatch(instance, last));
      throw error;
    }
    if (name !== instance.metadata.name)
      await runRename(lasting, await getObject(lasting, instances, instance.metadata.name), name);
  });
}
