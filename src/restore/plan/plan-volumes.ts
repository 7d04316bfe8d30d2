import { isMemberInGroups } from '../../api/access/restriction.ts';
import { isDrillNamespace } from '../../api/cluster/drill.ts';
import { findCondition } from '../../api/conditions.ts';
import { volumeSpecForImport } from '../../api/formats/export-index.ts';
import { instances, profiles, restrictions, storageVolumes } from '../../api/generated/resources.ts';
import type { RestrictionSpec } from '../../api/generated/restriction.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { identityOf } from '../../api/identity.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { restrictionName } from '../../api/names.ts';
import { nameInPool } from '../../api/storage/name-in-pool.ts';
import { listWriters } from '../../api/storage/volume-writers.ts';
import { findObject, selectKind } from '../kinds.ts';
import { listVolumeNames } from './adapt-spec.ts';
import { buildRestoredDiskMetadata } from './restored-metadata.ts';
import {
  findItem,
  isOnline,
  listFreeBytes,
  type RestorePlanFacts,
  type PlannedDisk,
} from './restore-plan.ts';

/** Decides, once for each volume of the backup, whether it is created, copied, overwritten or left alone. */
export class VolumePlanner {
  readonly planned: PlannedDisk<StorageVolume>[] = [];
  readonly notes: string[] = [];
  /** The existing volumes that are in the restore's scope, and stay as they are. */
  readonly leftAlone: string[] = [];
  /** Maps each volume's name in the backup to its name in the target namespace. */
  readonly names = new Map<string, string>();
  readonly #facts: RestorePlanFacts;
  /** The instances that the restore stops and overwrites. */
  readonly #overwritten: ReadonlySet<string>;

  constructor(facts: RestorePlanFacts, overwritten: ReadonlySet<string>) {
    this.#facts = facts;
    this.#overwritten = overwritten;
  }

