import { apiError, ignoreReasons } from '../../api/api-error.ts';
import { copyLabelsAndAnnotations } from '../../api/copy-labels-and-annotations.ts';
import {
  dropPastExpiry,
  snapshotEntry,
  specForImport,
  volumeSpecForImport,
  type ExportIndex,
  type ExportedVolume,
  renameVolumes,
} from '../../api/formats/export-index.ts';
import type { InstanceSpec } from '../../api/generated/instance.ts';
import { instances, snapshots, storageVolumes, storagePools } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { unacceptedSettingsAnnotation } from '../../api/instance/awaited-grant.ts';
import { describeOutOfService } from '../../api/instance/out-of-service.ts';
import { withoutOneShotRequests } from '../../api/instance/without-one-shot-requests.ts';
import { buildNewVolume } from '../../api/storage/new-volume.ts';
import { systemClock } from '../../base/clock.ts';
import { listAll, read, dryRunCreate, type Client } from '../client.ts';
import { findResource } from '../kinds.ts';
import { dropConflictingAddresses, type AdaptedSpec } from './adapt-spec.ts';
import { buildSnapshot, isInstance, withImage, type InstanceOrVolume } from './restore-plan.ts';
import { chooseImportedLabels, withoutForeignWrites } from './beside-original.ts';
import { dropFaultySettings } from './drop-faulty-settings.ts';

export interface ImportRequest {
  readonly kind: SnapshotOf['kind'];
  /** The name of the new instance or volume. The default is the name in the file. */
  readonly name?: string | undefined;
  /** The member that gets the instance or volume. */
  readonly target?: string | undefined;
  /** The pool of the volume, or of the instance's root disk. The default is the pool in the file. */
  readonly pool?: string | undefined;
  /**
   * Whether the sender has already adapted the spec in the export's index to this cluster. If so, only the fields that
   * refer to another disk are dropped.
   */
  readonly isPrepared?: boolean | undefined;
  /** Deletes everything if a member cannot create a disk. By default the objects stay, and continue once that is fixed. */
  readonly isAtomic?: boolean | undefined;
}

export interface ImportPlan {
  readonly index: ExportIndex;
  /** The instance or volume to create. It does not refer to its Image yet. */
  readonly subject: InstanceOrVolume;
  /** The member that the instance or volume must be on, if one is named. */
  readonly member: string | undefined;
  /** The snapshots, by the name of their entry in the export. They do not refer to their Images yet. */
  readonly snapshots: ReadonlyMap<string, Snapshot>;
  /** The instance's volumes, in the order of the index. */
  readonly volumes: readonly StorageVolume[];
  /** Messages for the user about what differs from the file. */
  readonly notes: readonly string[];
}

/** Decides what an import creates, and has the API check that in a dry run. */
export async function planImport(
  client: Client,
  order: ImportRequest,
  given: ExportIndex,
): Promise<ImportPlan> {
  const renamed =
    given.instance && renameVolumes(given.instance, given.volumes ?? [], order.name ?? given.instance.name);
  const index =
    given.instance && renamed ? { ...given, instance: { ...given.instance, spec: renamed.spec } } : given;
  const drafted = await (order.kind === 'Instance' ? draftInstance : draftVolume)(client, order, index);
  const { subject } = drafted;
  const admitted = await dryRunCreate(client, findResource(subject), withImage(subject, 'import'));
  const notes = [...drafted.notes];
  const planned = index.snapshots.map((one) => {
    const { expiresAt, note } = dropPastExpiry(one.name, one.expiresAt, systemClock.now());
    if (note !== undefined) notes.push(note);
    const snapshot = buildSnapshot(subject, { ...one, expiresAt });
    return [
      snapshotEntry(one.name),
      {
        ...snapshot,
        spec: { ...snapshot.spec, capture: one.capture && { ...one.capture, volumes: undefined } },
      },
    ] as const;
  });
  // Ignore `AlreadyExists`: the snapshots of a deleted object with this name may be gone by the end of the upload.
  for (const [, first] of planned.slice(0, 1))
    await dryRunCreate(client, snapshots, { ...first, spec: { ...first.spec, image: 'import' } }).catch(
      ignoreReasons('AlreadyExists'),
    );
  return {
    ...drafted,
    index,
    subject: withHardwareOf(admitted, subject),
    snapshots: new Map(planned),
    volumes: await draftVolumes(client, order, renamed?.volumes ?? []),
    notes,
  };
}

/**
 * Keeps the hardware version of the dry run. A VM from another system is new, but would count as an old Muster VM once it
 * refers to its uploaded disk.
 */
function withHardwareOf(admitted: InstanceOrVolume, subject: InstanceOrVolume): InstanceOrVolume {
  if (!isInstance(admitted) || !isInstance(subject)) return subject;
  const { hardwareVersion } = admitted.spec;
  return hardwareVersion === undefined ? subject : { ...subject, spec: { ...subject.spec, hardwareVersion } };
}

type Draft = Pick<ImportPlan, 'member' | 'notes' | 'subject'>;

