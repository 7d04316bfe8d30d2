import type { ResourceKind } from './resource-kind.ts';

/** The kinds that are currently served. */
export interface KindRegistry {
  find(group: string, version: string, plural: string): ResourceKind | undefined;
  /** All kinds, in the order of discovery: groups by name, versions best first. The array's identity changes only when they do. */
  list(): readonly ResourceKind[];
  /** Calls back after each change. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
  close(): void;
}

/** Yields one version of each stored kind, for work that visits all stored objects. */
export function* storedKinds(registry: KindRegistry): Generator<ResourceKind> {
  const seen = new Set<string>();
  for (const kind of registry.list()) {
    if (kind.served.view !== undefined || seen.has(kind.prefix)) continue;
    seen.add(kind.prefix);
    yield kind;
  }
}
