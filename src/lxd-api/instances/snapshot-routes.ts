import { isCaptureTorn, tornCaptureMessage } from '../../api/capture/consistency.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { addDuration } from '../../api/formats/duration.ts';
import { toObjectName } from '../../api/formats/lxd-name.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { chooseName, nameSnapshotOf, shortNameOf } from '../../api/storage/snapshot-names.ts';
import { nowUpperBound } from '../../base/clock.ts';
import { selectShownSnapshots, toLxdInstance, toLxdSnapshot } from '../../lxd/views/instance-view.ts';
import { waitUntil } from '../../runtime/wait-for.ts';
import type { Body } from '../body.ts';
import type { Call, StartOperationOptions, Route } from '../call.ts';
import { pathOf, replyWithList } from '../collection.ts';
import { checkEtag, etagOf } from '../etag.ts';
import { sendInstance } from '../migration/send-instance.ts';
import { changeObject, checkName, listObjects, requireFreeName } from '../objects.ts';
import { LxdError, notFound, syncResponse, type Reply } from '../reply.ts';
import {
  createObject,
  waitUntilApplied,
  deleteAfterFailure,
  deleteObject,
  requireGone,
} from '../resources/writes.ts';
import { diskTimeoutMs, resourcesOf, startInstanceOperation } from './follow.ts';
import { getInstance, readRelatedObjects } from './read-related-objects.ts';
import { readOnlyFields } from './write-config-and-devices.ts';
import { mapConfined } from '../../base/confine-error.ts';

const all = '/instances/:name/snapshots';
const one = '/instances/:name/snapshots/:snapshot';

export const snapshotRoutes: readonly Route[] = [
  { method: 'GET', path: all, handle: listViews },
  { method: 'POST', path: all, handle: createSnapshot },
  { method: 'GET', path: one, handle: readSnapshot },
  { method: 'PUT', path: one, handle: changeSnapshot },
  { method: 'PATCH', path: one, handle: changeSnapshot },
  { method: 'POST', path: one, handle: moveSnapshot },
  { method: 'DELETE', path: one, handle: deleteSnapshot },
];

export async function listSnapshots(call: Call, { metadata }: Instance): Promise<readonly Snapshot[]> {
  return selectShownSnapshots(await listObjects(call, snapshots, `spec.of.name=${metadata.name}`));
}

export async function getSnapshot(call: Call, instance: Instance, name: string): Promise<Snapshot> {
  const found = (await listSnapshots(call, instance)).find(
    (snapshot) => shortNameOf(snapshot) === toObjectName(name),
  );
  if (found === undefined) throw notFound('Instance snapshot');
  return found;
}

async function listViews(call: Call): Promise<Reply> {
  const instance = await getInstance(call);
  const around = await readRelatedObjects(call, [instance]);
  const views = mapConfined(await listSnapshots(call, instance), (snapshot) =>
    toLxdSnapshot(snapshot, instance, around),
  );
  return replyWithList(call, views, ({ name }) =>
    pathOf([call.collection, instance.metadata.name, 'snapshots', name], call.namespace),
  );
}

async function readSnapshot(call: Call): Promise<Reply> {
  const instance = await getInstance(call);
  const snapshot = await getSnapshot(call, instance, call.param('snapshot'));
  const around = await readRelatedObjects(call, [instance]);
  return syncResponse(toLxdSnapshot(snapshot, instance, around), etagOf([snapshot.spec.expiresAt]));
}

async function createSnapshot(call: Call): Promise<Reply> {
  const [instance, body] = await Promise.all([getInstance(call), call.readBody()]);
  const { name } = instance.metadata;
  const known = await listSnapshots(call, instance);
  const snapshot = checkName('snapshot', body.text('name') ?? chooseName(known));
  if (known.some((other) => shortNameOf(other) === snapshot))
    throw new LxdError(409, `Snapshot "${name}/${snapshot}" already exists`);
  const stateful = body.flag('stateful') || undefined;
  // Without this check, a stateful Snapshot would stay pending, and be taken whenever the VM runs again.
  if (stateful && (instance.spec.type !== 'virtual-machine' || instance.status?.state !== 'Running'))
    throw new LxdError(400, 'A stateful snapshot needs a running virtual machine');
  const expiresAt =
    body.text('expires_at') === undefined ? await readDefaultExpiry(call, instance) : readExpiry(body);
  body.finish(body.json['disk_volumes_mode'] === 'root' ? ['disk_volumes_mode'] : []);
  const spec = { of: { kind: 'Instance', name }, stateful, expiresAt, withVolumes: false } as const;
  const created = await createObject(call, snapshots, { name: nameSnapshotOf(spec.of, snapshot) }, { spec });
  return startInstanceOperation(call, instance, 'Snapshotting instance', (lasting) =>
    followSnapshot(lasting, created),
  );
}

