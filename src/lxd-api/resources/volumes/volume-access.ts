import { ignoreReasons } from '../../../api/api-error.ts';
import { toObjectName } from '../../../api/formats/lxd-name.ts';
import { snapshots, storagePools, storageVolumes } from '../../../api/generated/resources.ts';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { transferLabel } from '../../../api/link/replica.ts';
import { nameInPool } from '../../../api/storage/name-in-pool.ts';
import { selectSnapshots, shortNameOf, isLxdBackup } from '../../../api/storage/snapshot-names.ts';
import { asText, asObject, parseJson, valueAt } from '../../../base/json-object.ts';
import type { LxdConfigMap } from '../../../lxd/lxd-objects.ts';
import { toLxdConfig } from '../../../lxd/views/config-view.ts';
import { shortHashOfField, readVerbatimValues } from '../../../lxd/views/spellings.ts';
import { volumeRules } from '../../../lxd/volume-settings.ts';
import type { Call } from '../../call.ts';
import { pathOf } from '../../collection.ts';
import { getObject, listObjects } from '../../objects.ts';
import { LxdError, notFound } from '../../reply.ts';
import { usedByOf, type UsedByEntry } from '../users.ts';
import { toGoTime } from '../../../api/formats/go-time.ts';

export const volumePath = '/storage-pools/:pool/volumes/custom/:name';

export function locateVolume(volume: StorageVolume, ...more: readonly string[]): string {
  return pathOf(
    ['storage-pools', volume.spec.pool, 'volumes', 'custom', nameInPool(volume), ...more],
    volume.metadata.namespace,
  );
}

/** A tenant may use a pool without being allowed to read it. */
export async function requirePool(call: Call, pool: string): Promise<void> {
  await getObject(call, storagePools, pool, 'Storage pool').catch(ignoreReasons('Forbidden'));
}

/** `?target=` chooses among volumes of the same name, which `muster volume create` and adoption can create. */
export async function getVolume(
  call: Call,
  pool = call.param('pool'),
  name = call.param('name'),
): Promise<StorageVolume> {
  const named = (await listObjects(call, storageVolumes)).filter(
    (one) => one.spec.pool === toObjectName(pool) && nameInPool(one) === toObjectName(name, 'volume'),
  );
  const [found, other] = named.filter(
    ({ status }) => named.length === 1 || call.target === undefined || status?.member === call.target,
  );
  if (other !== undefined)
    throw new LxdError(
      409,
      'Storage volume found on more than one cluster member. Please target a specific member',
    );
  if (found !== undefined) return found;
  await requirePool(call, pool);
  throw notFound('Storage pool volume');
}

export async function listSnapshots(call: Call, volume?: StorageVolume): Promise<readonly Snapshot[]> {
  const all = selectSnapshots(await listObjects(call, snapshots), storageVolumes.kind);
  // A Transfer's snapshots are temporary, and are hidden.
  return all
    .filter((one) => one.metadata.labels?.[transferLabel] === undefined && !isLxdBackup(one))
    .filter(({ spec }) => volume === undefined || spec.of.name === volume.metadata.name);
}

export async function getSnapshot(call: Call, volume: StorageVolume, name: string): Promise<Snapshot> {
  const found = (await listSnapshots(call, volume)).find((one) => shortNameOf(one) === toObjectName(name));
  if (found === undefined) throw notFound('Storage pool volume snapshot');
  return found;
}

export function viewVolume(volume: StorageVolume, users: readonly UsedByEntry[] = []) {
  const { metadata, spec, status } = volume;
  const neighbors = users.filter((user) => user.metadata.namespace === metadata.namespace);
  return {
    name: nameInPool(volume),
    type: 'custom',
    description: spec.description ?? '',
    pool: spec.pool,
    // In LXD, only a block volume has `security.shared`.
    config: toLxdConfig(
      volumeRules,
      spec.contentType === 'block' ? volume : { ...volume, spec: { ...spec, shared: undefined } },
    ),
    content_type: spec.contentType ?? 'filesystem',
    location: status?.member ?? '',
    project: metadata.namespace,
    created_at: metadata.creationTimestamp,
    used_by: usedByOf(neighbors, ({ disk }) => disk?.volume === metadata.name),
  };
}

export function viewSnapshot(volume: StorageVolume, snapshot: Snapshot) {
  const { description = '', expiresAt = '0001-01-01T00:00:00Z', settings = '' } = snapshot.spec;
  const config = asObject(valueAt(parseJson(settings), ['spec', 'config'])) as LxdConfigMap; // showConfig makes each value a string
  const [guard, written] = readVerbatimValues(snapshot, 'snapshot').get('expires_at') ?? [];
  return {
    ...viewVolume(volume),
    name: `${nameInPool(volume)}/${shortNameOf(snapshot)}`,
    description,
    config: toLxdConfig(volumeRules, { ...volume, spec: { ...volume.spec, config } }),
    expires_at: toGoTime(guard === shortHashOfField(expiresAt) ? asText(written) : expiresAt),
    created_at: toGoTime(snapshot.status?.takenAt ?? snapshot.metadata.creationTimestamp),
  };
}
