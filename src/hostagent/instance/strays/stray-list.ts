import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../../api/generated/instance.ts';
import type { MemberStatusStray } from '../../../api/generated/member.ts';

/** The strays: the instances on this host that the cluster has not placed here. The member agent reports them. */
export interface StrayList {
  /** Replaces the strays recorded under a name. */
  set(hostName: string, strays: readonly MemberStatusStray[]): void;
  /** Whether the name has strays, or is suspected to. */
  has(hostName: string): boolean;
  /** For a disk that this host has no record of. It holds until the name is checked. */
  suspect(hostName: string): void;
  /** Called at startup with the names on this host that belong to no placed instance, and so have to be checked. */
  expect(hostNames: readonly string[]): void;
  noteChecked(hostName: string): void;
  /** Whether all expected names have been checked. */
  isComplete(): boolean;
  list(): readonly MemberStatusStray[];
  /** Returns the running strays, whose networks keep serving them. */
  listRunning(): readonly Instance[];
  subscribe(changed: () => void): void;
}

/** Starts with the strays that were reported before, so that those that still exist are not reported as new. */
export function createStrayList(
  before: readonly (readonly [hostName: string, stray: MemberStatusStray])[],
): StrayList {
  const known = new Map<string, readonly MemberStatusStray[]>();
  for (const [hostName, stray] of before) known.set(hostName, [...(known.get(hostName) ?? []), stray]);
  const suspected = new Set<string>();
  const watchers = new Set<() => void>();
  const notify = (): void => {
    for (const report of watchers) report();
  };
  let unchecked: Set<string> | undefined;
  const list = (): readonly MemberStatusStray[] =>
    [...known.values()].flat().toSorted((a, b) => (a.id < b.id ? -1 : 1));
  return {
    set(hostName, strays) {
      suspected.delete(hostName);
      if (isDeepStrictEqual(known.get(hostName) ?? [], strays)) return;
      if (strays.length === 0) known.delete(hostName);
      else known.set(hostName, strays);
      notify();
    },
    expect(hostNames) {
      unchecked = new Set(hostNames);
      if (unchecked.size === 0) notify();
    },
    noteChecked(hostName) {
      if (unchecked?.delete(hostName) === true && unchecked.size === 0) notify();
    },
    isComplete: () => unchecked?.size === 0,
    has: (hostName) => known.has(hostName) || suspected.has(hostName),
    suspect: (hostName) => void suspected.add(hostName),
    list,
    listRunning: () =>
      list()
        .filter(({ manifest, state }) => state === 'Running' && manifest !== undefined)
        .map(({ manifest = '' }) => JSON.parse(manifest) as Instance), // this host wrote the manifest
    subscribe: (changed) => void watchers.add(changed),
  };
}
