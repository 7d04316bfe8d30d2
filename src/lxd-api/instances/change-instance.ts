import { findCondition } from '../../api/conditions.ts';
import { toLxdName } from '../../api/formats/lxd-name.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { instances, profiles, operations } from '../../api/generated/resources.ts';
import {
  classifyProgress,
  evaluateChangeProgress,
  findSpecRejection,
  type Progress,
} from '../../api/instance/instance-progress.ts';
import { findNewDuplicateNics } from '../../api/network/duplicate-nics.ts';
import { asObject } from '../../base/json-object.ts';
import { applyMergePatch } from '../../base/merge-patch.ts';
import {
  toLxdInstance,
  toLxdStatus,
  toLxdWritableFields,
  type ReferencedObjects,
} from '../../lxd/views/instance-view.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { checkEtag, etagOf } from '../etag.ts';
import { changeObject, getObject, listIfAllowed } from '../objects.ts';
import { LxdError, notSupported, syncResponse, type Reply } from '../reply.ts';
import { resolveImage } from '../resources/resolve-image.ts';
import {
  createOperation,
  diskTimeoutMs,
  endOperation,
  followInstance,
  followOperation,
  startInstanceOperation,
} from './follow.ts';
import { grantNewHostAccess, revokeAutomaticGrant } from './grants.ts';
import { getInstance, readRelatedObjects, readViewContext } from './read-related-objects.ts';
import { getSnapshot } from './snapshot-routes.ts';
import {
  readConfigAndDevices,
  readOnlyFields,
  readProfiles,
  refuseVolatile,
  writeInstance,
} from './write-config-and-devices.ts';
import { formatSettings, withSnapshotSettings } from '../../api/storage/snapshot-settings.ts';
import { readDiskID } from '../../api/storage/disk-requests.ts';
import { removeAndWait, requireGone } from '../resources/writes.ts';
import { listForeignFinalizers } from '../../api/pending-deletion.ts';

/** The reasons of `Ready` for a device that no retry can attach. */
const deviceFaults = ['AddressTaken', 'DeviceNotHere', 'InvalidProxy', 'NotServed', 'WrongContentType'];
/** Handles PUT, which replies with an operation, and PATCH, which replies once the change is done. */
export async function changeInstance(call: Call): Promise<Reply> {
  const [instance, body] = await Promise.all([getInstance(call), call.readBody()]);
  const restore = body.text('restore');
  if (body.flag('disk_only') === true) throw notSupported('The field "disk_only"');
  if ((body.text('restore_disk_volumes_mode') ?? 'root') !== 'root')
    throw notSupported('The field "restore_disk_volumes_mode"');
  if (restore !== undefined) return restoreInstance(call, instance, restore);
  const isPatch = call.request.method === 'PATCH';
  let before = instance;
  const changed = await changeObject(call, instances, instance, async (stored) => {
    const wanted = await applyBody(call, (before = stored), body, isPatch);
    await grantNewHostAccess(call, [[stored, wanted]]);
    return wanted;
  });
  const run = (waiting: Call): Promise<void> => awaitChangeOrRevert(waiting, before, changed);
  if (!isPatch) return startInstanceOperation(call, instance, 'Updating instance', run);
  await run(call).catch((error: unknown) => {
    throw error instanceof Error && error.name === 'Error' ? new LxdError(500, error.message) : error;
  });
  return syncResponse();
}

async function applyBody(call: Call, stored: Instance, body: Body, isPatch: boolean): Promise<Instance> {
  const isSimple = isPatch && isSelfContained(call, body);
  const around: ReferencedObjects = isSimple
    ? { ...(await readViewContext(call, [])), profiles: new Map(), images: new Map() }
    : await readRelatedObjects(call, [stored]);
  const shown = toLxdWritableFields(stored, around);
  checkEtag(call, etagOf(shown));
  const kept = isPatch ? shown : undefined;
  const ephemeral = body.flag('ephemeral') ?? kept?.ephemeral ?? false;
  const wanted = {
    ...readConfigAndDevices(body, kept),
    ephemeral,
    profiles: readProfiles(body) ?? kept?.profiles ?? [],
  };
  if ((body.text('architecture') ?? shown.architecture) !== shown.architecture)
    throw notSupported('A change of the architecture');
  body.finish(readOnlyFields);
  refuseVolatile(call, wanted.config, toLxdInstance(stored, around).config);
  const changed = await writeInstance(call, stored, wanted, { around, shown });
  if (isSimple) return changed;
  // Check here for two NICs with one DNS name on a network. LXD rejects them, but Muster's own admission allows them.
  const known = (await listIfAllowed(call, profiles)) ?? [];
  const twins = findNewDuplicateNics([stored, changed], known, call.server.listNetworks());
  if (twins === undefined) return changed;
  throw new LxdError(409, `Instance DNS name already used on network, by the NICs ${twins.join(' and ')}`);
}

/** Whether a PATCH sets only config keys or the description. Reading profiles, images and volumes can then be skipped. */
function isSelfContained({ request }: Call, body: Body): boolean {
  return (
    !request.headers['if-match'] &&
    Object.keys(body.json).every((field) => field === 'config' || field === 'description') &&
    !Object.keys(body.values('config') ?? {}).some((key) => key.startsWith('volatile.'))
  );
}

