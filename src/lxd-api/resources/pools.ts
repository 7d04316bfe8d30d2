import { isTrue } from '../../api/conditions.ts';
import { storagePools, storageVolumes, trashItems } from '../../api/generated/resources.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { selectKeptItems } from '../../api/storage/trash.ts';
import type { Call, RouteGroup } from '../call.ts';
import { pathOf, replyWithList } from '../collection.ts';
import { changeObject, checkName, findObject, getObject, listIfAllowed } from '../objects.ts';
import { listUsablePools } from '../own-projects.ts';
import { createdResponse, LxdError, notFound, syncResponse, type Reply } from '../reply.ts';
import { replyWithEtag, buildPutAndPatchRoutes } from './requests.ts';
import { buildObject, removeAndWait, waitUntilApplied, requireUnused } from './writes.ts';
import {
  changePending,
  clearPending,
  completePending,
  definePending,
  toLxdPoolOrNetworkFields,
  listPoolOrNetworkViews,
} from './pending.ts';
import { buildPool, memberSpecificPoolKeys, toLxdPoolConfig, writePoolConfig } from './pool-config.ts';
import { listUsedByEntries, listVisibleObjects, usedByOf } from './users.ts';
import { locateVolume } from './volumes/volume-access.ts';

const path = '/storage-pools/:pool';
const pools = {
  kind: 'Pool',
  resource: storagePools,
  ownKeys: memberSpecificPoolKeys,
  listUsable: listUsablePools,
} as const;

export const poolRoutes: RouteGroup = {
  extensions: ['storage', 'entity_description', 'storage_driver_ceph', 'storage_driver_cephfs'],
  routes: [
    { method: 'GET', path: '/storage-pools', handle: listPools },
    { method: 'POST', path: '/storage-pools', handle: createPool },
    { method: 'GET', path, handle: showPool },
    ...buildPutAndPatchRoutes(path, async (call, merge) => {
      if (await changePending(call, pools, call.param('pool'), merge)) return;
      const changed = await changeObject(call, storagePools, await getPool(call), (stored) => {
        const body = merge(viewPool(call, stored, () => []));
        const { member } = toLxdPoolOrNetworkFields(call, stored.status?.members);
        return writePoolConfig(stored, body.text('description'), body.values('config') ?? {}, member);
      });
      await waitUntilApplied(call, storagePools, changed);
    }),
    { method: 'DELETE', path, handle: deletePool },
    {
      method: 'GET',
      path: `${path}/resources`,
      async handle(call) {
        const member = call.target ?? call.server.memberName;
        const part = (await getPool(call)).status?.members?.find(({ name }) => name === member);
        if (part === undefined) throw notFound(`Storage pool on member "${member}"`);
        return syncResponse({
          space: { used: part.usedBytes ?? 0, total: part.totalBytes ?? 0 },
          inodes: { used: 0, total: 0 },
        });
      },
    },
  ],
};

type FindUsers = (pool: string) => readonly string[];

function getPool(call: Call): Promise<StoragePool> {
  return getObject(call, storagePools, call.param('pool'), 'Storage pool');
}

async function readUsers(call: Call): Promise<FindUsers> {
  const [users, volumes] = await Promise.all([
    listUsedByEntries(call),
    listVisibleObjects(call, storageVolumes),
  ]);
  return (pool) => [
    ...usedByOf(users, ({ disk }) => disk?.pool === pool),
    ...volumes.filter(({ spec }) => spec.pool === pool).map((one) => locateVolume(one)),
  ];
}

function viewPool(call: Call, pool: StoragePool, findUsers: FindUsers) {
  const {
    metadata: { name },
    spec: { driver, description = '' },
  } = pool;
  const { member, ...parts } = toLxdPoolOrNetworkFields(call, pool.status?.members);
  return {
    name,
    description,
    driver,
    config: toLxdPoolConfig(pool, member),
    used_by: findUsers(name),
    ...parts,
  };
}

/** LXD has no trash, so a deleted pool that stays only for that is gone for its clients. */
async function listViews(call: Call, findUsers: FindUsers) {
  const deleted = new Set<string>();
  const views = await listPoolOrNetworkViews(call, pools, (one) => {
    if (one.metadata.deletionTimestamp !== undefined) deleted.add(one.metadata.name);
    return viewPool(call, one, findUsers);
  });
  const findAllUsers = deleted.size === 0 ? findUsers : await readUsers(call);
  return views.filter(({ name }) => !deleted.has(name) || findAllUsers(name).length > 0);
}

async function showPool(call: Call): Promise<Reply> {
  const views = await listViews(call, await readUsers(call));
  const view = views.find(({ name }) => name === call.param('pool'));
  if (view === undefined) throw notFound('Storage pool');
  return replyWithEtag(view);
}

async function listPools(call: Call): Promise<Reply> {
  const findUsers = call.recursion === 0 ? () => [] : await readUsers(call);
  const views = await listViews(call, findUsers);
  return replyWithList(call, views, ({ name }) => pathOf(['storage-pools', name]));
}

async function createPool(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const name = checkName('storage pool', body.text('name'));
  const driver = body.text('driver') as StoragePool['spec']['driver'] | undefined; // the API refuses other values
  const description = body.text('description');
  const config = body.values('config') ?? {};
  body.finish();
  if (driver === undefined) throw new LxdError(400, 'No driver provided');
  const namesake = await findObject(call, storagePools, name);
  if (namesake?.metadata.deletionTimestamp !== undefined)
    throw new LxdError(
      409,
      `Storage pool "${name}" was deleted, and stays until its trash is empty; see "muster trash purge"`,
    );
  if (namesake !== undefined) throw new LxdError(409, `Storage pool "${name}" already exists`);
  const spec = { driver, description, ...(driver === 'dir' && { dir: { optionalQuotas: true } }) };
  const blank = buildObject(call, storagePools, { name }, { spec });
  const definition = { name, type: driver, config };
  if (call.target === undefined) {
    await completePending(call, pools, definition, async (shared, configs) => {
      const pool = await call.clusterApi.create(storagePools, buildPool(blank, shared, configs), call.signal);
      await waitUntilApplied(call, storagePools, pool).catch(async (error: unknown) => {
        // Delete the pool only if it has stalled, not if a member is still creating it or the client has disconnected.
        if (isTrue((await findObject(call, storagePools, name))?.status, 'Stalled'))
          await removeAndWait({ ...call, signal: call.lasting }, storagePools, pool);
        throw error;
      });
    });
  } else await definePending(call, pools, definition, (configs) => buildPool(blank, {}, configs));
  return createdResponse(pathOf(['storage-pools', name]));
}

async function deletePool(call: Call): Promise<Reply> {
  const name = call.param('pool');
  if ((await clearPending(call, 'Pool', name)) && (await findObject(call, storagePools, name)) === undefined)
    return syncResponse();
  const pool = await getPool(call);
  await requireUnused(call, storagePools, pool, () => 'The storage pool is currently in use');
  const trash = await listIfAllowed({ ...call, namespace: '' }, trashItems);
  if (selectKeptItems(trash ?? [], pool.metadata.name).length === 0)
    await removeAndWait(call, storagePools, pool);
  else await call.clusterApi.delete(storagePools, pool.metadata, {}, call.signal);
  return syncResponse();
}
