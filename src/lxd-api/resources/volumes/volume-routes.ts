import { instanceType } from '../../../api/defaults.ts';
import { addDuration } from '../../../api/formats/duration.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { instances, snapshots, storageVolumes } from '../../../api/generated/resources.ts';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { shouldRun } from '../../../api/instance/should-run.ts';
import { explainNotCreated } from '../../../api/storage/new-volume.ts';
import { chooseName, shortNameOf } from '../../../api/storage/snapshot-names.ts';
import { nameVolumeSnapshot } from '../../../api/storage/snapshot-source.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';
import { writeConfig } from '../../../lxd/views/config-view.ts';
import { shortHashOfField, withVerbatimValues } from '../../../lxd/views/spellings.ts';
import { volumeRules } from '../../../lxd/volume-settings.ts';
import type { Call, RouteGroup } from '../../call.ts';
import { pathOf, replyWithList, widenToAllProjects } from '../../collection.ts';
import { renameSnapshot, followSnapshot } from '../../instances/snapshot-routes.ts';
import { changeObject, checkName, listObjects, readProjectName, requireFreeName } from '../../objects.ts';
import { LxdError, syncResponse, type Reply } from '../../reply.ts';
import { backupRoutes } from '../../streams/backups.ts';
import { readExpiry, replyWithEtag, buildPutAndPatchRoutes, type MergeRequestIntoView } from '../requests.ts';
import { createObject, removeAndWait, runOperation, waitUntilApplied, requireUnused } from '../writes.ts';
import { listUsedByEntries, usedByOf } from '../users.ts';
import { createVolume, moveVolume } from './create-volume.ts';
import {
  getSnapshot,
  getVolume,
  listSnapshots,
  locateVolume,
  requirePool,
  viewSnapshot,
  viewVolume,
  volumePath,
} from './volume-access.ts';
import { mapConfined } from '../../../base/confine-error.ts';

const snapshotPath = `${volumePath}/snapshots/:snapshot`;

