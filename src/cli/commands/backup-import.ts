import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  instances,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { SnapshotOf } from '../../api/generated/snapshot.ts';
import { classifyProgress, type Progress } from '../../api/instance/instance-progress.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { Resource } from '../../api/resource.ts';
import { nameSnapshot } from '../../api/storage/snapshot-names.ts';
import { nameVolumeSnapshot } from '../../api/storage/snapshot-source.ts';
import { systemClock } from '../../base/clock.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { allOrNothing } from '../import/all-or-nothing.ts';
import type { Backup } from '../import/backup.ts';
import { fitInstance, type FitFlags, type Here } from '../import/fit-instance.ts';
import { fitSnapshots, type FittedSnapshot } from '../import/fit-snapshots.ts';
import { openBackup } from '../import/open-backup.ts';
import { readBackup, type ReadBackup } from '../import/read-backup.ts';
import { openSpool } from '../import/scratch-file.ts';
import { showText } from '../../base/tar/entry.ts';
import { choosePlace, type PlaceFlags } from '../instances/choose-place.ts';
import { listIfAllowed } from '../instances/require-existing.ts';
import { waitForInstance } from '../instances/wait-for-instance.ts';
import { mapName } from '../../lxd/map-name.ts';
import { translateVolume } from '../../lxd/translate-instance.ts';
import type { SizeFlags } from '../program/flags.ts';
import { UsageError } from '../usage-error.ts';
import { makeVolume, requirePlace, waitForVolume, type TargetFlags } from '../volume-access.ts';
import { formatYaml } from '../yaml.ts';
import {
  bringSnapshot,
  importInstance,
  requireFreeName,
  withFreeAddresses,
  withImage,
  withoutRootSize,
} from './instance/instance-import.ts';
import { importVolume } from './storage/volume-export.ts';

interface DryRunFlags {
  readonly dryRun?: boolean;
}

/** `muster import`, of whatever the file is. */
export async function importAnyInstance(
  connection: ClusterConnection,
  file: string,
  given: string | undefined,
  flags: DryRunFlags & FitFlags & PlaceFlags & SizeFlags,
): Promise<void> {
  const backup = await openBackup({ file, signal: connection.signal }, 'instance');
  if (backup === undefined) {
    if (!flags.profiles || flags.dryRun === true)
      throw new UsageError(
        `${file} is a Muster export, for which --no-profiles and --dry-run are not supported`,
      );
    return importInstance(connection, file, given, flags);
  }
  const { wanted, snapshots } = await planInstance(connection, backup, { file, given }, flags);
  if (flags.dryRun === true) return void process.stdout.write(formatYaml(wanted));
  const { name } = wanted.metadata;
  await allOrNothing(connection, async (own) => {
    await using spool = await openSpool();
    const read = await readBackup(own, backup, file, spool);
    const tree = {
      ...(await read.treeOf('')),
      type: wanted.spec.type,
      member: wanted.spec.placement?.member,
    };
    const made = await withImage(own, tree, async (image) => {
      const created = await own.clusterApi.create(
        instances,
        { ...wanted, spec: { ...wanted.spec, image } },
        own.signal,
      );
      return waitForInstance(own, created, { evaluate: evaluateMaking, done: 'is created' });
    });
    if (made === undefined) throw new Error(`${name} was deleted during the import`);
    await bringSnapshots(
      own,
      read,
      { of: { kind: 'Instance', name }, member: made.status?.member },
      snapshots,
    );
  });
  console.error(
    `Instance ${name} imported with ${snapshots.length} snapshots; "muster start ${name}" starts it`,
  );
}

/** A member tries for ever to unpack what it cannot. */
function evaluateMaking(instance: Instance): Progress {
  const progress = classifyProgress(instance);
  const hasFailed = findCondition(instance.status, readyCondition)?.reason === 'Failed';
  return progress.kind === 'waiting' && hasFailed ? { ...progress, isStalled: true } : progress;
}

