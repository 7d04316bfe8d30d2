// How long each run takes, checked in so that a fresh clone can schedule by it.
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../root.ts';

/** Seconds by the name of a run, measured beside other runs on two CPUs. */
export type Durations = Readonly<Record<string, number>>;

const file = path.join(root, 'test', 'durations.json');

export function readDurations(): Durations {
  return JSON.parse(readFileSync(file, 'utf8')) as Durations; // our own file
}

/** Synchronous, so that two runs that end together cannot overwrite each other's entry. */
export function recordDuration(name: string, seconds: number): void {
  const entries = Object.entries({ ...readDurations(), [name]: seconds });
  const sorted = entries.toSorted(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(file, `${JSON.stringify(Object.fromEntries(sorted), undefined, 2)}\n`);
}
