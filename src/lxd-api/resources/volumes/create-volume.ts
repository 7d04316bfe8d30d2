import { ignoreReasons, isApiError } from '../../../api/api-error.ts';
import { toObjectName } from '../../../api/formats/lxd-name.ts';
import { members, storageVolumes } from '../../../api/generated/resources.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { isSharedDriver } from '../../../api/storage/is-shared-driver.ts';
import { nameInPool } from '../../../api/storage/name-in-pool.ts';
import { buildNewVolume } from '../../../api/storage/new-volume.ts';
import { omitUndefined } from '../../../base/json-object.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';
import { annotateVerbatimConfig, writeConfig } from '../../../lxd/views/config-view.ts';
import { volumeRules } from '../../../lxd/volume-settings.ts';
import { buildCopyTarget } from '../../../operations/plan-copy.ts';
import type { Body } from '../../body.ts';
import type { Call } from '../../call.ts';
import { pathOf } from '../../collection.ts';
import { changeObject, checkName, getObject, listObjects } from '../../objects.ts';
import { createdResponse, LxdError, notSupported, type Reply } from '../../reply.ts';
import { runTransfer } from '../../run-transfer.ts';
import { importArchive } from '../../streams/import-backup.ts';
import { readHeader } from '../../streams/subresource.ts';
import { listUsedByEntries } from '../users.ts';
import { buildObject, removeAndWait, runOperation, waitUntilApplied } from '../writes.ts';
import {
  getSnapshot,
  getVolume,
  listSnapshots,
  locateVolume,
  requirePool,
  viewVolume,
} from './volume-access.ts';

export async function createVolume(call: Call): Promise<Reply> {
  if (call.request.headers['content-type'] === 'application/octet-stream') return importVolume(call);
  const body = await call.readBody();
  const pool = call.param('pool');
  const name = checkName('volume', body.text('name'));
  const config = body.values('config') ?? {};
  const source = body.object('source');
  const contentType = body.text('content_type') as StorageVolume['spec']['contentType']; // the API refuses other values
  const spec = { pool, description: body.text('description'), contentType };
  if ((body.text('type') ?? 'custom') !== 'custom')
    throw new LxdError(400, 'Only volumes of type "custom" can be created');
  body.finish();
  await requirePool(call, pool);
  requireUsable(call, pool);
  const isCopy = source.text('type') !== undefined;
  const member = call.target ?? call.server.memberName;
  const own = await chooseObjectName(call, name, pool, isCopy ? undefined : member);
  if (call.target !== undefined)
    await getObject(call, members, call.target, 'Cluster member').catch(ignoreReasons('Forbidden'));
  const volumeName = own === name ? undefined : name;
  const blank = buildObject(call, storageVolumes, { name: own }, { spec: { ...spec, volumeName } });
  const written = writeConfig(volumeRules, blank, config);
  if (isCopy) return copyVolume(call, source, written);
  const size = written.spec.size ?? (contentType === 'block' ? '10GiB' : undefined);
  const wanted = annotateVerbatimConfig(volumeRules, patchSpec(written, { spec: { size } }), config);
  const createOn = (place: string | undefined): Promise<StorageVolume> =>
    call.clusterApi.create(storageVolumes, patchSpec(wanted, { spec: { member: place } }), call.signal);
  const volume = await createOn(member).catch((error: unknown) => {
    // A Restriction may forbid naming a member. The volume is then placed with its first instance.
    if (call.target === undefined && isApiError(error, 'Forbidden')) return createOn(undefined);
    throw error;
  });
  if (volume.spec.member !== undefined)
    await waitUntilApplied(call, storageVolumes, volume).catch(async (error: unknown) => {
      await removeAndWait({ ...call, signal: call.lasting }, storageVolumes, volume).catch(() => undefined);
      throw error;
    });
  return createdResponse(locateVolume(volume));
}

/** Throws if the pool is unavailable on the member, where both the volume's creation and its deletion would hang. */
function requireUsable({ server, target = server.memberName }: Call, pool: string): void {
  const { status } = server.listPools().find(({ metadata }) => metadata.name === toObjectName(pool)) ?? {};
  if (['Errored', 'Unavailable'].includes(status?.members?.find(({ name }) => name === target)?.state ?? ''))
    throw new LxdError(400, `Storage pool "${pool}" is unavailable on member "${target}"`);
}

async function importVolume(call: Call): Promise<Reply> {
  const pool = call.param('pool');
  const given = readHeader(call, 'name');
  if (readHeader(call, 'type') !== undefined) throw notSupported('Importing an ISO image');
  const name = given === undefined ? '-' : checkName('volume', given);
  await requirePool(call, pool);
  if (given !== undefined) await chooseObjectName(call, name, pool);
  return importArchive(call, storageVolumes, { name, query: { pool } }, (imported) => ({
    storage_volumes: [pathOf(['storage-pools', pool, 'volumes', 'custom', imported], call.namespace)],
  }));
}

