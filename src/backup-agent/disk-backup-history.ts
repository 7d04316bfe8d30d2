import { mkdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJson } from '../base/json-object.ts';
import { replaceFile } from '../base/replace-file.ts';
import { listDirectory } from '../hostagent/exec/list-directory.ts';

/** What a member remembers of one schedule's last backup of one disk. Without it, the next backup reads everything. */
export interface LastBackup {
  readonly schedule: string;
  readonly pool: string;
  readonly volume: string;
  /** See `ChangeTrackedSnapshot`. */
  readonly lineage: string;
  readonly baseline: string;
  /** The subdirectory that has the list of pieces. */
  readonly run: string;
  /** The restic snapshot. */
  readonly snapshot: string;
}

const historiesDirectory = 'disks';
const recordFile = 'last.json';
/** Long enough for a monthly schedule. */
const unusedMs = 35 * 86_400_000;

/** The directory of a `LastBackup`, with a subdirectory for each run of `muster-pieces`. */
export class DiskBackupHistory {
  readonly #directory: string;

  constructor(workDirectory: string, id: string) {
    this.#directory = join(workDirectory, historiesDirectory, id);
  }

  static async list(workDirectory: string): Promise<readonly DiskBackupHistory[]> {
    const ids = await listDirectory(join(workDirectory, historiesDirectory));
    return ids.map((id) => new DiskBackupHistory(workDirectory, id));
  }

  pathOf(...names: readonly string[]): string {
    return join(this.#directory, ...names);
  }

  async read(): Promise<LastBackup | undefined> {
    const text = await readFile(this.pathOf(recordFile), 'utf8').catch(() => '');
    return parseJson(text) as LastBackup | undefined; // written below
  }

  write(last: LastBackup): Promise<void> {
    return replaceFile(this.pathOf(recordFile), JSON.stringify(last), 0o600);
  }

  /** Creates the directory of a run. Disposing the result removes those of all runs but the recorded one. */
  async begin(run: string): Promise<AsyncDisposable> {
    await mkdir(this.pathOf(run), { recursive: true, mode: 0o700 });
    const present = await listDirectory(this.#directory);
    return {
      [Symbol.asyncDispose]: async () => {
        const kept = [recordFile, (await this.read())?.run];
        for (const name of present.filter((one) => !kept.includes(one))) await this.remove(name);
      },
    };
  }

  async isUnused(nowMs: number): Promise<boolean> {
    return nowMs - (await stat(this.#directory)).mtimeMs > unusedMs;
  }

  remove(...names: readonly string[]): Promise<void> {
    return rm(this.pathOf(...names), { recursive: true, force: true });
  }
}
