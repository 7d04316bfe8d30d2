import assert from 'node:assert/strict';
import { events } from '../../../src/api/builtin.ts';
import { instances, snapshots } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { eventually } from '../eventually.ts';
import type { SimMembers } from '../members/sim-members.ts';

interface Write {
  readonly kind: string;
  /** Begins the names of the instance's Snapshots and Events. */
  readonly instance: string;
  readonly revision: number;
}

interface Start {
  readonly revision: number;
  readonly at: string;
}

export interface Round {
  /** The kind of each written object, in order. */
  readonly writes: readonly string[];
  /** When the round after it began. */
  readonly nextAt: string;
}

/** Creates instances with standby copies, and returns the second round of each. The first one also chooses the member. */
export async function observeStandbyRounds(
  sim: SimMembers,
  count: number,
  everySeconds: number,
): Promise<readonly Round[]> {
  const names = Array.from({ length: count }, (_none, index) => `copied-${index}`);
  const writes: Write[] = [];
  const starts = new Map<string, Start>();
  const stop = new AbortController();
  async function follow<T extends KubernetesObject>(
    resource: Resource<T>,
    see?: (object: T) => void,
  ): Promise<void> {
    const { resourceVersion } = await sim.api.list(resource, {}, stop.signal);
    for await (const event of sim.api.watch(resource, { resourceVersion }, stop.signal)) {
      if (event.type === 'BOOKMARK') continue;
      const { metadata } = event.object;
      const [instance = ''] = metadata.name.split('.');
      writes.push({ kind: resource.kind, instance, revision: Number(metadata.resourceVersion) });
      see?.(event.object);
    }
  }
  const watches = Promise.allSettled([
    follow(snapshots),
    follow(events),
    follow(instances, ({ metadata, status }) => {
      const next = status?.standby?.next;
      const key = `${metadata.name} ${next?.serial ?? 0}`;
      if (next !== undefined && !starts.has(key))
        starts.set(key, { revision: Number(metadata.resourceVersion), at: next.at });
    }),
  ]);
  const findStart = (name: string, serial: number): Start =>
    starts.get(`${name} ${serial}`) ?? assert.fail(`${name} has not begun round ${serial}`);
  try {
    for (const name of names)
      await sim.create(instances, name, { image: 'busybox', standby: { everySeconds } });
    await eventually('third round', 90_000 + 3_000 * everySeconds, () =>
      Promise.resolve(names.map((name) => findStart(name, 3))),
    );
  } finally {
    stop.abort();
    await watches;
  }
  return names.map((name) => {
    const from = findStart(name, 2);
    const to = findStart(name, 3);
    const own = writes
      .filter(
        ({ instance, revision }) => instance === name && revision >= from.revision && revision < to.revision,
      )
      .toSorted((a, b) => a.revision - b.revision);
    return { writes: own.map(({ kind }) => kind), nextAt: to.at };
  });
}
