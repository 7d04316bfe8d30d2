import type { Instance } from '../../../src/api/generated/instance.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';

export const observed: readonly Resource<KubernetesObject>[] = [
  kinds.backupRestores,
  kinds.backupSchedules,
  kinds.clusters,
  kinds.gitRepositories,
  kinds.images,
  kinds.instances,
  kinds.instanceSets,
  kinds.members,
  kinds.networkForwards,
  kinds.networkPorts,
  kinds.networks,
  kinds.operations,
  kinds.placementGroups,
  kinds.profiles,
  kinds.snapshots,
  kinds.storagePools,
  kinds.storageVolumes,
  kinds.trashItems,
];

export interface Change<T> {
  readonly atMs: number;
  readonly name: string;
  readonly before: T | undefined;
  readonly after: T | undefined;
}

/** Every state of the observed objects, with its time. No two namespaces have the same name at once, so a name is enough. */
export class Observer {
  /** The latest write to any object, apart from Events and standby copies, for a report that the cluster does not come to rest. */
  lastWrite = { atMs: 0, key: '' };
  readonly #objects = new Map<string, Map<string, KubernetesObject>>();
  readonly #changes = new Map<string, Change<KubernetesObject>[]>();

  note(kind: string, name: string, after: KubernetesObject | undefined, atMs = performance.now()): void {
    const objects = this.#objects.get(kind) ?? new Map<string, KubernetesObject>();
    const changes = this.#changes.get(kind) ?? [];
    const before = objects.get(name);
    if (before?.metadata.resourceVersion === after?.metadata.resourceVersion) return;
    // After a gap in a watch, a deletion and a creation may arrive as one change.
    if (before !== undefined && after !== undefined && before.metadata.uid !== after.metadata.uid)
      changes.push({ atMs, name, before, after: undefined }, { atMs, name, before: undefined, after });
    else changes.push({ atMs, name, before, after });
    if (after === undefined) objects.delete(name);
    else objects.set(name, after);
    this.#objects.set(kind, objects);
    this.#changes.set(kind, changes);
    if (!isOfStandbyCopy(name, before, after)) this.lastWrite = { atMs, key: `${kind} ${name}` };
  }

  /** Takes the result of a new list. */
  replace(kind: string, items: readonly KubernetesObject[]): void {
    const names = new Set(items.map(({ metadata }) => metadata.name));
    for (const name of this.#objects.get(kind)?.keys() ?? [])
      if (!names.has(name)) this.note(kind, name, undefined);
    for (const item of items) this.note(kind, item.metadata.name, item);
  }

  get<T extends KubernetesObject>({ kind }: Resource<T>, name: string): T | undefined {
    return this.#objects.get(kind)?.get(name) as T | undefined;
  }

  list<T extends KubernetesObject>({ kind }: Resource<T>): readonly T[] {
    return [...(this.#objects.get(kind)?.values() ?? [])] as T[];
  }

  listChanges<T extends KubernetesObject>({ kind }: Resource<T>): readonly Change<T>[] {
    return (this.#changes.get(kind) ?? []) as Change<T>[];
  }

  /** The states that the name had at some moment of the interval, in order. Undefined stands for its absence. */
  during<T extends KubernetesObject>(
    resource: Resource<T>,
    name: string,
    fromMs: number,
    untilMs: number,
  ): readonly (T | undefined)[] {
    const own = this.listChanges(resource).filter((change) => change.name === name);
    const inside = own.filter(({ atMs }) => atMs > fromMs && atMs <= untilMs);
    return [own.findLast(({ atMs }) => atMs <= fromMs)?.after, ...inside.map(({ after }) => after)];
  }

  listNames(resource: Resource<KubernetesObject>): readonly string[] {
    return [...new Set(this.listChanges(resource).map(({ name }) => name))];
  }
}

/** Standby copies go on in a cluster at rest. */
function isOfStandbyCopy(
  name: string,
  before: KubernetesObject | undefined,
  after: KubernetesObject | undefined,
): boolean {
  const copyOf = (object: unknown): string => {
    const { copy, next } = (object as Instance | undefined)?.status?.standby ?? {};
    return `${copy?.serial} ${next?.serial}`;
  };
  return name.includes('.standby-') || copyOf(before) !== copyOf(after);
}
