import { isDeepStrictEqual } from 'node:util';
import { apiError, ignoreReasons } from '../api/api-error.ts';
import { carryMarks } from '../api/carry-marks.ts';
import {
  fitExpiry,
  specForImport,
  volumeSpecForImport,
  type ExportedSnapshot,
  type ExportIndex,
} from '../api/formats/export-index.ts';
import type { Instance, InstanceSpec } from '../api/generated/instance.ts';
import { instances, snapshots, storageVolumes } from '../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../api/generated/snapshot.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { withoutHistory, withoutTakenAddresses } from '../api/instance/without-history.ts';
import { buildNewVolume } from '../api/storage/new-volume.ts';
import { nameSnapshotOf } from '../api/storage/snapshot-names.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import type { Resource } from '../api/resource.ts';
import { systemClock } from '../base/clock.ts';
import { outlastElection } from '../runtime/outlast-election.ts';
import { read, type Client } from './client.ts';

export interface ImportOrder {
  readonly kind: SnapshotOf['kind'];
  /** The default is the name in the file. */
  readonly name?: string | undefined;
  /** The member that gets the instance or volume. */
  readonly target?: string | undefined;
  /** The pool of an imported volume. The default is the pool in the file. */
  readonly pool?: string | undefined;
  /** The sender has adapted the spec in the index to this cluster. Only its requests about another disk are dropped. */
  readonly isPrepared?: boolean | undefined;
  /** Deletes everything if a member cannot create a disk. By default the objects stay, and continue once that is fixed. */
  readonly isAtomic?: boolean | undefined;
}

export type Subject = Instance | StorageVolume;

export interface ImportPlan {
  readonly index: ExportIndex;
  readonly resource: Resource<Subject>;
  /** The instance or volume to create. It does not refer to its Image yet. */
  readonly subject: Subject;
  /** The member that the instance or volume must be on, if one is named. */
  readonly member: string | undefined;
  readonly snapshots: readonly ExportedSnapshot[];
  /** Messages for the user about what differs from the file. */
  readonly notes: readonly string[];
}

/** Decides what an import creates, and has the API check that in a dry run. */
export async function planImport(
  client: Client,
  order: ImportOrder,
  index: ExportIndex,
): Promise<ImportPlan> {
  const { clusterApi, signal } = client;
  const resource = snapshotSources[order.kind] as Resource<Subject>; // the same kind as the subject
  const drafted = await (order.kind === 'Instance' ? draftInstance : draftVolume)(client, order, index);
  const dryRun = { isDryRun: true };
  const admitted = await outlastElection(() =>
    clusterApi.create(resource, withImage(drafted.subject, 'import'), signal, dryRun),
  );
  const fitted = index.snapshots.map((one) => ({
    one,
    ...fitExpiry(one.name, one.expiresAt, systemClock.now()),
  }));
  for (const { one } of fitted.slice(0, 1)) {
    const wanted = buildSnapshot(drafted.subject, one, 'import');
    // The snapshots of a deleted namesake may be gone by the end of the upload.
    await outlastElection(() => clusterApi.create(snapshots, wanted, signal, dryRun)).catch(
      ignoreReasons('AlreadyExists'),
    );
  }
  return {
    index,
    resource,
    ...drafted,
    subject: withHardwareOf(admitted, drafted.subject),
    snapshots: fitted.map(({ one, expiresAt }) => ({ ...one, expiresAt })),
    notes: [...drafted.notes, ...fitted.flatMap(({ note }) => note ?? [])],
  };
}

/**
 * Keeps the hardware version of the dry run. A VM from another system is new, but would count as an old Muster VM once it
 * refers to its uploaded disk.
 */
function withHardwareOf(admitted: Subject, subject: Subject): Subject {
  if (!isInstance(admitted) || !isInstance(subject)) return subject;
  const { hardwareVersion } = admitted.spec;
  return hardwareVersion === undefined ? subject : { ...subject, spec: { ...subject.spec, hardwareVersion } };
}

type Draft = Pick<ImportPlan, 'member' | 'notes' | 'subject'>;