/** Throws if the name is taken. Only volumes of one local pool on different members can share a name. */
async function chooseObjectName(call: Call, name: string, pool: string, member?: string): Promise<string> {
  const all = await listObjects(call, storageVolumes);
  const namesakes = all.filter((one) => [one.metadata.name, nameInPool(one)].includes(name));
  const other = namesakes.find(({ spec }) => spec.pool !== pool)?.spec.pool;
  if (other !== undefined)
    throw new LxdError(
      409,
      `Volume by that name already exists in pool "${other}": in Muster, a project can have a name in only one pool`,
    );
  const { driver = 'dir' } =
    call.server.listPools().find(({ metadata }) => metadata.name === pool)?.spec ?? {};
  const place = isSharedDriver(driver) ? undefined : member;
  const built = buildNewVolume({ name, namespace: call.namespace }, { pool }, place, namesakes);
  if (typeof built === 'string') throw new LxdError(409, 'Volume by that name already exists');
  return built.metadata.name;
}

async function copyVolume(call: Call, source: Body, wanted: StorageVolume): Promise<Reply> {
  if (source.text('type') !== 'copy')
    throw notSupported(`A volume source of type "${source.text('type') ?? ''}"`);
  if (source.flag('refresh') === true) throw notSupported('Refreshing a volume');
  const namespace = checkName('project', source.text('project') ?? call.namespace);
  const [name = '', snapshotName] = (source.text('name') ?? '').split('/');
  const from = { ...call, namespace, target: source.text('location') };
  const original = await getVolume(from, source.text('pool') ?? wanted.spec.pool, name);
  const snapshot = snapshotName === undefined ? undefined : await getSnapshot(from, original, snapshotName);
  if (snapshot !== undefined && namespace !== call.namespace)
    throw notSupported('Copying a volume snapshot to another project');
  const withoutSnapshots =
    snapshot !== undefined ||
    source.flag('volume_only') === true ||
    (await listSnapshots(from, original)).length === 0;
  const { pool, size = original.spec.size, description, snapshots, config } = wanted.spec;
  const copy = wanted.metadata.name;
  const member = call.target;
  return call.startOperation({
    description: 'Copying storage volume',
    resources: { storage_volumes: [locateVolume(wanted)] },
    async run(inner) {
      if (withoutSnapshots && namespace === call.namespace) {
        const to = buildCopyTarget(original, copy, {
          pool,
          size,
          member,
          contentType: original.spec.contentType,
        });
        await runOperation(inner, original, { action: 'Copy', snapshot: snapshot?.metadata.name, to });
      } else
        await runTransfer(inner, original, {
          mode: 'Copy',
          name: copy,
          pool,
          member,
          withoutSnapshots,
          targetNamespace: call.namespace,
        });
      const changes = {
        metadata: { annotations: wanted.metadata.annotations ?? {} },
        spec: omitUndefined({ size, description, snapshots, config }),
      };
      await changeObject(inner, storageVolumes, await getObject(inner, storageVolumes, copy), (stored) =>
        patchSpec(stored, changes),
      );
    },
  });
}

/** A rename replies when it is done. A move to another pool or project is an operation. */
export async function moveVolume(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const volume = await getVolume(call);
  const name = checkName('volume', body.text('name'));
  const pool = toObjectName(body.text('pool') ?? volume.spec.pool);
  const targetNamespace = checkName('project', body.text('project') ?? call.namespace);
  body.finish(['volume_only']);
  await requirePool(call, pool);
  const isRename = pool === volume.spec.pool && targetNamespace === call.namespace;
  const member = isRename ? volume.status?.member : undefined;
  const own = await chooseObjectName({ ...call, namespace: targetNamespace }, name, pool, member);
  if (viewVolume(volume, await listUsedByEntries(call, listObjects)).used_by.length > 0)
    throw new LxdError(400, 'The storage volume is still in use: detach it before renaming or moving it');
  const run = (inner: Call): Promise<void> =>
    runTransfer(inner, volume, { mode: 'Move', name: own, pool, targetNamespace });
  if (!isRename) return call.startOperation({ description: 'Moving storage volume', run });
  await run(call);
  if (own !== name)
    await changeObject(call, storageVolumes, await getObject(call, storageVolumes, own), (stored) =>
      patchSpec(stored, { spec: { volumeName: name } }),
    );
  return createdResponse(locateVolume({ ...volume, metadata: { ...volume.metadata, name }, spec: { pool } }));
}