  /** Plans the volumes of an instance. Returns the member that has them, which is `member` if that is given. */
  planAttached(instance: string, volumes: readonly string[], member: string | undefined): string | undefined {
    // A drill restores an instance's dependencies first, and they may share a volume with it.
    const { keepVolumes = isDrillNamespace(this.#facts.namespace) } = this.#facts.request;
    const isLeftAlone = (name: string): boolean =>
      this.#facts.request.trashItem === undefined
        ? keepVolumes
        : findObject(this.#facts.contents.objects, storageVolumes, name) === undefined;
    const kept = volumes.filter(
      (name) => isLeftAlone(name) && !this.names.has(name) && this.#find(name) !== undefined,
    );
    for (const name of kept) {
      this.names.set(name, name);
      this.leftAlone.push(name);
      this.notes.push(`volume ${name} is attached as it is now`);
    }
    const locate = (): string | undefined =>
      volumes.map((name) => this.#locate(name)).find((one) => one !== undefined);
    for (const name of volumes.filter((one) => !this.names.has(one))) {
      const original = findObject(this.#facts.contents.objects, storageVolumes, name);
      if (original === undefined && this.#facts.request.trashItem !== undefined)
        throw new Error(`instance ${instance} needs volume ${name}; restore or create that first`);
      if (original === undefined)
        throw new Error(
          `the backup lacks volume ${name} of instance ${instance}; create it, and pass --keep-volumes`,
        );
      const target = this.#chooseName(name, instance);
      const source = this.#facts.request.trashItem === undefined ? 'backup' : 'trash item';
      if (target !== name)
        this.notes.push(`volume ${name} exists, so its ${source} is restored as ${target}`);
      this.#add(original, target, member ?? locate());
    }
    return member ?? locate();
  }

  /** Plans a volume that no restored instance uses. */
  planAlone(original: StorageVolume): void {
    const { of, to, overwrite = false, keepVolumes = false } = this.#facts.request;
    const name = to?.name ?? original.metadata.name;
    if (this.#find(name) === undefined || (overwrite && !keepVolumes)) this.#add(original, name, to?.member);
    else if (of.kind === 'Namespace') {
      this.leftAlone.push(name);
      this.notes.push(`volume ${name} exists, and is left as it is`);
    } else throw new Error(`volume ${name} already exists; pass --as NEW or --overwrite`);
  }

  #find(name: string | undefined): StorageVolume | undefined {
    return findObject(this.#facts.present, storageVolumes, name);
  }

  #locate(former: string): string | undefined {
    const name = this.names.get(former);
    const planned = this.planned.find(({ object }) => object.metadata.name === name);
    const { scope, member } = (planned?.original ?? this.#find(name))?.status ?? {};
    return scope === 'Cluster' ? undefined : (planned?.member ?? member);
  }

  #chooseName(name: string, instance: string): string {
    const { of, to, overwrite = false } = this.#facts.request;
    const [original, existing] = [
      findObject(this.#facts.contents.objects, instances, of.name),
      findObject(this.#facts.present, instances, instance),
    ].map((one) => one && identityOf(one.metadata));
    // An instance that was renamed since gets its own volumes back, and no copies.
    const isRenamed = (to?.name ?? of.name) !== of.name && original !== existing;
    if (this.#find(name) === undefined || (overwrite && !isRenamed)) return name;
    const base = `${instance}-${name}`.slice(0, 58).replace(/[-.]+$/, '');
    if (overwrite && this.#listUsers(base).some(({ metadata }) => metadata.name === instance)) return base;
    const taken = new Set([
      ...selectKind([...this.#facts.present, ...this.#facts.contents.objects], storageVolumes).flatMap(
        (one) => [one.metadata.name, nameInPool(one)],
      ),
      ...this.names.values(),
    ]);
    let free = base;
    for (let count = 2; taken.has(free); count += 1) free = `${base}-${count}`;
    return free;
  }

  #listUsers(volume: string) {
    const { present } = this.#facts;
    return selectKind(present, instances).filter(({ spec }) =>
      listVolumeNames(spec, (name) => findObject(present, profiles, name)).includes(volume),
    );
  }

  #add(original: StorageVolume, name: string, wanted: string | undefined): void {
    const facts = this.#facts;
    const item = findItem(facts, original);
    const existing = this.#find(name);
    if (item === undefined && original.status?.path !== undefined)
      throw new Error(
        `the backup lacks the content of volume ${original.metadata.name}; choose another backup with --id, or create the volume and pass --keep-volumes`,
      );
    this.names.set(original.metadata.name, name);
    if (existing !== undefined) {
      if (item === undefined) return;
      this.#checkOverwrite(original, existing);
      const { spec, status } = existing;
      this.planned.push({
        object: existing,
        original,
        item,
        existing,
        pool: spec.pool,
        member: status?.member,
      });
      return;
    }
    const { to, isolated = false } = facts.request;
    const pool = to?.pool ?? original.spec.pool;
    const member = item && (wanted ?? this.#chooseMember(original, pool));
    // If a Restriction forbids naming a member in the spec, the restore passes the member in the status instead.
    const mayTarget =
      to?.member !== undefined || (this.#findRestriction() ?? { targets: true }).targets === true;
    const spec = {
      ...volumeSpecForImport(original.spec),
      ...(this.#hasSeveralWriters(original) && { shared: true }),
      pool,
      member: mayTarget ? member : undefined,
      ...(name === original.metadata.name && {
        volumeName: original.spec.volumeName,
        restore: original.spec.restore,
      }),
      ...(isolated && { snapshots: undefined }),
    };
    const metadata = buildRestoredDiskMetadata(facts, original, name);
    const object = { apiVersion: original.apiVersion, kind: original.kind, metadata, spec };
    this.planned.push({ object, original, item, existing, pool, member });
  }

  /** A volume of an earlier release had no need to declare that. */
  #hasSeveralWriters({ metadata, spec }: StorageVolume): boolean {
    const { objects } = this.#facts.contents;
    const getProfile = (name: string) => findObject(objects, profiles, name);
    return (
      (spec.contentType ?? 'filesystem') === 'filesystem' &&
      listWriters(metadata.name, selectKind(objects, instances), getProfile).length > 1
    );
  }

  #chooseMember({ status }: StorageVolume, pool: string): string | undefined {
    const isAllowed = (name: string | undefined): boolean =>
      isMemberInGroups(
        this.#facts.members.find(({ metadata }) => metadata.name === name),
        this.#findRestriction()?.clusterGroups,
      );
    if (isOnline(this.#facts, status?.member) && isAllowed(status?.member)) return status?.member;
    return [...listFreeBytes(this.#facts, pool)]
      .filter(([name]) => isAllowed(name))
      .toSorted(([, a], [, b]) => b - a)[0]?.[0];
  }

  #findRestriction(): RestrictionSpec | undefined {
    return findObject(this.#facts.present, restrictions, restrictionName)?.spec;
  }

  #checkOverwrite(original: StorageVolume, existing: StorageVolume): void {
    const { name } = existing.metadata;
    const fail = (cause: string): never => {
      throw new Error(`volume ${name} cannot be overwritten: ${cause}`);
    };
    if ((original.spec.contentType ?? 'filesystem') !== (existing.spec.contentType ?? 'filesystem'))
      fail('its content type differs from the backup');
    // A swap needs no former content, and stops the volume's users by itself.
    if (
      this.#facts.maySwap === true &&
      (this.#facts.request.of.kind === 'StorageVolume' ||
        this.#listUsers(name).every(({ metadata }) => this.#overwritten.has(metadata.name)))
    )
      return;
    if (existing.status?.path === undefined) fail('it has no content yet; delete it first');
    const isMemberGone = !this.#facts.members.some(
      ({ metadata }) => metadata.name === existing.status?.member,
    );
    if (
      findCondition(existing.status, 'Ready')?.reason === 'Gone' ||
      (isMemberGone && existing.status?.scope !== 'Cluster')
    )
      fail(
        'its content is lost; run "muster backup restore" without a selection, which brings back lost disks',
      );
    const others = this.#listUsers(name).filter(({ metadata }) => !this.#overwritten.has(metadata.name));
    const running = others.find((one) => shouldRun(one) && one.status?.member !== undefined);
    if (this.#facts.request.of.kind !== 'StorageVolume' && others[0] !== undefined)
      fail(
        `instance ${others[0].metadata.name} also uses it; pass --keep-volumes, or restore it with --volume`,
      );
    if (running !== undefined) fail(`instance ${running.metadata.name} uses it; stop that first`);
  }
}
