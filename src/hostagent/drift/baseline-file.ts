// A container's baselines are kept beside its configuration, so that a loss is noticed after a restart of musterd too.
// The file describes one run of the container. It is a cache: if it is missing or damaged, the baselines are taken again.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asObject, parseJson } from '../../base/json-object.ts';
import { readText } from '../exec/read-text.ts';
import type { Baseline } from './expectation.ts';

const fileName = 'baselines.json';

export async function loadBaselines(directory: string, baselines: Map<string, Baseline>): Promise<void> {
  const stored = asObject(parseJson(await readText(join(directory, fileName))));
  for (const [device, baseline] of Object.entries(stored))
    baselines.set(device, asObject(baseline) as Baseline); // written below
}

export async function saveBaselines(
  directory: string,
  baselines: ReadonlyMap<string, Baseline>,
): Promise<void> {
  const text = JSON.stringify(Object.fromEntries(baselines));
  await writeFile(join(directory, fileName), text, { mode: 0o600 }).catch(() => undefined);
}
