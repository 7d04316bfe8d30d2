// The merge rules of kubectl. client-node has them too, but loading it takes longer than the rest of a command.
import { asObject, isJsonObject } from '../../base/json-object.ts';

export interface KubeconfigDocument {
  readonly content: unknown;
  /** The file's directory, against which relative paths are resolved. */
  readonly directory: string;
}

/** An entry of `clusters`, `contexts` or `users` as it is written. */
export interface KubeconfigEntry {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly directory: string;
}

export interface MergedKubeconfig {
  readonly currentContext: string | undefined;
  readonly clusters: ReadonlyMap<unknown, KubeconfigEntry>;
  readonly contexts: ReadonlyMap<unknown, KubeconfigEntry>;
  readonly users: ReadonlyMap<unknown, KubeconfigEntry>;
}

/** The first document that has a name, or a current context, wins. Entries are validated only when they are used. */
export function mergeKubeconfigs(documents: readonly KubeconfigDocument[]): MergedKubeconfig {
  return {
    currentContext: documents
      .map(({ content }) => asObject(content)['current-context'])
      .find((name): name is string => typeof name === 'string' && name !== ''),
    clusters: mergeEntries(documents, 'cluster'),
    contexts: mergeEntries(documents, 'context'),
    users: mergeEntries(documents, 'user'),
  };
}

function mergeEntries(documents: readonly KubeconfigDocument[], kind: string): Map<unknown, KubeconfigEntry> {
  const entries = new Map<unknown, KubeconfigEntry>();
  for (const { content, directory } of documents) {
    for (const { name, [kind]: fields } of listNamed(content, `${kind}s`)) {
      if (!entries.has(name)) entries.set(name, { fields: asObject(fields), directory });
    }
  }
  return entries;
}

export function listNamed(parent: unknown, field: string): readonly KubeconfigEntry['fields'][] {
  const list = asObject(parent)[field];
  return Array.isArray(list) ? list.filter(isJsonObject).filter(({ name }) => (name ?? '') !== '') : [];
}