/** Whatever the cluster would refuse, it refuses before the file is read. */
async function planInstance(
  connection: ClusterConnection,
  backup: Backup,
  { file, given }: { readonly file: string; readonly given: string | undefined },
  flags: FitFlags & PlaceFlags & SizeFlags,
) {
  const { clusterApi, namespace, signal } = connection;
  if (backup.instance === undefined)
    throw new UsageError(`${file} contains a volume; use "muster volume import"`);
  const name = given ?? mapName('instance', backup.instance.name);
  await requireFreeName(connection, name);
  const { spec: fitted, left, notes } = fitInstance(backup.instance, flags, await lookAround(connection));
  // An address that was given with -d is not replaced.
  const spec = flags.device.length > 0 ? fitted : await withFreeAddresses(connection, fitted);
  const snapshots = announce(backup, file, left, notes);
  const { apiVersion, kind } = instances;
  const head = { apiVersion, kind, metadata: { name, namespace } };
  const { placement, devices } = await choosePlace(connection, { ...head, spec }, flags);
  const placed = { ...spec, image: 'import', ...(placement && { placement }), ...(devices && { devices }) };
  const wanted: Instance = { ...head, spec: flags.size === false ? withoutRootSize(placed) : placed };
  await clusterApi.apply(
    instances,
    wanted,
    { fieldManager: 'muster', isForced: false, isDryRun: true },
    signal,
  );
  return { wanted, snapshots };
}

async function lookAround(connection: ClusterConnection): Promise<Here> {
  const names = async (resource: Resource<KubernetesObject>) =>
    (await listIfAllowed(connection, resource, connection.namespace))?.map(({ metadata }) => metadata.name);
  return {
    profiles: await listIfAllowed(connection, profiles, connection.namespace),
    networks: await names(networks),
    pools: await names(storagePools),
    volumes: await names(storageVolumes),
  };
}

/** `muster volume import`, of whatever the file is. */
export async function importAnyVolume(
  connection: ClusterConnection,
  pool: string,
  file: string,
  given: string | undefined,
  flags: DryRunFlags & SizeFlags & TargetFlags & { readonly type?: string },
): Promise<void> {
  const isIso = flags.type === undefined ? /\.iso$/i.test(file) : flags.type === 'iso';
  const backup = isIso ? undefined : await openBackup({ file, signal: connection.signal }, 'volume');
  if (backup === undefined && flags.dryRun === true)
    throw new UsageError('--dry-run is not supported for ISO images and Muster exports');
  if (backup === undefined) return importVolume(connection, pool, file, given, flags);
  if (backup.volume === undefined) throw new UsageError(`${file} contains an instance; use "muster import"`);
  await requirePlace(connection, pool, flags.target);
  const name = given ?? mapName('volume', backup.volume.name);
  const { spec: translated, left } = translateVolume(backup.volume, pool);
  const spec =
    flags.size === false && translated.contentType !== 'block'
      ? { ...translated, size: undefined }
      : translated;
  const snapshots = announce(backup, file, left, []);
  if (flags.dryRun === true) {
    const { apiVersion, kind } = storageVolumes;
    const metadata = { name, namespace: connection.namespace };
    return void process.stdout.write(formatYaml({ apiVersion, kind, metadata, spec }));
  }
  await allOrNothing(connection, async (own) => {
    await using spool = await openSpool();
    const read = await readBackup(own, backup, file, spool);
    const made = await withImage(
      own,
      { ...(await read.treeOf('')), member: flags.target },
      async (image, member) =>
        waitForVolume(
          own,
          await makeVolume(own, name, { ...spec, member, from: { kind: 'Image', name: image } }),
        ),
    );
    const { member } = made.spec;
    await bringSnapshots(
      own,
      read,
      { of: { kind: 'StorageVolume', name: made.metadata.name }, member },
      snapshots,
    );
    console.error(`Volume ${name} imported on ${member ?? 'its member'} with ${snapshots.length} snapshots`);
  });
}

function announce(backup: Backup, file: string, left: readonly string[], notes: readonly string[]) {
  const fitted = fitSnapshots(backup.snapshots, systemClock.now());
  const lacking = [...left, ...backup.left].map((what) => `Not supported: ${what}`);
  for (const line of [`${file} is ${backup.what}`, ...lacking, ...notes, ...fitted.notes])
    console.error(showText(line));
  return fitted.snapshots;
}

async function bringSnapshots(
  connection: ClusterConnection,
  read: ReadBackup,
  { of, member }: { readonly of: SnapshotOf; readonly member: string | undefined },
  snapshots: readonly FittedSnapshot[],
): Promise<void> {
  for (const { was, ...snapshot } of snapshots) {
    const { archive, disk } = await read.treeOf(was, snapshot.name);
    const name =
      of.kind === 'Instance'
        ? nameSnapshot({ instance: of.name, snapshot: snapshot.name })
        : nameVolumeSnapshot(of.name, snapshot.name);
    await bringSnapshot(connection, archive, { of, name, member }, { ...snapshot, ...disk });
  }
}
