import { chooseImportedLabels } from '../../restore/plan/beside-original.ts';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { parse } from 'node:path';
import { specForImport, volumeSpecForImport, renameVolumes } from '../../api/formats/export-index.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import {
  instances,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { StorageVolumeSpec } from '../../api/generated/storage-volume.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { systemClock } from '../../base/clock.ts';
import { printableText } from '../../base/tar/entry.ts';
import { isoMetadata, wrapIso } from '../../restore/sources/iso-disk.ts';
import { requireFreeName, withFreeAddresses } from '../../restore/plan/plan-import.ts';
import { mapName } from '../../lxd/map-name.ts';
import { translateVolume } from '../../lxd/translate-instance.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { toExportClient, rethrowAsUsageError } from '../shared/export-routes.ts';
import { deferSignals, endingSignals } from '../shared/run-operation.ts';
import { measureDisk, type Backup } from './backup.ts';
import { attachDataDisks, planDataDisks } from './data-disks.ts';
import {
  adaptInstanceToCluster,
  type AdaptInstanceFlags,
  type ExistingClusterObjects,
} from './adapt-instance-to-cluster.ts';
import { adaptImportedSnapshots, type AdaptedSnapshot } from './adapt-imported-snapshots.ts';
import { openBackup } from './open-backup.ts';
import { openExport } from './open-export.ts';
import { readBackup, type FindDisk } from './read-backup.ts';
import { openSpool } from './scratch-file.ts';
import { upload, type LocalDisks } from './upload.ts';
import {
  buildMemberAndPoolChanges,
  type MemberAndPoolFlags,
} from '../instance/shared/build-member-and-pool-changes.ts';
import { applyOverrides } from '../instance/shared/override-spec.ts';
import { listIfAllowed } from '../instance/shared/require-existing.ts';
import type { SizeFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { requirePoolAndMember, type TargetFlags } from '../volume/volume-access.ts';
import { formatYaml } from '../shared/yaml.ts';

interface DryRunFlags {
  readonly dryRun?: boolean;
}

/** `muster import`, for any supported file format. */
export async function importAnyInstance(
  connection: ClusterConnection,
  file: string,
  given: string | undefined,
  flags: DryRunFlags & AdaptInstanceFlags & MemberAndPoolFlags & SizeFlags,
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
  const volumes = await planDataDisks(connection, wanted, backup.dataDisks ?? []);
  if (flags.dryRun === true) return void process.stdout.write(formatYaml(wanted));
  await using spool = await openSpool();
  const findDisk = await readBackup(connection, backup, file, spool);
  const { name } = wanted.metadata;
  // A signal cancels the import, so that no VM is left without its data disks.
  using interrupt = deferSignals(volumes.length === 0 ? [] : endingSignals);
  const cancellable = { ...connection, signal: AbortSignal.any([connection.signal, interrupt.signal]) };
  await upload(
    cancellable,
    { instance: { name, spec: wanted.spec } },
    await collectDisks(findDisk, snapshots),
    {
      isAtomic: true,
      complete: () => attachDataDisks(cancellable, name, volumes, findDisk),
    },
  );
}

async function importInstance(
  connection: ClusterConnection,
  file: string,
  given: string | undefined,
  flags: AdaptInstanceFlags & MemberAndPoolFlags & SizeFlags,
): Promise<void> {
  await using archive = await openExport(file);
  const { instance } = archive.index;
  if (instance === undefined) throw new UsageError(`${file} contains a volume; use "muster volume import"`);
  const name = given ?? instance.name;
  await requireFreeName(toExportClient(connection), name).catch(rethrowAsUsageError);
  const renamed = renameVolumes(instance, archive.volumes ?? [], name);
  const volumes = renamed.volumes.map((one) => ({ ...one, spec: fitVolume(one.spec, flags) }));
  const free = await freeAddresses(connection, specForImport(renamed.spec, 'import'));
  const { spec } = await place(connection, name, await applyOverrides(connection, free, flags), flags);
  const labels = await chooseImportedLabels(toExportClient(connection), instance);
  await upload(connection, { instance: { ...instance, name, labels, spec } }, { ...archive, volumes });
}

function fitVolume(
  spec: StorageVolumeSpec,
  { size, storage = spec.pool }: MemberAndPoolFlags & SizeFlags,
): StorageVolumeSpec {
  return {
    ...spec,
    pool: storage,
    ...(size === false && spec.contentType !== 'block' && { size: undefined }),
  };
}

async function freeAddresses(connection: ClusterConnection, wanted: InstanceSpec): Promise<InstanceSpec> {
  const { spec, notes } = await withFreeAddresses(connection, wanted);
  for (const note of notes) console.error(printableText(note));
  return spec;
}

/** Applies `--target`, `--storage` and `--no-size`. */
async function place(
  connection: ClusterConnection,
  name: string,
  spec: InstanceSpec,
  flags: MemberAndPoolFlags & SizeFlags,
): Promise<Instance> {
  const { apiVersion, kind } = instances;
  const head = { apiVersion, kind, metadata: { name, namespace: connection.namespace } };
  const { placement, devices } = await buildMemberAndPoolChanges(connection, { ...head, spec }, flags);
  const placed = structuredClone({
    ...spec,
    image: 'import',
    ...(placement && { placement }),
    ...(devices && { devices }),
  });
  for (const { disk } of Object.values(placed.devices ?? {}))
    if (flags.size === false && disk?.path === '/') delete disk.size;
  return { ...head, spec: placed };
}

/** Runs the cluster's validation first, so that a rejection comes before the disks are read. */
async function planInstance(
  connection: ClusterConnection,
  backup: Backup,
  { file, given }: { readonly file: string; readonly given: string | undefined },
  flags: AdaptInstanceFlags & MemberAndPoolFlags & SizeFlags,
) {
  const { clusterApi, signal } = connection;
  if (backup.instance === undefined)
    throw new UsageError(`${file} contains a volume; use "muster volume import"`);
  const name = given ?? mapName('instance', backup.instance.name);
  await requireFreeName(toExportClient(connection), name).catch(rethrowAsUsageError);
  const {
    spec: fitted,
    left,
    notes,
  } = adaptInstanceToCluster(backup.instance, flags, await lookAround(connection));
  // An address that was given with -d is not replaced.
  const spec = flags.device.length > 0 ? fitted : await freeAddresses(connection, fitted);
  const snapshots = announce(backup, file, left, notes);
  const wanted = await place(connection, name, spec, flags);
  await clusterApi.apply(
    instances,
    wanted,
    { fieldManager: 'muster', isForced: false, isDryRun: true },
    signal,
  );
  return { wanted, snapshots };
}

async function lookAround(connection: ClusterConnection): Promise<ExistingClusterObjects> {
  const names = async (resource: Resource<KubernetesObject>) =>
    (await listIfAllowed(connection, resource, connection.namespace))?.map(({ metadata }) => metadata.name);
  return {
    profiles: await listIfAllowed(connection, profiles, connection.namespace),
    networks: await names(networks),
    pools: await names(storagePools),
    volumes: await names(storageVolumes),
  };
}

/** `muster volume import`, for any supported file format. */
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
  await requirePoolAndMember(connection, pool, flags.target);
  if (backup === undefined)
    return (isIso ? importIso : importVolume)(connection, { pool, file, given }, flags);
  if (backup.volume === undefined) throw new UsageError(`${file} contains an instance; use "muster import"`);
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
  await using spool = await openSpool();
  const disks = await collectDisks(await readBackup(connection, backup, file, spool), snapshots);
  await upload(connection, { volume: { name, spec } }, disks, { target: flags.target, isAtomic: true });
}

