import { globSync } from 'node:fs';
import path from 'node:path';
import { isApiError } from '../../api/api-error.ts';
import { customResourceDefinitions, secrets, type CustomResourceDefinition } from '../../api/builtin.ts';
import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import { parseDocuments } from '../../documents/parse-yaml.ts';
import { readTextFile } from '../../documents/read-text.ts';
import { toJson } from '../../documents/to-json.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { buildRuleOfCustomKind, exportRules, omittedKinds, type ExportRule } from './kind-rules.ts';

/** An object, and the rule of its kind. */
export interface ExportItem {
  readonly rule: ExportRule;
  readonly object: KubernetesObject;
}

export interface ClusterContents {
  readonly items: readonly ExportItem[];
  /** False if the user may not list Secrets, which only an export without them tolerates. */
  readonly hasSecrets: boolean;
}

type Connection = Pick<ClusterConnection, 'clusterApi' | 'signal'>;

/** Lists every kind that is exported. Throws if one is forbidden, so that no export is silently partial. */
export async function readCluster(connection: Connection, needsSecrets: boolean): Promise<ClusterContents> {
  const definitions = await listIfAllowed(connection, customResourceDefinitions);
  const items: ExportItem[] = [];
  const forbidden: string[] = [];
  for (const rule of listRules(definitions ?? [])) {
    const { apiVersion, kind, plural } = rule.resource;
    const objects = await listIfAllowed(connection, rule.resource);
    if (objects === undefined) forbidden.push(plural);
    // The items of a list of a built-in kind do not name their kind.
    for (const object of objects ?? []) items.push({ rule, object: { ...object, apiVersion, kind } });
  }
  if (forbidden.some((plural) => needsSecrets || plural !== secrets.plural))
    throw new Error(
      `nothing was exported: you may not list these in the whole cluster: ${forbidden.join(', ')}; ask an administrator`,
    );
  return { items, hasSecrets: forbidden.length === 0 };
}

async function listIfAllowed<T extends KubernetesObject>(
  { clusterApi, signal }: Connection,
  resource: Resource<T>,
): Promise<readonly T[] | undefined> {
  try {
    return (await clusterApi.list(resource, {}, signal)).items;
  } catch (error) {
    if (isApiError(error, 'Forbidden')) return undefined;
    throw error;
  }
}

function listRules(definitions: readonly CustomResourceDefinition[]): readonly ExportRule[] {
  const ofDefinitions = definitions.flatMap(({ spec: { group, names, scope, versions } }) => {
    const { kind, plural } = names;
    if (group === musterGroup) {
      if (omittedKinds.has(kind)) return [];
      const known = exportRules.find(({ resource }) => resource.kind === kind);
      if (known !== undefined) return [known];
      throw new Error(
        `nothing was exported: this program does not know the kind ${kind}; use the cluster's release`,
      );
    }
    const served = versions.filter((version) => version.served);
    const version = served.find(({ storage }) => storage) ?? served[0];
    if (version === undefined) return [];
    const apiVersion = `${group}/${version.name}`;
    return [buildRuleOfCustomKind({ apiVersion, kind, plural, namespaced: scope === 'Namespaced' })];
  });
  const builtIn = exportRules.filter(({ resource }) => !resource.apiVersion.startsWith(`${musterGroup}/`));
  return [...builtIn, ...ofDefinitions];
}

/** Returns the objects that this release gives a new cluster. */
export async function readDefaultObjects(): Promise<readonly KubernetesObject[]> {
  const files = globSync('*.yaml', { cwd: defaultsDirectory() }).toSorted();
  const documents = await Promise.all(
    files.map(async (file) => parseDocuments(await readTextFile(path.join(defaultsDirectory(), file)), file)),
  );
  return documents.flat().map((node) => toJson(node).value as KubernetesObject); // the release's own files
}

function defaultsDirectory(): string {
  return path.join(findReleaseRoot(import.meta.url), 'manifests', 'default');
}
