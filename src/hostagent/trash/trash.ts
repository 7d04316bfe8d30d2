import { namespaces } from '../../api/builtin.ts';
import { restoredByAnnotation } from '../../api/cluster/backup.ts';
import { isDrillNamespace } from '../../api/cluster/drill.ts';
import { hasFeature } from '../../api/cluster/features.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import { operations, snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { instanceSetLabel } from '../../api/instance/set-marks.ts';
import { clusterName } from '../../api/names.ts';
import { withFormerSettings } from '../../api/storage/snapshot-settings.ts';
import { findSource, snapshotSources } from '../../api/storage/snapshot-source.ts';
import {
  deletedByAnnotation,
  readRetentionHours,
  defaultRetentionHours,
  isStrayItem,
  trashGroupAnnotation,
} from '../../api/storage/trash.ts';
import type { ItemLinks } from '../../api/storage/volume-links.ts';
import { nowUpperBound } from '../../base/clock.ts';
import type { Informer } from '../../runtime/informer.ts';
import { uidOf, type AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { ownerOfVolume, volumeName } from '../shared/instance-names.ts';
import { locateSnapshot } from '../storage/locate-snapshot.ts';
import { buildItem, isTemporary, type DiskOwner, type Erasure } from './build-item.ts';
import { createItem, findItemOfDisk } from './create-item.ts';
import type { StrayItems } from './stray-items.ts';

export interface TrashDeps extends Pick<AgentTools, 'clock' | 'clusterApi' | 'events' | 'memberName'> {
  readonly clusters: Pick<Informer<Cluster>, 'get'>;
  readonly trash: Pick<Informer<TrashItem>, 'list'>;
  readonly disks: Pick<
    InstanceDisks,
    'changeSnapshot' | 'detach' | 'has' | 'isBusy' | 'isShared' | 'listSnapshots'
  >;
  readonly strayItems: Pick<StrayItems, 'add'>;
}

interface Place {
  readonly pool: string;
  readonly volume: string;
  readonly sizeBytes: number | undefined;
  readonly links?: ItemLinks | undefined;
}

/** The arguments with which a storage step and its job put the content that they replace into the trash. */
export interface KeepInTrashOptions {
  readonly keepAs: string | undefined;
  /** Creates the TrashItem. Call it after the storage step, and before that step is recorded as done. */
  readonly record: () => Promise<void>;
}

/** A disk that goes to the trash although its object was not deleted on this member. */
export interface DisplacedDisk extends Pick<Erasure, 'erasedBy' | 'group' | 'reason'> {
  /** Set if the object needs the disk's name again. It tells this disk from its others, and is the same in each attempt. */
  readonly renameBy: string | undefined;
  readonly leavesSnapshots?: boolean;
}

/** How long the cache may lack an item that this member has created. */
const cacheLagMs = 60_000;
const recordMs = 60_000;

/**
 * Decides whether an erased disk goes to the trash. A disk in the trash is an ordinary volume of its pool that a TrashItem
 * names. If the item is lost, as in a restore of the database, the disk is therefore reported as an orphan, not erased.
 */
export class Trash {
  readonly #deps: TrashDeps;
  readonly #expectedUntilMs = new Map<string, number>();

  constructor(deps: TrashDeps) {
    this.#deps = deps;
  }

  has(volume: string, pool: string): boolean {
    const { clock, memberName, trash } = this.#deps;
    const isNamed = ({ spec, status }: TrashItem): boolean =>
      spec.pool === pool &&
      (spec.member ?? memberName) === memberName &&
      [spec.disk, status?.disk, status?.nextDisk].includes(volume);
    return clock.monotonicMs() < (this.#expectedUntilMs.get(volume) ?? 0) || trash.list().some(isNamed);
  }

  /** Called once an item is in the cache. */
  noteSeen(volume: string): void {
    this.#expectedUntilMs.delete(volume);
  }

  /** Whether a disk of this object goes to the trash. */
  takes({ metadata, spec, status }: DiskOwner): boolean {
    const isEphemeral = 'ephemeral' in spec && spec.ephemeral === true;
    return (
      this.#readHours() > 0 &&
      !isEphemeral &&
      status?.deletion?.purge !== true &&
      !isDrillNamespace(metadata.namespace)
    );
  }

  takesStrays(): boolean {
    return hasFeature(this.#deps.clusters.get(clusterName)?.status, 'trashSwaps');
  }

  /** Moves an unused disk to the trash, even if that is off. Returns false while it is being renamed. */
  async keepDisplaced(
    owner: DiskOwner,
    place: Place,
    { renameBy, leavesSnapshots = false, ...cause }: DisplacedDisk,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { disks } = this.#deps;
    const { pool, volume } = place;
    const to =
      renameBy === undefined ? volume : volumeName(ownerOfVolume(volume), `${uidOf(owner)} ${renameBy}`);
    if (disks.isBusy(volume)) return false;
    if (to !== volume && (await disks.has(pool, volume, signal))) {
      this.#expect(to);
      const request = { doing: 'moving its disk to the trash', wake: () => undefined };
      disks.changeSnapshot(pool, { action: 'renameVolume', volume, to, leavesSnapshots }, request);
      return false;
    }
    if (!(await disks.has(pool, to, signal))) return true;
    await disks.detach(pool, to, signal);
    const present = await disks.listSnapshots(pool, to, signal);
    const own = (await this.#listSnapshots(owner, signal)).filter((one) =>
      present.includes(locateSnapshot(one)?.snapshot ?? ''),
    );
    await this.#create(owner, { ...place, volume: to }, { ...cause, snapshots: own }, signal);
    return true;
  }

  /** Moves a deleted object's disk, which must be unused, to the trash with its snapshots. Does nothing if the pool lacks it. */
  async keepDeleted(owner: DiskOwner, place: Place, signal: AbortSignal): Promise<void> {
    const { clusterApi, disks } = this.#deps;
    const { namespace = 'default', labels = {}, ownerReferences } = owner.metadata;
    // A pool that cannot be reached must not block the deletion. The item is dropped if its disk turns out to be missing.
    const isThere = await disks.has(place.pool, place.volume, signal).catch(() => undefined);
    if (isThere === false) return;
    if (isThere === true || (await disks.isShared(place.pool)))
      await disks.detach(place.pool, place.volume, signal);
    const [home, own] = await Promise.all([
      clusterApi.get(namespaces, { name: namespace }, signal),
      this.#listSnapshots(owner, signal),
    ]);
    const { deletionTimestamp, annotations = {} } = home?.metadata ?? {};
    const isReplica = instanceSetLabel in labels && ownerReferences !== undefined;
    const cause =
      deletionTimestamp === undefined
        ? ({
            reason: isReplica ? 'ReplicaDeleted' : 'Deleted',
            erasedBy: owner.status?.deletion?.by,
          } as const)
        : ({ reason: 'NamespaceDeleted', erasedBy: annotations[deletedByAnnotation] } as const);
    await this.#create(owner, place, { ...cause, snapshots: own }, signal);
  }

  /** Keeps the disk that a rebuild or the restore of a snapshot replaces. `target` identifies the new content. */
  keepReplaced(
    owner: DiskOwner,
    place: Place,
    reason: 'Rebuilt' | 'Restored',
    target: string,
  ): KeepInTrashOptions {
    const { clusterApi, disks } = this.#deps;
    if (!this.takes(owner)) return { keepAs: undefined, record: () => Promise.resolve() };
    const { metadata, status } = owner;
    // The name is the same for each attempt of one request, so that a retry does not put the first attempt's new
    // content into the trash.
    const request = [
      metadata.uid,
      metadata.generation,
      status?.diskID,
      status?.operation?.uid,
      target,
    ].join();
    const volume = volumeName(ownerOfVolume(place.volume), request);
    this.#expect(volume);
    const record = async (): Promise<void> => {
      // Ignores the job's signal, because a cancellation would leave the disk without its TrashItem.
      const signal = AbortSignal.timeout(recordMs);
      if (!(await disks.has(place.pool, volume, signal))) return;
      const name = status?.operation?.name;
      const operation =
        name === undefined ? undefined : await clusterApi.get(operations, { ...metadata, name }, signal);
      const { annotations = {} } = operation?.metadata ?? {};
      const group = (annotations[trashGroupAnnotation] ?? annotations[restoredByAnnotation])?.slice(0, 64);
      const cause = {
        reason,
        group,
        erasedBy: operation?.status?.requester?.name,
        snapshots: [],
        isPurged: operation?.spec.purge,
      };
      await this.#create(withFormerSettings(owner), { ...place, volume }, cause, signal);
    };
    return { keepAs: volume, record };
  }

  /**
   * Whether a deleted Snapshot must keep its data, because its disk is on its way to the trash. Deleting a namespace, or a
   * foreground deletion, deletes snapshots before their owner. Reads the owner from the API, as its cache may lag.
   */
  async awaits(snapshot: Snapshot, signal: AbortSignal): Promise<boolean> {
    const { clusterApi } = this.#deps;
    if (this.#readHours() === 0 || isTemporary(snapshot)) return false;
    const {
      metadata: { namespace = 'default' },
      spec: { of },
    } = snapshot;
    const owner = await clusterApi.get<DiskOwner>(
      snapshotSources[of.kind],
      { namespace, name: of.name },
      signal,
    );
    if (owner === undefined || uidOf(owner) !== findSource(snapshot)?.uid || !this.takes(owner)) return false;
    if (owner.metadata.deletionTimestamp !== undefined) return true;
    return (
      (await clusterApi.get(namespaces, { name: namespace }, signal))?.metadata.deletionTimestamp !==
      undefined
    );
  }

  async #listSnapshots(owner: DiskOwner, signal: AbortSignal): Promise<readonly Snapshot[]> {
    const { namespace = 'default', name } = owner.metadata;
    const { items } = await this.#deps.clusterApi.list(
      snapshots,
      { namespace, fieldSelector: `spec.of.name=${name}` },
      signal,
    );
    return items.filter((one) => findSource(one)?.uid === uidOf(owner));
  }

  async #create(
    owner: DiskOwner,
    { pool, volume: disk, sizeBytes, links }: Place,
    {
      isPurged,
      ...cause
    }: Pick<Erasure, 'erasedBy' | 'group' | 'reason' | 'snapshots'> & {
      readonly isPurged?: boolean | undefined;
    },
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, clusterApi, disks, events, memberName } = this.#deps;
    const member = (await disks.isShared(pool)) ? undefined : memberName;
    const retentionHours = isPurged === true ? 0 : this.#readHours() || defaultRetentionHours;
    const times = { nowMs: nowUpperBound(clock), retentionHours };
    this.#expect(disk);
    const isLeftBehind = ['Healed', 'Stray', 'Swapped'].includes(cause.reason);
    const earlier = isLeftBehind
      ? await findItemOfDisk(clusterApi, owner, { disk, member }, signal)
      : undefined;
    const item = earlier ?? buildItem(owner, { ...cause, ...times, pool, disk, member, sizeBytes, links });
    if (earlier === undefined) await createItem(clusterApi, item, signal);
    if (isStrayItem(item)) await this.#deps.strayItems.add(item, owner);
    if (earlier !== undefined) return;
    const until = isStrayItem(item) ? `as the stray ${item.metadata.name}` : `until ${item.spec.expiresAt}`;
    events.record(owner, 'Normal', 'MovedToTrash', `its disk is in the trash ${until}`);
  }

  #expect(volume: string): void {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const [other, untilMs] of this.#expectedUntilMs)
      if (untilMs < nowMs) this.#expectedUntilMs.delete(other);
    this.#expectedUntilMs.set(volume, nowMs + cacheLagMs);
  }

  #readHours(): number {
    return readRetentionHours(this.#deps.clusters.get(clusterName));
  }
}