export const volumeRoutes: RouteGroup = {
  extensions: [
    ...[
      'storage_api_volume_rename',
      'storage_api_local_volume_handling',
      'storage_api_volume_snapshots',
      'storage_api_project',
      'cluster_internal_custom_volume_copy',
    ],
    ...[
      'custom_block_volumes',
      'custom_volume_backup',
      'custom_volume_snapshot_expiry',
      'volume_snapshot_scheduling',
      'storage_volume_project_move',
      'storage_volumes_all_projects',
      'storage_volume_state',
    ],
  ],
  routes: [
    { method: 'GET', path: '/storage-pools/:pool/volumes', handle: listVolumes },
    { method: 'GET', path: '/storage-pools/:pool/volumes/:type', handle: listVolumes },
    { method: 'POST', path: '/storage-pools/:pool/volumes', handle: createVolume },
    { method: 'POST', path: '/storage-pools/:pool/volumes/custom', handle: createVolume },
    {
      method: 'GET',
      path: volumePath,
      handle: async (call) =>
        replyWithEtag(viewVolume(await getVolume(call), await listUsedByEntries(call, listObjects))),
    },
    ...buildPutAndPatchRoutes(volumePath, updateVolume, ['restore']),
    {
      method: 'GET',
      path: `${volumePath}/state`,
      async handle(call) {
        // Members report the size of block volumes only.
        const used = (await getVolume(call)).status?.diskBytes;
        return syncResponse({ usage: used === undefined ? null : { used } });
      },
    },
    { method: 'POST', path: volumePath, handle: moveVolume },
    { method: 'DELETE', path: volumePath, handle: deleteVolume },
    {
      method: 'GET',
      path: `${volumePath}/snapshots`,
      async handle(call) {
        const volume = await getVolume(call);
        const views = mapConfined(await listSnapshots(call, volume), (one) => viewSnapshot(volume, one));
        return replyWithList(call, views, ({ name }) =>
          locateVolume(volume, 'snapshots', name.replace(/.*\//, '')),
        );
      },
    },
    { method: 'POST', path: `${volumePath}/snapshots`, handle: createSnapshot },
    {
      method: 'GET',
      path: snapshotPath,
      handle: async (call) => replyWithEtag(viewAlone(...(await getBoth(call)))),
    },
    ...buildPutAndPatchRoutes(snapshotPath, async (call, merge) => {
      const [volume, snapshot] = await getBoth(call);
      await changeObject(call, snapshots, snapshot, (stored) => {
        const body = merge(viewAlone(volume, stored));
        const described = patchSpec(stored, { spec: { description: body.text('description') } });
        return withExpiry(described, readExpiry(body), call.clock.now());
      });
    }),
    {
      method: 'POST',
      path: snapshotPath,
      async handle(call) {
        const body = await call.readBody();
        const [volume, snapshot] = await getBoth(call);
        const name = body.text('name');
        body.finish();
        return renameSnapshot(call, snapshot, name, { storage_volumes: [locateVolume(volume)] });
      },
    },
    ...backupRoutes(volumePath, {
      resource: storageVolumes,
      noun: 'storage volume',
      get: getVolume,
      locate: (volume) => ({ storage_volumes: [locateVolume(volume)] }),
    }),
    {
      method: 'DELETE',
      path: snapshotPath,
      async handle(call) {
        const [, snapshot] = await getBoth(call);
        return call.startOperation({
          description: 'Deleting storage volume snapshot',
          run: (inner) => removeAndWait(inner, snapshots, snapshot),
        });
      },
    },
  ],
};

/** LXD names a snapshot with its volume only in lists. */
function viewAlone(volume: StorageVolume, snapshot: Snapshot) {
  return { ...viewSnapshot(volume, snapshot), name: shortNameOf(snapshot) };
}

/** LXD looks for expired snapshots once a minute, so a client can still correct a date in the past. */
function withExpiry(snapshot: Snapshot, given: string | undefined, nowMs: number): Snapshot {
  const isPast = Date.parse(given ?? '') <= nowMs;
  const expiresAt = isPast ? formatTimestamp(nowMs + 60_000) : given;
  const spellings = new Map(isPast ? [['expires_at', [shortHashOfField(expiresAt), given] as const]] : []);
  return withVerbatimValues(patchSpec(snapshot, { spec: { expiresAt } }), 'snapshot', spellings);
}

async function getBoth(call: Call) {
  const volume = await getVolume(call);
  return [volume, await getSnapshot(call, volume, call.param('snapshot'))] as const;
}

/** As in LXD, the list has the snapshots of volumes, and the root disks of instances. */
async function listVolumes(given: Call): Promise<Reply> {
  const call = widenToAllProjects(given);
  const pool = given.param('pool');
  // A project that shares volumes still has its own root disks.
  const own = widenToAllProjects({ ...given, namespace: readProjectName(given.query) });
  await requirePool(call, pool);
  const [volumes, taken, users, all] = await Promise.all([
    listObjects(call, storageVolumes),
    listSnapshots(call),
    listUsedByEntries(call, listObjects),
    listObjects(own, instances),
  ]);
  const rooted = new Set(
    usedByOf(
      own.namespace === call.namespace ? users : await listUsedByEntries(own, listObjects),
      ({ disk }) => disk?.path === '/' && disk.pool === pool,
    ),
  );
  const roots = all.flatMap(({ metadata: { name, namespace: project, creationTimestamp }, spec, status }) => {
    const path = pathOf(['instances', name], project);
    const type = instanceType(spec);
    const view = {
      name,
      type,
      project,
      description: '',
      config: {},
      location: status?.member ?? '',
      used_by: [path],
      created_at: creationTimestamp,
    };
    return rooted.has(path) ? [{ ...view, content_type: type === 'container' ? 'filesystem' : 'block' }] : [];
  });
  const custom = volumes
    .filter(({ spec }) => spec.pool === pool)
    .flatMap((volume) => [
      ...mapConfined([volume], () => viewVolume(volume, users)),
      ...mapConfined(
        taken.filter(
          ({ metadata, spec }) =>
            metadata.namespace === volume.metadata.namespace && spec.of.name === volume.metadata.name,
        ),
        (one) => viewSnapshot(volume, one),
      ),
    ]);
  const views = [...roots, ...custom].filter(({ type }) => ['', type].includes(call.param('type')));
  return replyWithList(call, views, ({ type, name, project }) =>
    pathOf(['storage-pools', pool, 'volumes', type, ...name.replace('/', '/snapshots/').split('/')], project),
  );
}

async function updateVolume(call: Call, merge: MergeRequestIntoView): Promise<void> {
  const volume = await getVolume(call);
  const body = merge(viewVolume(volume));
  const restore = body.text('restore');
  if (restore !== undefined) {
    const users = viewVolume(volume, await listUsedByEntries(call, listObjects)).used_by;
    const running = (await listObjects(call, instances)).filter((one) => shouldRun(one));
    // Without this check, the Operation would wait, and revert the volume whenever the instance stops.
    if (running.some(({ metadata }) => users.includes(pathOf(['instances', metadata.name], call.namespace))))
      throw new LxdError(400, 'Cannot restore custom volume used by running instances');
    const snapshot = (await getSnapshot(call, volume, restore)).metadata.name;
    return runOperation(call, volume, { action: 'Restore', snapshot });
  }
  const changed = await changeObject(call, storageVolumes, volume, (stored) => {
    const wanted = merge(viewVolume(stored));
    return patchSpec(writeConfig(volumeRules, stored, wanted.values('config') ?? {}), {
      spec: { description: wanted.text('description') },
    });
  });
  if (changed.status?.member !== undefined) await waitUntilApplied(call, storageVolumes, changed);
}

/** The API would accept the deletion of a volume that is in use, and erase it at the next detach. LXD refuses. */
async function deleteVolume(call: Call): Promise<Reply> {
  const volume = await getVolume(call);
  await requireUnused(call, storageVolumes, volume, () => 'The storage volume is still in use');
  await removeAndWait(call, storageVolumes, volume);
  return syncResponse();
}

async function createSnapshot(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const volume = await getVolume(call);
  const problem = explainNotCreated(volume);
  if (problem !== undefined) throw new LxdError(400, problem);
  const short = checkName('snapshot', body.text('name') ?? chooseName(await listSnapshots(call, volume)));
  const name = nameVolumeSnapshot(volume.metadata.name, short);
  await requireFreeName(call, snapshots, name, `Snapshot "${short}" already in use`);
  const { expiry } = volume.spec.snapshots ?? {};
  const endMs =
    expiry === undefined || body.text('expires_at') !== undefined
      ? undefined
      : addDuration(call.clock.now(), expiry);
  const expiresAt = endMs === undefined ? readExpiry(body) : formatTimestamp(endMs);
  const spec = {
    of: { kind: 'StorageVolume', name: volume.metadata.name },
    expiresAt,
    description: body.text('description'),
  } as const;
  body.finish();
  const snapshot = await createObject(call, snapshots, { name }, { spec });
  return call.startOperation({
    description: 'Creating storage volume snapshot',
    resources: {
      storage_volumes: [locateVolume(volume)],
      storage_volume_snapshots: [locateVolume(volume, 'snapshots', short)],
    },
    run: (inner) => followSnapshot(inner, snapshot),
  });
}