/** A description has no effect on the host, and `user.*` and `environment.*` keys have none until the next start. */
function needsMember(before: Instance, changed: Instance): boolean {
  const inert = isUp(changed) ? ['description'] : ['description', 'config'];
  return Object.keys(asObject(mergeDiff(before.spec, changed.spec))).some((field) => !inert.includes(field));
}

/** Waits for a change, and reverts it if it cannot be resolved or applied, because LXD does not store a failed change. */
export async function awaitChangeOrRevert(
  call: Call,
  before: Instance,
  changed: Instance,
  timeoutMs?: number,
): Promise<void> {
  if (!needsMember(before, changed)) return;
  const findNewFailure = (current: Instance) => (findFailure(before) ? undefined : findFailure(current));
  const after = await followInstance(call, changed, evaluateApplied, timeoutMs).catch(
    async (error: unknown) => {
      const current = await getObject(call, instances, changed.metadata.name);
      if ((findNewFailure(current) ?? findSpecRejection(current)) === undefined) throw error;
      return current;
    },
  );
  const problem = after && (findSpecRejection(after) ?? findNewFailure(after));
  if (after === undefined || problem === undefined || problem === findSpecRejection(before)) return;
  const undo = mergeDiff(changed.spec, before.spec) ?? {};
  await changeObject(call, instances, after, (stored) =>
    stored.metadata.generation === changed.metadata.generation
      ? { ...stored, spec: applyMergePatch(stored.spec, undo) as Instance['spec'] }
      : stored,
  );
  throw new Error(problem);
}

/** As in LXD, this does not wait for an address: most guests do not configure a NIC that is added. */
function evaluateApplied(current: Instance): Progress {
  const { reason, observedGeneration } = findCondition(current.status, 'Ready') ?? {};
  const isOver =
    ['NoAddress', ...deviceFaults].includes(reason ?? '') &&
    observedGeneration === current.metadata.generation;
  return isOver ? { kind: 'done' } : evaluateChangeProgress(current);
}

function findFailure({ status }: Instance): string | undefined {
  const { reason, message } = findCondition(status, 'Ready') ?? {};
  return ['Failed', 'NotAllowed', ...deviceFaults].includes(reason ?? '') ? message : undefined;
}

async function restoreInstance(call: Call, instance: Instance, name: string): Promise<Reply> {
  const snapshot = await getSnapshot(
    call,
    instance,
    name.replace(`${toLxdName(instance.metadata.name)}/`, ''),
  );
  const operation = await createOperation(call, instance, {
    action: 'Restore',
    snapshot: snapshot.metadata.name,
    withSettings: snapshot.spec.settings === undefined ? undefined : true,
    withVolumes: false,
  });
  call.onFailure((lasting) => takeBackRestore(lasting, instance, operation));
  return startInstanceOperation(call, instance, 'Restoring snapshot', (lasting) =>
    followUntilApplied(lasting, instance, operation),
  );
}

/** Cancels a failed restore, which would otherwise erase the disk later. If the disk is unchanged, reverts the settings. */
async function takeBackRestore(call: Call, before: Instance, operation: Operation): Promise<void> {
  await removeAndWait(call, operations, operation);
  await changeObject(call, instances, await getObject(call, instances, before.metadata.name), (stored) =>
    readDiskID(stored) === operation.spec.diskID
      ? (withSnapshotSettings(stored, { spec: { settings: formatSettings(before) } }) ?? stored)
      : stored,
  );
}

/** The Operation also waits for addresses, which may never come. LXD does not, so the Operation is then cancelled. */
async function followUntilApplied(call: Call, { metadata }: Instance, operation: Operation): Promise<void> {
  await followOperation(call, operation, diskTimeoutMs, ({ status }) => status?.applied === true);
  await followInstance(call, await getObject(call, instances, metadata.name), evaluateApplied);
  await endOperation(call, operation);
}

export async function rebuildInstance(call: Call): Promise<Reply> {
  const [instance, body] = await Promise.all([getInstance(call), call.readBody()]);
  const source = body.object('source');
  body.finish();
  if (source.text('type') !== 'image') throw notSupported('A rebuild without an image');
  if (isUp(instance)) throw new LxdError(400, 'Instance must be stopped to be rebuilt');
  return startInstanceOperation(call, instance, 'Rebuilding instance', async (lasting, report) => {
    const image = await resolveImage(lasting, source, instance.spec.type ?? 'container', (text) =>
      report({ download_progress: text }),
    );
    await followOperation(
      lasting,
      await createOperation(lasting, instance, { action: 'Rebuild', image: image.metadata.name }),
    );
  });
}

export async function deleteInstance(call: Call): Promise<Reply> {
  const instance = await getInstance(call);
  if (isUp(instance)) throw new LxdError(400, 'Instance is running');
  const { uid = '' } = instance.metadata;
  await call.clusterApi.delete(instances, instance.metadata, { uid }, call.signal);
  // Add a deletion timestamp, because the version that was read before the deletion has none yet.
  const evaluate = (current: Instance) =>
    classifyProgress({ ...current, metadata: { deletionTimestamp: '', ...current.metadata } });
  return startInstanceOperation(call, instance, 'Deleting instance', async (lasting) => {
    await (listForeignFinalizers(instance).length > 0
      ? requireGone(lasting, instances, instance)
      : followInstance(lasting, instance, evaluate));
    await revokeAutomaticGrant(lasting, instance);
  });
}

export function isUp(instance: Instance): boolean {
  return !['Error', 'Stopped'].includes(toLxdStatus(instance).status);
}
