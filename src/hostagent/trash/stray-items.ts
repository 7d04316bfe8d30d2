import type { Member, MemberStatusStray, MemberStatusStrayVolume } from '../../api/generated/member.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { listStrayIdsToDiscard } from '../../api/healing/strays.ts';
import { nameDiskOf, volumeName } from '../../api/storage/disk-names.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { wasTrashedBySameHealing } from '../../api/storage/trash-companions.ts';
import { isStrayItem, readManifest } from '../../api/storage/trash.ts';
import { dropTrashItem } from '../../workflows/drop-trash-item.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { ownerOfVolume } from '../shared/instance-names.ts';
import { evaluateStray } from '../instance/strays/evaluate-stray.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { DiskOwner } from './build-item.ts';
import { createItem } from './create-item.ts';

/** This host's own copy of a stray's TrashItem, which outlives a recovery of the database. */
export interface StrayRecord {
  readonly item: TrashItem;
  /** The whole object, for `muster stray adopt`. */
  readonly manifest: string;
  readonly reason: MemberStatusStray['reason'];
}

interface StrayItemsDeps extends Pick<AgentTools, 'clusterApi' | 'events' | 'memberName'> {
  readonly records: RecordStore<StrayRecord>;
  readonly disks: Pick<InstanceDisks, 'changeSnapshot' | 'has' | 'isBusy'>;
  readonly members: Pick<Informer<Member>, 'get'>;
  readonly trash: Pick<Informer<TrashItem>, 'list'>;
  readonly onChange: (disk: string) => void;
}

/** No event signals that a stray's name is reused on another member. */
const later: WorkResult = { recheckMs: 60_000 };

/** The strays of this host that are in the trash. They stay in the Member's status, and can be adopted or discarded from there. */
export class StrayItems {
  readonly #deps: StrayItemsDeps;

  constructor(deps: StrayItemsDeps) {
    this.#deps = deps;
  }

  add({ apiVersion, kind, metadata, spec }: TrashItem, owner: DiskOwner): Promise<void> {
    // Only what is needed to create the item again.
    const { name, namespace = '', finalizers = [] } = metadata;
    const item = { apiVersion, kind, metadata: { name, namespace, finalizers }, spec };
    const reason = [nameDiskOf(owner), owner.metadata.uid].includes(item.spec.disk)
      ? 'Unknown'
      : 'PlacedElsewhere';
    return this.#put({ item, manifest: JSON.stringify(owner), reason });
  }

  async list(): Promise<{
    readonly instances: MemberStatusStray[];
    readonly volumes: MemberStatusStrayVolume[];
  }> {
    const all = await this.#readAll();
    const roots = all.filter(({ item }) => item.spec.of.kind === 'Instance');
    const alone = all.filter(
      (one) => !roots.includes(one) && !roots.some((root) => wasTrashedBySameHealing(root.item, one.item)),
    );
    const describe = ({ item: { spec } }: StrayRecord) => ({
      id: spec.disk,
      namespace: spec.of.namespace,
      name: spec.of.name,
      inTrash: true,
    });
    return {
      instances: roots.map((one) => ({
        ...describe(one),
        state: 'Stopped',
        reason: one.reason,
        manifest: one.manifest,
      })),
      volumes: alone.map((one) => ({
        ...describe(one),
        state: 'Volume',
        reason: one.reason === 'Replaced' ? 'Unknown' : one.reason,
      })),
    };
  }

  async reconcile(disk: string, signal: AbortSignal): Promise<WorkResult | undefined> {
    const deps = this.#deps;
    const { clusterApi, disks, memberName, members, records } = deps;
    const record = await records.get(disk);
    if (record === undefined) return undefined;
    const { spec } = record.item;
    const stored = this.#findStored(disk);
    const current = await clusterApi.get<DiskOwner>(snapshotSources[spec.of.kind], spec.of, signal);
    const isAdopted = current !== undefined && nameDiskOf(current) === disk;
    if (isAdopted || !(await disks.has(spec.pool, disk, signal))) {
      // This erases nothing, because the disk has an owner.
      if (isAdopted && stored !== undefined) await dropTrashItem(deps, stored, undefined, signal);
      if (
        isAdopted &&
        (current.status?.member ?? memberName) !== memberName &&
        !(await this.#rename(record, signal))
      )
        return { recheckMs: 500 };
      await records.remove(disk);
      deps.onChange(disk);
      return undefined;
    }
    if (stored === undefined)
      await createItem(clusterApi, { ...record.item, spec: { ...spec, member: memberName } }, signal);
    else if (listStrayIdsToDiscard(members.get(memberName)).includes(disk))
      await this.#discard(stored, signal);
    // A renamed disk cannot be adopted in place, which clients try for the other reasons.
    if (record.reason === 'PlacedElsewhere') return later;
    const facts = { uid: readManifest(record.item).metadata.uid, isDeleted: false, isDiscarded: false };
    const { reason } = evaluateStray(facts, current);
    if (reason !== record.reason) await this.#put({ ...record, reason });
    return later;
  }

  /** Another member's copy was adopted, so this one must free the name. Returns false while that is under way. */
  async #rename({ item, manifest }: StrayRecord, signal: AbortSignal): Promise<boolean> {
    const { disks, memberName } = this.#deps;
    const { disk: volume, pool } = item.spec;
    const to = volumeName(ownerOfVolume(volume), `${volume} ${memberName} ${item.spec.erasedAt}`);
    if (disks.isBusy(volume)) return false;
    if (await disks.has(pool, volume, signal)) {
      disks.changeSnapshot(
        pool,
        { action: 'renameVolume', volume, to },
        { doing: 'renaming a stray', wake: () => undefined },
      );
      return false;
    }
    const metadata = { ...item.metadata, name: item.metadata.name.slice(0, -8) + to.slice(-8) };
    await this.#put({
      item: { ...item, metadata, spec: { ...item.spec, disk: to } },
      manifest,
      reason: 'PlacedElsewhere',
    });
    return true;
  }

  async #discard(root: TrashItem, signal: AbortSignal): Promise<void> {
    const all = this.#deps.trash.list();
    const isOnlyOwn = (item: TrashItem): boolean =>
      wasTrashedBySameHealing(root, item) &&
      !all.some((other) => other !== root && wasTrashedBySameHealing(other, item));
    if (root.metadata.deletionTimestamp !== undefined) return;
    for (const item of [...all.filter(isOnlyOwn), root])
      await dropTrashItem(this.#deps, item, undefined, signal);
  }

  #findStored(disk: string): TrashItem | undefined {
    const { memberName, trash } = this.#deps;
    return trash
      .list()
      .find((one) => isStrayItem(one) && one.spec.disk === disk && one.spec.member === memberName);
  }

  async #readAll(): Promise<readonly StrayRecord[]> {
    const { records } = this.#deps;
    // An unreadable record must not keep the member from reporting. Its item still names the disk.
    const all = await Promise.all(
      (await records.list()).map((disk) => records.get(disk).catch(() => undefined)),
    );
    return all.filter((one) => one !== undefined);
  }

  async #put(record: StrayRecord): Promise<void> {
    await this.#deps.records.put(record.item.spec.disk, record);
    this.#deps.onChange(record.item.spec.disk);
  }
}
