import * as kinds from '../../../src/api/generated/resources.ts';
import { readTrashDiskName } from '../../../src/api/storage/trash.ts';
import { observed, type Observer } from '../record/observer.ts';
import type { PoolEntry } from '../record/read-pools.ts';
import type { Violation } from '../record/recording.ts';

interface Hosts {
  readonly entries: readonly PoolEntry[];
  readonly defined: readonly string[];
  readonly hasLostCluster: boolean;
}

type Problem = Omit<Violation, 'guarantee'>;

/** Guarantee 7, for a cluster at rest: no disk, address, finalizer or claim is left without its owner. */
export function checkLeftovers(observer: Observer, hosts: Hosts): readonly Problem[] {
  const instances = observer.list(kinds.instances);
  const strays = observer
    .list(kinds.members)
    .flatMap(({ status }) => [...(status?.strays ?? []), ...(status?.strayVolumes ?? [])]);
  const isStray = (name: string): boolean => strays.some((stray) => name.includes(`_${stray.name}`));
  // back-up.md: a shared pool keeps the snapshots that users took after the backup.
  const isKept = (name: string): boolean =>
    hosts.hasLostCluster && /^shared: .*@(?!.*\.backup-tmp-)/.test(name);
  const isOn = (member: string, name: string): boolean =>
    observer.get(kinds.instances, name)?.status?.member === member;
  const report = (rule: string, names: readonly string[]): Problem[] =>
    names.length === 0
      ? []
      : [{ rule, message: `left behind without an owner (${rule}): ${names.join(', ')}` }];
  return [
    ...report(
      'disk',
      listUnowned(observer, hosts.entries).filter((name) => !isStray(name) && !isKept(name)),
    ),
    ...report(
      'definition',
      hosts.defined.filter(
        (one) => !isOn(one.split(':')[0] ?? '', one.split('_').at(-1) ?? '') && !isStray(one),
      ),
    ),
    ...report(
      'claim',
      instances
        .filter(
          ({ status }) =>
            status?.claim !== undefined &&
            observer.get(kinds.operations, status.operation?.name ?? '') === undefined,
        )
        .map(({ metadata, status }) => `${metadata.name} by ${status?.claim?.holder}`),
    ),
    ...report(
      'address',
      observer
        .list(kinds.networkPorts)
        .filter(
          ({ metadata }) => !instances.some((one) => one.metadata.uid === metadata.ownerReferences?.[0]?.uid),
        )
        .map(({ metadata }) => metadata.name),
    ),
    ...report(
      'finalizer',
      observed
        .flatMap((resource) => observer.list(resource))
        .filter(({ metadata }) => metadata.deletionTimestamp !== undefined)
        // undo-a-mistake.md: a deleted pool stays for its items.
        .filter(
          ({ kind, metadata }) =>
            kind !== 'StoragePool' ||
            observer.list(kinds.trashItems).every(({ spec }) => spec.pool !== metadata.name),
        )
        .map(({ kind, metadata }) => `${kind} ${metadata.name}`),
    ),
  ];
}

/** A host names a disk `[standbyN_][volume_]NAMESPACE_NAME_HASH[@SNAPSHOT]`. */
function listUnowned(observer: Observer, entries: readonly PoolEntry[]): readonly string[] {
  const seen = new Set<string>();
  const inTrash = observer
    .list(kinds.trashItems)
    .map((item) => `${item.spec.member ?? 'shared'} ${readTrashDiskName(item)}`);
  return entries.flatMap(({ member, name: entry }) => {
    if (inTrash.includes(`${member} ${entry.split('@')[0]}`)) return [];
    const [, standby, volume, name = '', snapshot] =
      /^(standby\d_)?(volume_)?[^_]+_([^_]+)_[^@]*(?:@(.*))?$/.exec(entry) ?? [];
    const owner =
      volume === undefined ? observer.get(kinds.instances, name) : observer.get(kinds.storageVolumes, name);
    const key = `${standby} ${volume} ${name} ${snapshot}`;
    const isFirst = !seen.has(key);
    seen.add(key);
    const isOwned =
      standby === undefined
        ? owner !== undefined &&
          [owner.status?.member, 'shared'].includes(member) &&
          (snapshot === undefined || hasSnapshot(observer, name, snapshot))
        : owner !== undefined &&
          observer.list(kinds.instances).some(({ status }) => status?.standby?.member === member);
    return isOwned && isFirst ? [] : `${member}: ${entry}`;
  });
}

/** A snapshot keeps its name on the host when its instance is renamed. */
function hasSnapshot(observer: Observer, owner: string, onHost: string): boolean {
  const ending = (name: string): string | undefined => name.split('.').at(-1);
  const wanted = ending(onHost.replace(/_[^_]*$/, ''));
  return observer
    .list(kinds.snapshots)
    .some(({ metadata, spec }) => spec.of.name === owner && ending(metadata.name) === wanted);
}