async function draftInstance(client: Client, order: ImportOrder, { instance }: ExportIndex): Promise<Draft> {
  if (instance === undefined) throw apiError('BadRequest', 'the file contains a volume, not an instance');
  const { name = instance.name, target, isPrepared = false } = order;
  await requireFreeName(client, name);
  const { spec, notes } = isPrepared
    ? withoutRequests(instance.spec)
    : await withFreeAddresses(client, specForImport(instance.spec, 'import'));
  const placement = target === undefined ? spec.placement : { member: target };
  const { apiVersion, kind } = instances;
  const metadata = { name, namespace: client.namespace, ...carryMarks(instance) };
  return {
    subject: { apiVersion, kind, metadata, spec: { ...spec, placement } },
    member: placement?.member,
    notes,
  };
}

/** A request in a file, such as `renamedFrom`, would act on an object that merely has the same name here. */
function withoutRequests(wanted: InstanceSpec): {
  readonly spec: InstanceSpec;
  readonly notes: readonly string[];
} {
  const spec = withoutHistory(wanted);
  const dropped = Object.keys(wanted).filter((field) => !(field in spec));
  return {
    spec,
    notes: dropped.map((field) => `spec.${field} is left out, because it is about the original's disk`),
  };
}

async function draftVolume(client: Client, order: ImportOrder, { volume }: ExportIndex): Promise<Draft> {
  if (volume === undefined) throw apiError('BadRequest', 'the file contains an instance, not a volume');
  const { clusterApi, namespace, signal } = client;
  const { name = volume.name, pool = volume.spec.pool, target: member } = order;
  const spec = { ...volumeSpecForImport(volume.spec), pool, member };
  const { items } = await outlastElection(() => clusterApi.list(storageVolumes, { namespace }, signal));
  const subject = buildNewVolume({ name, namespace }, spec, member, items);
  if (typeof subject === 'string') throw apiError('AlreadyExists', subject);
  return {
    subject: { ...subject, metadata: { ...subject.metadata, ...carryMarks(volume) } },
    member,
    notes: [],
  };
}

export async function requireFreeName(client: Client, name: string): Promise<void> {
  if ((await read(client, instances, name)) !== undefined)
    throw apiError('AlreadyExists', `instance "${name}" already exists; import it under another name`);
}

/** A tenant sees only its own namespace; a conflict with another one is reported by the condition `Resolved`. */
export async function withFreeAddresses(
  { clusterApi, namespace, signal }: Pick<Client, 'clusterApi' | 'namespace' | 'signal'>,
  spec: InstanceSpec,
): Promise<{ readonly spec: InstanceSpec; readonly notes: readonly string[] }> {
  const list = (place: { readonly namespace?: string }) =>
    outlastElection(() => clusterApi.list(instances, place, signal)).catch(ignoreReasons('Forbidden'));
  const others = (await list({})) ?? (await list({ namespace }));
  const free = withoutTakenAddresses(spec, others?.items.map((other) => other.spec) ?? []);
  const notes = Object.entries(spec.devices ?? {})
    .filter(([name, device]) => !isDeepStrictEqual(device, free.devices?.[name]))
    .map(
      ([name]) => `NIC ${name} gets new addresses, because another instance has the addresses in the file`,
    );
  return { spec: free, notes };
}

/** A volume without a member would wait for an instance that uses it, so it goes to `holder`, the member that has the Image. */
export function withImage(subject: Subject, image: string, holder?: string): Subject {
  if (isInstance(subject)) return { ...subject, spec: { ...subject.spec, image } };
  const { member = holder } = subject.spec;
  return { ...subject, spec: { ...subject.spec, member, from: { kind: 'Image', name: image } } };
}

export function isInstance(subject: Subject): subject is Instance {
  return subject.kind === instances.kind;
}

export function buildSnapshot(
  subject: Subject,
  { name, expiresAt, description }: ExportedSnapshot,
  image: string,
): Snapshot {
  const { apiVersion, kind } = snapshots;
  const { namespace = '' } = subject.metadata;
  const of = {
    kind: isInstance(subject) ? 'Instance' : 'StorageVolume',
    name: subject.metadata.name,
  } as const;
  const metadata = { name: nameSnapshotOf(of, name), namespace };
  return { apiVersion, kind, metadata, spec: { of, image, expiresAt, description } };
}
