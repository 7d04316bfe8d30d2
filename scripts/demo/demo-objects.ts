import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';

import { loadAll } from 'js-yaml';

import type { KubernetesObject } from '../../src/api/meta.ts';

/** The names of what the demo consists of; whatever else the cluster has is the user's own. */
export interface DemoObjects {
  readonly images: readonly string[];
  readonly instances: readonly string[];
}

export async function readDemoObjects(directory: string): Promise<DemoObjects> {
  const files = (await readdir(directory)).filter((file) => file.endsWith('.yaml'));
  const texts = await Promise.all(files.map((file) => readFile(path.join(directory, file), 'utf8')));
  const objects = texts.flatMap((text) => loadAll(text) as KubernetesObject[]); // our own manifests, which are objects
  const namesOf = (wanted: string): readonly string[] =>
    objects.filter(({ kind }) => kind === wanted).map(({ metadata }) => metadata.name);
  return { images: namesOf('Image'), instances: namesOf('Instance') };
}