async function draftInstance(
  client: Client,
  order: ImportRequest,
  { instance, volumes = [] }: ExportIndex,
): Promise<Draft> {
  if (instance === undefined) throw apiError('BadRequest', 'the file contains a volume, not an instance');
  const { name = instance.name, target, isPrepared = false } = order;
  await requireFreeName(client, name);
  const sound = dropFaultySettings(
    isPrepared
      ? withoutRequests(instance.spec)
      : await withFreeAddresses(client, specForImport(instance.spec, 'import')),
  );
  const { spec, notes: readOnly } = await withoutForeignWrites(client, sound.spec);
  const placement = target === undefined ? spec.placement : { member: target };
  const { apiVersion, kind } = instances;
  const { annotations, ...carried } = copyLabelsAndAnnotations(instance);
  const labels = await chooseImportedLabels(client, { ...carried, name: instance.name });
  const doubt =
    instance.annotations?.[unacceptedSettingsAnnotation] === undefined
      ? {}
      : { [unacceptedSettingsAnnotation]: 'true' };
  const metadata = { name, namespace: client.namespace, labels, annotations: { ...annotations, ...doubt } };
  const subject = {
    apiVersion,
    kind,
    metadata,
    spec: { ...(await withRootPool(client, spec, order)), placement },
  };
  const member = placement?.member ?? (volumes.length === 0 ? undefined : await locateVolumes(client, spec));
  return { subject, member, notes: [...sound.notes, ...readOnly, ...describeOutOfService(name, labels)] };
}

/** The imported volumes have to be on the member of those that exist, such as a read-only one. */
async function locateVolumes(client: Client, { devices = {} }: InstanceSpec): Promise<string | undefined> {
  for (const name of Object.values(devices).flatMap(({ disk }) => disk?.volume ?? [])) {
    const { member, scope } = (await read(client, storageVolumes, name))?.status ?? {};
    if (member !== undefined && scope !== 'Cluster') return member;
  }
  return undefined;
}

/** An atomic import cannot wait for a missing pool, so it leaves the choice to the profiles, as LXD does. */
async function withRootPool(
  client: Client,
  spec: InstanceSpec,
  { pool, isAtomic }: ImportRequest,
): Promise<InstanceSpec> {
  const [name = 'root', root] =
    Object.entries(spec.devices ?? {}).find(([, { disk }]) => disk?.path === '/') ?? [];
  const wanted = pool ?? (isAtomic === true ? root?.disk?.pool : undefined);
  if (wanted === undefined) return spec;
  const isMissing = await client.clusterApi
    .get(storagePools, { name: wanted }, client.signal)
    .then(
      (found) => found === undefined || found.metadata.deletionTimestamp !== undefined,
      ignoreReasons('Forbidden'),
    );
  if (isMissing === true && pool !== undefined) throw apiError('BadRequest', `pool ${pool} does not exist`);
  const { [name]: _replaced, ...others } = spec.devices ?? {};
  const device = { type: 'disk', ...root, disk: { ...root?.disk, path: '/', pool: wanted } } as const;
  return { ...spec, devices: isMissing === true ? others : { ...others, [name]: device } };
}

/**
 * Drops one-shot requests such as `renamedFrom`, which would act on an unrelated object that has the same name in this
 * cluster.
 */
function withoutRequests(wanted: InstanceSpec): AdaptedSpec {
  const spec = withoutOneShotRequests(wanted);
  const dropped = Object.keys(wanted).filter((field) => !(field in spec));
  return {
    spec,
    notes: dropped.map((field) => `spec.${field} is left out, because it is about the original's disk`),
  };
}

async function draftVolume(client: Client, order: ImportRequest, { volume }: ExportIndex): Promise<Draft> {
  if (volume === undefined) throw apiError('BadRequest', 'the file contains an instance, not a volume');
  const { namespace } = client;
  const { name = volume.name, pool = volume.spec.pool, target: member } = order;
  const spec = { ...volumeSpecForImport(volume.spec), pool, member };
  const items = await listAll(client, storageVolumes, { namespace });
  const subject = buildNewVolume({ name, namespace }, spec, member, items);
  if (typeof subject === 'string') throw apiError('AlreadyExists', subject);
  const metadata = { ...subject.metadata, ...copyLabelsAndAnnotations(volume) };
  return { subject: { ...subject, metadata }, member, notes: [] };
}

async function draftVolumes(
  client: Client,
  order: ImportRequest,
  exported: readonly ExportedVolume[],
): Promise<readonly StorageVolume[]> {
  const { apiVersion, kind } = storageVolumes;
  const volumes = exported.map(({ name, spec, ...marks }) => ({
    apiVersion,
    kind,
    metadata: { name, namespace: client.namespace, ...copyLabelsAndAnnotations(marks) },
    spec: { ...volumeSpecForImport(spec), pool: order.pool ?? spec.pool },
  }));
  for (const volume of volumes) {
    const { name } = volume.metadata;
    if ((await read(client, storageVolumes, name)) !== undefined)
      throw apiError(
        'AlreadyExists',
        `volume "${name}" already exists; import the instance under another name`,
      );
    await dryRunCreate(client, storageVolumes, volume);
  }
  return volumes;
}

export async function requireFreeName(client: Client, name: string): Promise<void> {
  if ((await read(client, instances, name)) !== undefined)
    throw apiError('AlreadyExists', `instance "${name}" already exists; import it under another name`);
}

/** A tenant sees only its own namespace; a conflict with another one is reported by the condition `Resolved`. */
export async function withFreeAddresses(
  client: Pick<Client, 'clusterApi' | 'namespace' | 'signal'>,
  spec: InstanceSpec,
): Promise<AdaptedSpec> {
  const list = (scope: object) => listAll(client, instances, scope).catch(ignoreReasons('Forbidden'));
  return dropConflictingAddresses(
    spec,
    (await list({})) ?? (await list({ namespace: client.namespace })) ?? [],
  );
}
