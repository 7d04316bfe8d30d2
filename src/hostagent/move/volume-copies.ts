import type { Instance } from '../../api/generated/instance.ts';
import { instances, storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { moveIncludesVolume, isVolumeOpenedByMoveTarget } from '../../api/placement/move.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import { keyOf, parseKey } from '../../api/resource.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import { readMoveOffer } from './read-move-offer.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { OpenRemoteSource } from '../instance/disk/remote-source.ts';
import { endTransfer, receiverTagOf } from '../storage/transfer/volume-transfer.ts';
import { toLiveMigratedVolume } from './joined-disks.ts';
import { evaluateVolumeCopy } from '../volume/evaluate-volume-copy.ts';
import {
  reconcileOrphanedVolume,
  type OrphanedVolume,
  type OrphanDeps,
} from '../volume/reconcile-orphaned-volume.ts';
import type { StrayVolumes } from '../volume/stray-volumes.ts';
import { type TrashVolumeDeps, isStrayVolume, trashStrayVolume } from '../erasure/trash-stray-volume.ts';
import { keyOfVolumeId, volumeIdOf } from '../shared/volume-id.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';
import { sizeVolume, volumeShapeOf } from '../volume/size-volume.ts';

interface VolumeCopiesDeps extends AgentTools, OrphanDeps, TrashVolumeDeps {
  readonly disks: Pick<
    InstanceDisks,
    'detach' | 'grow' | 'isBusy' | 'isShared' | 'join' | 'limit' | 'listOf' | 'receive' | 'remove'
  >;
  readonly records: RecordStore<VolumeRecord>;
  readonly openRemoteSource: OpenRemoteSource;
  readonly strays: Pick<StrayVolumes, 'list' | 'set'>;
  readonly listOrphans: () => readonly OrphanedVolume[];
  readonly isMounted: (pool: string, id: string, signal: AbortSignal) => Promise<boolean>;
  /** Schedules a call of `removeUnneeded`. */
  readonly wake: (key: string) => void;
}

interface VolumeFetch {
  /** Absent for a volume that moves alone. */
  readonly carrier?: Instance;
  readonly isLast: boolean;
  readonly report: ReportProgress;
}

const lookEveryMs = 100;
const announceMs = 10_000;
// Copies are polled, because this member's caches do not include other members' volumes.
const recheckMs = 1_000;

/** This host's copies of other members' volumes: those that moves bring here, and those that moves leave behind. */
export class VolumeCopies {
  readonly #deps: VolumeCopiesDeps;
  /** Keeps a copy from being evaluated and removed while the next move writes to it. */
  readonly #busy = new Set<string>();

  constructor(deps: VolumeCopiesDeps) {
    this.#deps = deps;
  }

  /** Runs one transfer pass for each volume that moves with the instance. */
  async receive(fetch: Required<VolumeFetch>, signal: AbortSignal): Promise<void> {
    for (const { name } of fetch.carrier.status?.move?.volumes ?? []) {
      const volume = await this.#awaitAnnounced(fetch.carrier, name, signal);
      await this.receiveOne(volume, fetch, signal);
    }
  }

  /** Runs one transfer pass for one volume. */
  async receiveOne(volume: StorageVolume, fetch: VolumeFetch, signal: AbortSignal): Promise<void> {
    await this.#whileBusy(volume, () => this.#fetch(volume, fetch, signal), signal);
  }

  /** Opens the shared volumes of a VM that moves here live. Returns them as they will be after the handover. */
  async join({ metadata, status }: Instance, signal: AbortSignal): Promise<readonly StorageVolume[]> {
    const { clusterApi, disks, records } = this.#deps;
    const joined: StorageVolume[] = [];
    for (const name of status?.move?.sharedVolumes ?? []) {
      const volume = await clusterApi.get(storageVolumes, { ...metadata, name }, signal);
      if (volume === undefined || volume.status?.member !== status?.member)
        throw new HostError('Unavailable', `joining volume ${name}: it is not on the instance's member`);
      const id = volumeIdOf(volume);
      const { pool } = volume.spec;
      const open = async (): Promise<string> => {
        const record = { pool, isMade: true, epoch: volume.status?.epoch ?? 0, arrivesWith: metadata.name };
        await records.put(id, { ...record, isJoined: true });
        await disks.detach(pool, id, signal);
        return disks.join(pool, id, signal);
      };
      joined.push(toLiveMigratedVolume(volume, await this.#whileBusy(volume, open, signal)));
    }
    return joined;
  }

  async #whileBusy<T>(volume: StorageVolume, work: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const id = volumeIdOf(volume);
    while (this.#busy.has(id)) await this.#deps.clock.sleep(lookEveryMs, signal);
    this.#busy.add(id);
    return work().finally(() => {
      this.#busy.delete(id);
      this.#deps.wake(keyOf(volume));
    });
  }

  /** Removes the copies with this name that are no longer needed. `ownId` is this member's own volume, which is not a copy. */
  async removeUnneeded(
    key: string,
    ownId: string | undefined,
    signal: AbortSignal,
  ): Promise<WorkResult | undefined> {
    const { records, strays } = this.#deps;
    const ids = (await records.list()).filter((id) => keyOfVolumeId(id) === key && id !== ownId);
    const orphans = this.#deps.listOrphans().filter(({ id }) => keyOfVolumeId(id) === key);
    const known = [...ids, ...orphans.map(({ id }) => id)];
    for (const { id } of strays.list())
      if (keyOfVolumeId(id) === key && !known.includes(id)) strays.set(id, undefined);
    let result: WorkResult | undefined;
    for (const orphan of orphans)
      if (!(await reconcileOrphanedVolume(this.#deps, orphan, signal))) result = { recheckMs };
    for (const id of ids) {
      if (this.#busy.has(id)) continue;
      this.#busy.add(id);
      const isSettled = await this.#settle(id, signal).finally(() => this.#busy.delete(id));
      if (!isSettled) result = { recheckMs };
    }
    return result;
  }

  /** The controller writes the move to the volume's status shortly after the move has begun. */
  async #awaitAnnounced(
    { metadata: { namespace = 'default' }, status }: Instance,
    name: string,
    signal: AbortSignal,
  ): Promise<StorageVolume> {
    const { clock, clusterApi, memberName } = this.#deps;
    const untilMs = clock.monotonicMs() + announceMs;
    while (clock.monotonicMs() < untilMs) {
      const volume = await clusterApi.get(storageVolumes, { namespace, name }, signal);
      if (volume?.status?.move?.to === memberName && moveIncludesVolume(status?.move, volume)) return volume;
      await clock.sleep(lookEveryMs, signal);
    }
    throw new HostError('Unavailable', `fetching volume ${name}: its status shows no move to this member`);
  }

  async #fetch(
    volume: StorageVolume,
    { carrier, isLast, report }: VolumeFetch,
    signal: AbortSignal,
  ): Promise<void> {
    const { disks, memberName, openRemoteSource, records } = this.#deps;
    const { pool, size } = volume.spec;
    const { member = '', epoch = 0, restored } = volume.status ?? {};
    const id = volumeIdOf(volume);
    using remote = openRemoteSource(member, storageVolumes, volume);
    const { source } = remote;
    // Ask the source first, so that a copy from an earlier move is discarded only once the source has shown that it has the
    // volume.
    const offer = await readMoveOffer(this.#deps, carrier, source, signal);
    await this.#ensureSpace(volume, signal);
    const record = { pool, epoch: epoch + 1, arrivesWith: carrier?.metadata.name ?? '', restored };
    await records.put(id, { ...record, isMade: false });
    const reception = { volume: id, source, offer, tag: receiverTagOf(memberName), isChanging: !isLast };
    const keepsBase = carrier?.spec.standby !== undefined;
    await disks.receive(
      pool,
      { ...reception, keepsBase, ...volumeShapeOf(volume.spec) },
      signal,
      (progress, bytes) => report(`volume ${volume.metadata.name}, ${progress}`, bytes),
    );
    if (!isLast) return;
    const sizeBytes = size === undefined ? undefined : parseBytes(size);
    if (sizeBytes !== undefined) await sizeVolume(disks, pool, id, volume, signal);
    await records.put(id, { ...record, isMade: true, sizeBytes });
  }

  async #ensureSpace(volume: StorageVolume, signal: AbortSignal): Promise<void> {
    const id = volumeIdOf(volume);
    const { epoch = 0 } = volume.status ?? {};
    const record = await this.#deps.records.get(id);
    if (record === undefined) return;
    if (record.isDiscarded !== true) {
      if (record.arrivesWith !== undefined) return;
      if ((record.epoch ?? 0) >= epoch || isStrayVolume(record, volume))
        throw new HostError(
          'InUse',
          `its pool ${record.pool} has a copy ${id} that may be newer than the volume`,
        );
    }
    while (!(await this.#discard(id, record, signal))) await this.#deps.clock.sleep(lookEveryMs, signal);
  }

  /** Returns false if the copy must be checked again later. */
  async #settle(id: string, signal: AbortSignal): Promise<boolean> {
    const { clusterApi, memberName, records, strays } = this.#deps;
    const record = await records.get(id);
    if (record === undefined) return true;
    const named = parseKey(keyOfVolumeId(id));
    const { arrivesWith: name, pool } = record;
    // The instance is read before the volume, because a move ends only after its volumes have followed.
    const carrier =
      (name ?? '') === ''
        ? undefined
        : await clusterApi.get(instances, { ...named, name: name ?? '' }, signal);
    const found = await clusterApi.get(storageVolumes, named, signal);
    const volume = found !== undefined && volumeIdOf(found) === id ? found : undefined;
    if (await this.#deps.disks.isShared(pool))
      return (
        volume?.status?.member !== memberName &&
        !isVolumeOpenedByMoveTarget(carrier?.status?.move, named.name, memberName) &&
        this.#letGo(id, pool, signal)
      );
    const isStray = volume?.status?.member !== memberName && isStrayVolume(record, volume);
    const verdict = isStray
      ? 'unknown'
      : evaluateVolumeCopy(record, volume, carrier?.status?.move, memberName);
    if (verdict === 'keep') {
      strays.set(id, undefined);
      return false;
    }
    if (verdict === 'unknown') return this.#settleStray(id, record, volume, signal);
    const isGone = await this.#discard(id, record, signal);
    if (isGone && name !== undefined) await this.#callOff(volume);
    return isGone;
  }

  async #settleStray(
    id: string,
    record: VolumeRecord,
    volume: StorageVolume | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { isDiscarded, isMounted, strays } = this.#deps;
    const { name, namespace = 'default' } = parseKey(keyOfVolumeId(id));
    if (this.#deps.disks.isBusy(id)) return false;
    const isInUse = await isMounted(record.pool, id, signal);
    if (!isInUse && !isDiscarded(id) && record.isMade && this.#deps.trash.takesStrays()) {
      const isKept = await trashStrayVolume(this.#deps, { id, record, volume }, signal);
      strays.set(id, undefined);
      return isKept && this.#letGo(id, record.pool, signal);
    }
    const reason = volume === undefined ? 'Unknown' : 'PlacedElsewhere';
    strays.set(id, { id, namespace, name, state: isInUse ? 'VolumeInUse' : 'Volume', reason });
    if (isInUse) return false;
    return !isDiscarded(id) || this.#discard(id, record, signal);
  }

  /** Forgets a volume that stays in a shared pool, or in the trash. */
  async #letGo(id: string, pool: string, signal: AbortSignal): Promise<boolean> {
    if ((await this.#deps.disks.remove(id, pool, signal)) !== 'Done') return false;
    await this.#deps.records.remove(id);
    return true;
  }

  /** Ends the transfer, so that the volume's member drops the state that it kept for another incremental pass. */
  async #callOff(volume: StorageVolume | undefined): Promise<void> {
    if (volume?.status?.member === undefined) return;
    using remote = this.#deps.openRemoteSource(volume.status.member, storageVolumes, volume);
    await endTransfer(remote.source, receiverTagOf(this.#deps.memberName));
  }

  /** Returns true once nothing is left of the copy. */
  async #discard(id: string, record: VolumeRecord, signal: AbortSignal): Promise<boolean> {
    const { disks, records, strays } = this.#deps;
    if (record.isDiscarded !== true) await records.put(id, { ...record, isDiscarded: true });
    const removal = await disks.remove(id, record.pool, signal);
    if (removal === 'Unreachable')
      throw new HostError('Unavailable', `removing the copy ${id}: pool ${record.pool} cannot be reached`);
    if (removal !== 'Done') return false;
    await records.remove(id);
    strays.set(id, undefined);
    return true;
  }
}
