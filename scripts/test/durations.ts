// How long each run takes, checked in so that a fresh clone can schedule by it.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { isJsonObject, parseJson } from '../../src/base/json-object.ts';
import { root } from '../root.ts';

/** Seconds by the name of a run, measured beside other runs on two CPUs. */
export type Durations = Readonly<Record<string, number>>;

const file = path.join(root, 'test', 'durations.json');

export function readDurations(): Durations {
  const durations = existsSync(file) ? parseJson(readFileSync(file, 'utf8')) : undefined;
  if (isJsonObject(durations) && Object.values(durations).every(Number.isFinite))
    return durations as Durations; // checked above
  throw new Error('test/durations.json must map names to seconds; fix it, or restore it from Git');
}

/** Synchronous, so that two runs that end together cannot overwrite each other's entry. */
export function recordDuration(name: string, seconds: number): void {
  const entries = Object.entries({ ...readDurations(), [name]: seconds });
  const sorted = entries.toSorted(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(file, `${JSON.stringify(Object.fromEntries(sorted), undefined, 2)}\n`);
}