export async function followSnapshot(call: Call, created: Snapshot): Promise<void> {
  const check = ({ status }: Snapshot): string | true => {
    const { message = 'waiting for its member', reason } = findCondition(status, 'Ready') ?? {};
    if (isTrue(status, 'Stalled') || reason === 'MemberOffline') throw new Error(message);
    // LXD's clients have no way to show a warning.
    if (created.spec.replaces === undefined && isCaptureTorn(status?.capture))
      throw new Error(tornCaptureMessage);
    return isTrue(status, 'Ready') || message;
  };
  await waitUntil(call, snapshots, created, check, { stallMs: diskTimeoutMs }).catch(
    async (error: unknown) => {
      // Delete the Snapshot, which would otherwise be taken at some later time.
      await deleteAfterFailure(call, snapshots, created);
      throw error;
    },
  );
}

/** In LXD `snapshots.expiry` also applies to a snapshot that is taken by hand. */
async function readDefaultExpiry(call: Call, instance: Instance): Promise<string | undefined> {
  const expiry = toLxdInstance(instance, await readRelatedObjects(call, [instance])).expanded_config[
    'snapshots.expiry'
  ];
  const endMs = expiry === undefined ? undefined : addDuration(nowUpperBound(call.clock), expiry);
  return endMs === undefined ? undefined : formatTimestamp(endMs);
}

/** Go's zero time means never. */
function readExpiry(body: Body): string | undefined {
  const text = body.text('expires_at');
  const ms = text === undefined ? 0 : Date.parse(text);
  if (Number.isNaN(ms)) throw new LxdError(400, 'The field "expires_at" must be a time in RFC 3339');
  return ms > 0 ? formatTimestamp(ms) : undefined;
}

async function changeSnapshot(call: Call): Promise<Reply> {
  const [instance, body] = await Promise.all([getInstance(call), call.readBody()]);
  const isKept = call.request.method === 'PATCH' && !('expires_at' in body.json);
  const expiresAt = readExpiry(body);
  body.finish([...readOnlyFields, 'architecture', 'config', 'devices', 'ephemeral', 'profiles', 'size']);
  await changeObject(call, snapshots, await getSnapshot(call, instance, call.param('snapshot')), (stored) => {
    checkEtag(call, etagOf([stored.spec.expiresAt]));
    return isKept ? stored : { ...stored, spec: { ...stored.spec, expiresAt } };
  });
  return startInstanceOperation(call, instance, 'Updating snapshot', () => Promise.resolve());
}

async function moveSnapshot(call: Call): Promise<Reply> {
  const [instance, body] = await Promise.all([getInstance(call), call.readBody()]);
  const snapshot = await getSnapshot(call, instance, call.param('snapshot'));
  if (body.flag('migration') === true) return sendInstance(call, instance, body, { only: snapshot });
  const name = body.text('name');
  body.finish();
  return renameSnapshot(call, snapshot, name, resourcesOf(call, instance.metadata.name));
}

/** Renames the snapshot of an instance or a volume. */
export async function renameSnapshot(
  call: Call,
  { metadata, spec: { of } }: Snapshot,
  given: string | undefined,
  resources: NonNullable<StartOperationOptions['resources']>,
): Promise<Reply> {
  const name = nameSnapshotOf(of, checkName('snapshot', given));
  await requireFreeName(call, snapshots, name, `Name "${given ?? ''}" already in use`);
  const renamed = await createObject(call, snapshots, { name }, { spec: { of, replaces: metadata.name } });
  return call.startOperation({
    description: 'Renaming snapshot',
    resources,
    // Avoids `followSnapshot`, which would delete the renamed snapshot after a failure.
    async run(lasting) {
      await waitUntilApplied(lasting, snapshots, renamed);
    },
  });
}

async function deleteSnapshot(call: Call): Promise<Reply> {
  const instance = await getInstance(call);
  const snapshot = await getSnapshot(call, instance, call.param('snapshot'));
  await deleteObject(call, snapshots, snapshot);
  return startInstanceOperation(call, instance, 'Deleting snapshot', (lasting) =>
    requireGone(lasting, snapshots, snapshot),
  );
}