interface VolumeWords {
  readonly pool: string;
  readonly file: string;
  readonly given: string | undefined;
}

async function importVolume(
  connection: ClusterConnection,
  { pool, file, given }: VolumeWords,
  { size, target }: SizeFlags & TargetFlags,
): Promise<void> {
  await using archive = await openExport(file);
  const { volume } = archive.index;
  if (volume === undefined) throw new UsageError(`${file} contains an instance; use "muster import"`);
  const spec = { ...volumeSpecForImport(volume.spec), pool, ...(size === false && { size: undefined }) };
  await upload(connection, { volume: { ...volume, name: given ?? volume.name, spec } }, archive, { target });
}

/** Wraps the ISO image as an export, which a member of an earlier release accepts too. */
async function importIso(
  connection: ClusterConnection,
  { pool, file, given }: VolumeWords,
  { target }: TargetFlags,
): Promise<void> {
  const name =
    given ??
    parse(file)
      .name.toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-');
  const disk = await stat(file)
    .then(({ size }) =>
      measureDisk(() => wrapIso(createReadStream(file), size), isoMetadata.length, connection.signal),
    )
    .catch((cause: unknown) => {
      throw new UsageError(`cannot import ${file}`, { cause });
    });
  await upload(
    connection,
    { volume: { name, spec: { pool, contentType: 'iso' } } },
    { disk, snapshots: [] },
    { target },
  );
}

function announce(backup: Backup, file: string, left: readonly string[], notes: readonly string[]) {
  const fitted = adaptImportedSnapshots(backup.snapshots, systemClock.now());
  const lacking = [...left, ...backup.left].map((what) => `Not supported: ${what}`);
  for (const line of [`${file} is ${backup.what}`, ...lacking, ...notes, ...fitted.notes])
    console.error(printableText(line));
  return fitted.snapshots;
}

async function collectDisks(findDisk: FindDisk, snapshots: readonly AdaptedSnapshot[]): Promise<LocalDisks> {
  const converted = [];
  for (const { was, ...snapshot } of snapshots) converted.push({ ...snapshot, disk: await findDisk(was) });
  return { disk: await findDisk(''), snapshots: converted };
}
