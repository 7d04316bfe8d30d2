import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { isJsonObject, parseJson } from '../../src/base/json-object.ts';
import { UsageError } from '../../src/base/usage-error.ts';
import { root } from '../root.ts';

/** A JSON file with one value for each run. Access is synchronous, so that two runs that end together both get their entry. */
export interface RecordFile<T> {
  read(): Readonly<Record<string, T>>;
  /** Undefined removes the entry. */
  set(run: string, value: T | undefined): void;
}

/** `name` is relative to the checkout. A missing file counts as empty. */
export function openRecordFile<T>(name: string, isValue: (value: unknown) => boolean): RecordFile<T> {
  const file = path.resolve(root, name);
  function read(): Record<string, T> {
    const entries = existsSync(file) ? parseJson(readFileSync(file, 'utf8')) : {};
    if (isJsonObject(entries) && Object.values(entries).every(isValue)) return entries as Record<string, T>; // checked
    throw new UsageError(`${name} is damaged; restore it from Git, or remove it`);
  }
  return {
    read,
    set(run, value) {
      const sorted = Object.entries({ ...read(), [run]: value }).toSorted(([a], [b]) => (a < b ? -1 : 1));
      const draft = `${file}.${process.pid}`;
      writeFileSync(draft, `${JSON.stringify(Object.fromEntries(sorted), undefined, 2)}\n`);
      renameSync(draft, file);
    },
  };
}
