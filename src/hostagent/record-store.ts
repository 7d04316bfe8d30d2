import { mkdirSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncNames } from '../base/sync-to-disk.ts';
import { systemCodeOf } from '../base/system-code-of.ts';
import { hostErrorFrom } from './exec/host-error.ts';
import { listDirectory } from './exec/list-directory.ts';
import { writeFileAtomic } from './exec/write-file-atomic.ts';

/** What this host has created, by name, so that it can be found after the API has lost it. */
export interface RecordStore<T> {
  get(name: string): Promise<T | undefined>;
  list(): Promise<readonly string[]>;
  put(name: string, record: T): Promise<void>;
  remove(name: string): Promise<void>;
}

const suffix = '.json';

export function createRecordStore<T extends object>(directory: string): RecordStore<T> {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const pathOf = (name: string): string => join(directory, `${name}${suffix}`);
  return {
    async get(name) {
      try {
        return JSON.parse(await readFile(pathOf(name), 'utf8')) as T; // written below
      } catch (error) {
        if (systemCodeOf(error) === 'ENOENT') return undefined;
        throw hostErrorFrom(error, `reading ${pathOf(name)}`);
      }
    },
    async list() {
      const names = await listDirectory(directory);
      return names.filter((name) => name.endsWith(suffix)).map((name) => name.slice(0, -suffix.length));
    },
    async put(name, record) {
      await writeFileAtomic(pathOf(name), JSON.stringify(record));
      // After a power failure, a disk in another file system must not exist without its record.
      await syncNames(directory);
    },
    async remove(name) {
      await rm(pathOf(name), { force: true });
    },
  };
}
