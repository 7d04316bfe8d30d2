import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { load } from 'js-yaml';
import { customResourceDefinitions, type CustomResourceDefinition } from '../api/builtin.ts';
import { isJsonObject } from '../base/json-object.ts';
import type { Logger } from '../base/logger.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';

/** The feature level of the release that applied the definition. A leader of an older release leaves it unchanged. */
const levelAnnotation = 'muster.dev/feature-level';
/** The hash of the applied definition. Without it, a field that a later definition removes would go unnoticed. */
const hashAnnotation = 'muster.dev/definition-hash';

export interface SyncCrdsDeps {
  readonly clusterApi: Pick<ClusterApi, 'apply' | 'list'>;
  readonly logger: Logger;
  /** This release's feature level. */
  readonly featureLevel: number;
}

const fieldManager = 'muster-definitions';

/** Reads this release's CRDs. */
export async function readCrds(directory: string): Promise<CustomResourceDefinition[]> {
  const names = (await readdir(directory)).filter((name) => name.endsWith('.yaml')).toSorted();
  const definitions: CustomResourceDefinition[] = [];
  // One file at a time, so that a new leader serves its followers between them.
  for (const name of names) {
    const text = await readFile(path.join(directory, name), 'utf8');
    // `x-muster-ref` and `x-muster-removal` are only for the generator.
    const served = text.replaceAll(/^ *x-muster-(?:ref|removal):\s+(?:none|\{[^}]*\})\n/gm, '');
    definitions.push(load(served) as CustomResourceDefinition); // our own file
  }
  return definitions;
}

export type CrdSync = (
  definitions: readonly CustomResourceDefinition[],
  signal: AbortSignal,
) => Promise<void>;

/**
 * Applies this release's CRDs, reverting changes by an older release or a user. CRDs of a newer release stay, because its
 * members may have written fields that only those describe.
 */
export function createCrdSync({ clusterApi, logger, featureLevel }: SyncCrdsDeps): CrdSync {
  /** The resourceVersions after our last apply. A CRD that is unchanged since need not be applied again. */
  const applied = new Map<string, string | undefined>();
  return async (definitions, signal) => {
    const { items } = await clusterApi.list(customResourceDefinitions, {}, signal);
    const stored = new Map(items.map((item) => [item.metadata.name, item]));
    const sync = async (definition: CustomResourceDefinition): Promise<void> => {
      const { name } = definition.metadata;
      const found = stored.get(name);
      const { resourceVersion: before, annotations } = found?.metadata ?? {};
      if (before !== undefined && before === applied.get(name)) return;
      if (Number(annotations?.[levelAnnotation] ?? 0) > featureLevel) return;
      const desired = withAnnotations(definition, featureLevel);
      // Skip a CRD that is up to date. Applying all of them would keep a new leader busy just when the cluster is
      // waiting for it.
      if (containsAll(found, desired)) {
        applied.set(name, before);
        return;
      }
      const options = { fieldManager, isForced: true };
      const { metadata } = await clusterApi.apply(customResourceDefinitions, desired, options, signal);
      applied.set(name, metadata.resourceVersion);
      if (metadata.resourceVersion === before) return;
      logger.info({ definition: name }, before === undefined ? 'defined a kind' : 'changed a kind');
    };
    // The definitions are applied concurrently, so that their writes share store commits.
    await Promise.all(definitions.map(sync));
  };
}

function withAnnotations(definition: CustomResourceDefinition, level: number): CustomResourceDefinition {
  const { metadata } = definition;
  const hash = sha256Hex(JSON.stringify(definition));
  const annotations = {
    ...metadata.annotations,
    [levelAnnotation]: String(level),
    [hashAnnotation]: hash,
  };
  return { ...definition, metadata: { ...metadata, annotations } };
}

/** Whether every field of `wanted` is in `found` with the same value; lists have to be equally long. */
export function containsAll(found: unknown, wanted: unknown): boolean {
  if (Array.isArray(wanted)) {
    if (!Array.isArray(found) || found.length !== wanted.length) return false;
    return wanted.every((item, index) => containsAll(found[index], item));
  }
  if (!isJsonObject(wanted)) return Object.is(found, wanted);
  return (
    isJsonObject(found) && Object.entries(wanted).every(([name, value]) => containsAll(found[name], value))
  );
}
