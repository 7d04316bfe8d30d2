import { gitRepositoryLabel } from '../../src/api/cluster/git.ts';
import { parseRepositorySource } from '../../src/api/declared/inventory.ts';
import { gitRepositories } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { manifestAnnotation } from '../../src/api/names.ts';
import { groupOf, refer, type AnyResource, type Reference } from './kinds.ts';

export interface GitSource {
  readonly repository: Reference;
  readonly file: string;
}

/** Returns the repository and the file that the object was applied from. */
export function readGitSource({
  metadata: { labels, annotations },
}: KubernetesObject): GitSource | undefined {
  const [source = '', ...path] = (annotations?.[manifestAnnotation] ?? '').split('/');
  const place = parseRepositorySource(source);
  if (place === undefined || labels?.[gitRepositoryLabel] !== place.name) return undefined;
  return { repository: refer(gitRepositories, place.name, place.namespace), file: path.join('/') };
}

/** Reads `Instance blue/web`, as a repository's status names an object. Returns undefined unless exactly one kind fits. */
export function parseObjectName(text: string, served: readonly AnyResource[]): Reference | undefined {
  const [, kind, namespace, name] = /^(\w+) (?:([a-z0-9-]+)\/)?([^/]+)$/.exec(text) ?? [];
  const fitting = served.filter((one) => one.kind === kind && one.namespaced === (namespace !== undefined));
  const [resource] = fitting;
  const isOneKind = new Set(fitting.map(groupOf)).size === 1;
  return resource === undefined || name === undefined || !isOneKind
    ? undefined
    : refer(resource, name, namespace);
}
