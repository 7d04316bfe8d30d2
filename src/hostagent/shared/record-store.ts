import { mkdirSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../base/replace-file.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { hostErrorFrom } from '../exec/host-error.ts';
import { listDirectory } from '../exec/list-directory.ts';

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
      await replaceFile(pathOf(name), JSON.stringify(record));
    },
    async remove(name) {
      await rm(pathOf(name), { force: true });
    },
  };
}
