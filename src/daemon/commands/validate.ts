import { globSync, readFileSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import type { KubernetesObject } from '../../api/meta.ts';
import { createOfflineValidator } from '../../apiserver/create-offline-validator.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { applyMergePatch } from '../../base/merge-patch.ts';
import { parseDocuments } from '../../documents/parse-yaml.ts';
import { toJson } from '../../documents/to-json.ts';
import { findReleasePaths } from '../run/paths.ts';

/**
 * Reads a JSON list of objects, and prints a JSON list with each object's validation errors in a new cluster. Like `muster
 * init`, it merges an object into an earlier or a default one of the same name.
 */
export async function validateObjects(): Promise<void> {
  const { crds, defaultManifests } = findReleasePaths();
  const objects = (await json(process.stdin)) as readonly JsonObject[]; // from `muster init`
  const kinds = new Set(objects.map((object) => String(object['kind'])));
  const validate = createOfflineValidator(readObjects(crds, kinds));
  // The pool "local" is created from the preseed, not merged into the default.
  const defaults = readObjects(defaultManifests, kinds).filter((object) => object['kind'] !== 'StoragePool');
  const stored = new Map(defaults.map((object) => [identify(object), object]));
  const causes = objects.map((object) => {
    const before = stored.get(identify(object));
    const merged = applyMergePatch(before, object) as JsonObject; // merging into an object yields an object
    stored.set(identify(object), merged);
    return validate(merged, before);
  });
  await new Promise((resolve) => process.stdout.write(JSON.stringify(causes), resolve));
}

/** Parses only the files that mention one of the kinds. */
function readObjects(directory: string, kinds: ReadonlySet<string>): readonly JsonObject[] {
  return globSync(`${directory}/**/*.yaml`).flatMap((file) => {
    const text = readFileSync(file, 'utf8');
    if (![...kinds].some((kind) => text.includes(`kind: ${kind}\n`))) return [];
    return parseDocuments(text, file).map((node) => toJson(node).value as JsonObject); // the release's own files
  });
}

function identify(object: JsonObject): string {
  const { kind, metadata } = object as unknown as KubernetesObject;
  return [kind, metadata.namespace, metadata.name].join('/');
}
