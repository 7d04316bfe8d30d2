// What earlier runs have shown. The files in test/ are checked in, so that a fresh clone schedules by them.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';

import { isJsonObject } from '../../src/base/json-object.ts';
import { root } from '../root.ts';
import { listGuestFiles } from './find-used-files.ts';
import type { Run } from './plan-runs.ts';
import { openRecordFile } from './record-file.ts';

export interface LastPass {
  /** In UTC, as ISO 8601. Absent if no pass is on record. */
  readonly at?: string;
  /** What was tested. Absent if the checkout had uncommitted changes. */
  readonly commit?: string;
  /** The `digestFiles` of the run when this entry was written. */
  readonly files: string;
}

/** Seconds, measured beside other runs on two CPUs. */
export const durations = openRecordFile<number>('test/durations.json', Number.isFinite);

export const lastPasses = openRecordFile<LastPass>(
  'test/last-passes.json',
  (pass) =>
    isJsonObject(pass) &&
    typeof pass['files'] === 'string' &&
    [pass['at'], pass['commit']].every((text) => text === undefined || typeof text === 'string'),
);

/** The seed of each run whose last attempt in this checkout failed. */
export const failures = openRecordFile<number>('build/failed-runs.json', Number.isInteger);

/** Covers the run's test files, and the files in `test/guest/` that hold their cases. */
export function digestFiles({ files }: Run): string {
  const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
  const own = files.map(read).join('');
  const inGuest = listGuestFiles(own).map(read);
  return hash('sha256', own + inGuest.join('')).slice(0, 12);
}
