// What the test commands remember about each run.
import { openRecordFile } from './record-file.ts';

/** Seconds, measured beside other runs on two CPUs. */
export const durations = openRecordFile<number>('test/durations.json', Number.isFinite);

/** The seed of each run whose last attempt in this checkout failed. */
export const failures = openRecordFile<number>('build/failed-runs.json', Number.isInteger);
