import { readFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { configMaps, events, secrets, type Secret } from '../../../src/api/builtin.ts';
import * as ours from '../../../src/api/generated/resources.ts';
import { describeRef, refOf } from '../../../src/manifests/object-ref.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { neverAborted } from '../build-objects.ts';

/** Returns every place that has the marker, plain or in base64: objects, stored commits, and the given files and outputs. */
export async function findSecretLeaks(
  api: ClusterApi,
  marker: string,
  { files = [], outputs = [] }: { readonly files?: readonly string[]; readonly outputs?: readonly string[] },
): Promise<readonly string[]> {
  const texts = new Map(outputs.map((text, index) => [`output ${index}`, text]));
  for (const file of files) texts.set(file, await readFile(file, 'utf8'));
  for (const resource of [secrets, configMaps, events, ...Object.values(ours)]) {
    for (const object of (await api.list<Secret>(resource, {}, neverAborted)).items) {
      const commit = object.data?.['commit.json.gz'];
      const stored = commit === undefined ? '' : gunzipSync(Buffer.from(commit, 'base64')).toString();
      texts.set(describeRef(refOf({ ...resource, ...object })), JSON.stringify(object) + stored);
    }
  }
  const forms = [marker, btoa(marker)];
  return [...texts].filter(([, text]) => forms.some((form) => text.includes(form))).map(([name]) => name);
}
