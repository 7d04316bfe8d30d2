import { existsSync } from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isJsonObject } from '../../base/json-object.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError, hostErrorFrom } from '../exec/host-error.ts';

export interface CgroupSetting {
  readonly version: 'v1' | 'v2';
  readonly file: string;
  readonly value: string;
  /** The file's content when no limit is set. */
  readonly none: string;
  /** Belongs to the parent of the instance's cgroup, which is the one that competes with other instances. */
  readonly isOuter?: true;
}

/** A cgroup's directories: one in each hierarchy on v1, or one in the unified hierarchy on v2. */
type Directories = readonly string[];

/** Resets the settings that are no longer wanted, and writes the wanted ones. */
export async function applyCgroupSettings(
  directories: Directories,
  before: readonly CgroupSetting[],
  wanted: readonly CgroupSetting[],
): Promise<void> {
  const dropped = before
    .filter(({ file }) => wanted.every((setting) => setting.file !== file))
    .map((setting) => ({ ...setting, value: setting.none }));
  const refused: CgroupSetting[] = [];
  for (const setting of [...dropped, ...wanted]) {
    await enter(directories, setting).catch(() => refused.push(setting));
  }
  // Retries rejected settings: one limit can bound another (memory+swap bounds memory), so the valid order
  // depends on the values.
  for (const setting of refused) await enter(directories, setting);
}

async function enter(
  directories: Directories,
  setting: Pick<CgroupSetting, 'file' | 'isOuter' | 'value'>,
): Promise<void> {
  const { file, value } = setting;
  const path = findSettingFile(directories, setting);
  if (path === undefined)
    throw new HostError('NotSupported', `setting ${file}: this host does not support that limit`);
  try {
    await writeFile(path, value);
  } catch (error) {
    if (systemCodeOf(error) === 'EBUSY' && file.startsWith('memory.')) throw explainBusyMemory(Number(value));
    throw hostErrorFrom(error, `setting ${file} to ${value}`);
  }
}

/** Only cgroup v1 rejects a limit below the current usage. On v2, the kernel kills processes until the rest fit. */
function explainBusyMemory(limitBytes: number): HostError {
  const problem = 'the instance uses more than that, so the limit was not changed';
  const remedy = 'free some memory in the instance, restart it, or choose a higher limit';
  return new HostError(
    'Busy',
    `limiting memory to ${Math.round(limitBytes / 1024 ** 2)}MiB: ${problem}; ${remedy}`,
  );
}

/**
 * Synchronous, because cgroupfs responds from memory faster than the thread pool would, and every container poll calls this.
 */
export function findCgroupFile(directories: Directories, file: string): string | undefined {
  return directories.map((directory) => join(directory, file)).find((path) => existsSync(path));
}

export function findSettingFile(
  directories: Directories,
  { file, isOuter }: Pick<CgroupSetting, 'file' | 'isOuter'>,
): string | undefined {
  return findCgroupFile(isOuter ? directories.map((directory) => dirname(directory)) : directories, file);
}

/** Returns the list of CPUs that the cgroup is pinned to, which may be empty; undefined if the cgroup is gone. */
export async function readPinnedCpus(directories: Directories): Promise<string | undefined> {
  const path = findCgroupFile(directories, 'cpuset.cpus');
  return path === undefined ? undefined : readFile(path, 'utf8').catch(() => undefined);
}

export function pinCpus(directories: Directories, cpus: string): Promise<void> {
  return enter(directories, { file: 'cpuset.cpus', value: cpus });
}

// Enough for systemd with hundreds of nested containers.
const maxCgroupsBelow = 2_048;

/** Limits the number of descendant cgroups (v2 only). Each takes about 10 kB of kernel memory that no other limit counts. */
export async function limitDescendantCgroups(directories: Directories): Promise<void> {
  const path = findCgroupFile(directories, 'cgroup.max.descendants');
  if (path === undefined) return;
  await writeFile(path, `${maxCgroupsBelow}`).catch((error: unknown) => {
    // The container may have stopped in the meantime.
    if (systemCodeOf(error) !== 'ENOENT' && systemCodeOf(error) !== 'ENODEV')
      throw hostErrorFrom(error, `setting ${path}`);
  });
}

const freezers = [
  // The v2 freezer is preferred, because processes that it has frozen can still be killed.
  { file: 'cgroup.freeze', frozen: '1', thawed: '0' },
  { file: 'freezer.state', frozen: 'FROZEN', thawed: 'THAWED' },
] as const;

export async function setFrozen(directories: Directories, isFrozen: boolean): Promise<void> {
  for (const { file, frozen, thawed } of freezers) {
    const path = findCgroupFile(directories, file);
    if (path === undefined) continue;
    await writeFile(path, isFrozen ? frozen : thawed);
    return;
  }
  throw new HostError('NotSupported', 'freezing a container: this host has no freezer cgroup controller');
}

/**
 * Thaws all descendant cgroups. The container's root may have frozen any of them, and on v1 a frozen process
 * cannot be killed.
 */
export async function thawDescendantCgroups(
  commands: CommandRunner,
  directories: Directories,
  signal: AbortSignal,
): Promise<void> {
  const path = findCgroupFile(directories, 'freezer.state');
  // A directory without subdirectories has a link count of 2.
  if (path === undefined || (await stat(dirname(path))).nlink === 2) return;
  const thaw = ['-execdir', 'sh', '-c', 'echo THAWED >freezer.state', ';'];
  await commands.run({ program: 'find', args: [dirname(path), '-name', 'freezer.state', ...thaw] }, signal);
}

/** Whether freezing has completed for all processes. */
export async function isFreezeComplete(directories: Directories): Promise<boolean> {
  const path =
    findCgroupFile(directories, 'cgroup.events') ?? findCgroupFile(directories, 'freezer.state') ?? '';
  return /^FROZEN$|^frozen 1$/m.test(await readFile(path, 'utf8'));
}

export async function isFrozen(directories: Directories): Promise<boolean> {
  for (const { file, thawed } of freezers) {
    const path = findCgroupFile(directories, file);
    if (path === undefined) continue;
    try {
      return (await readFile(path, 'utf8')).trim() !== thawed;
    } catch (error) {
      // The cgroup is removed when its container stops or reboots, which can happen before or after the file is opened.
      if (isJsonObject(error) && (error['code'] === 'ENOENT' || error['code'] === 'ENODEV')) return false;
      throw error;
    }
  }
  return false;
}
