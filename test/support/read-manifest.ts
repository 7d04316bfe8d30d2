import { load } from 'js-yaml';
import { readdirSync, readFileSync } from 'node:fs';
import { decodeLeniently } from '../../src/documents/decode-text.ts';
import type { KindDefinition } from '../../src/manifests/kinds.ts';
import { parseDirectory } from '../../src/manifests/sync-directory.ts';

const definitions = readdirSync('crds')
  .filter((name) => name.endsWith('.yaml'))
  .map((name) => load(readFileSync(`crds/${name}`, 'utf8')) as KindDefinition);

/** Reads files as a manifests directory does, in a cluster that has Muster's kinds. */
export function readManifestFiles(files: Readonly<Record<string, Buffer | string>>) {
  const texts = Object.entries(files).map(([file, content]) => ({
    file,
    ...decodeLeniently(Buffer.from(content)),
  }));
  return parseDirectory(texts, definitions, new WeakMap());
}
