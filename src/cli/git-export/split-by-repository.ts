import { configMaps } from '../../api/builtin.ts';
import {
  inventoryIdOf,
  inventoryName,
  parseInventory,
  type InventoryEntry,
} from '../../api/declared/inventory.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import { listBootstrapObjects, siteRepository } from '../init/git/plan-repository.ts';
import { isKind } from './kind-rules.ts';

/** Two sources must not declare one object, so an export has either a repository or its objects. */
export interface RepositorySplit {
  /** The repositories that describe the cluster itself. The export replaces them. */
  readonly replaced: readonly GitRepository[];
  /** The other repositories, which bring their objects to a new cluster. */
  readonly kept: readonly GitRepository[];
  readonly isLeftOut: (object: KubernetesObject) => boolean;
}

export function splitByRepository(all: readonly KubernetesObject[]): RepositorySplit {
  const maps = new Map(all.filter((one) => isKind(one, configMaps)).map((one) => [keyOf(one), one]));
  const listDeclared = (repository: GitRepository): readonly InventoryEntry[] => {
    const inventory = parseInventory(maps.get(formatKey(inventoryName(inventoryIdOf(repository)))));
    // Objects that have left the directory are listed under a pseudo file.
    return [...inventory].flatMap(([file, entries]) => (file === '(vanished)' ? [] : entries));
  };
  const isSite = (repository: GitRepository): boolean => keyOf(repository) === formatKey(siteRepository);
  const describesCluster = (repository: GitRepository): boolean =>
    isSite(repository) ||
    listDeclared(repository).some(
      (entry) => entry.namespace === undefined || identifyEntry(entry) === identify(repository),
    );
  const repositories = all.filter((one) => isKind(one, gitRepositories));
  const replaced = repositories.filter(describesCluster);
  const kept = repositories.filter((one) => !replaced.includes(one));
  const leftOut = new Set([
    ...replaced.map(identify),
    ...(repositories.some(isSite) ? listBootstrapObjects().map(identify) : []),
    ...kept.flatMap(listDeclared).map(identifyEntry),
  ]);
  return { replaced, kept, isLeftOut: (object) => leftOut.has(identify(object)) };
}

/** Returns a key that is the same for all versions of a kind. */
export function identify({ apiVersion, kind, metadata }: KubernetesObject): string {
  return identifyEntry({ apiVersion, kind, ...metadata });
}

function identifyEntry({ apiVersion, kind, namespace = '', name }: InventoryEntry): string {
  return [apiVersion.replace(/[^/]*$/, ''), kind, namespace, name].join(' ');
}
