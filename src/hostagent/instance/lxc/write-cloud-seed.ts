import { chown, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Attachments } from '../../device/driver.ts';
import { seedDirectory } from '../backend/build-cloud-seed.ts';
import type { CloudSeed } from '../driver.ts';

/**
 * Writes the files beside the container, and returns their read-only mount. User data stays off the container's disk, and so out
 * of the images that are published from it.
 */
export async function writeCloudSeed(
  directory: string,
  files: CloudSeed | undefined,
  owner: number,
): Promise<Attachments> {
  const base = join(directory, 'seed');
  await rm(base, { recursive: true, force: true });
  if (files === undefined) return {};
  if (Object.keys(files).length === 0) return { seed: [] };
  await mkdir(base, { mode: 0o700 });
  for (const [name, text] of Object.entries(files)) {
    const path = join(base, name);
    await writeFile(path, text, { mode: 0o600 });
    await chown(path, owner, owner);
  }
  await chown(base, owner, owner);
  return {
    seed: [
      { kind: 'directory', base, source: '.', target: seedDirectory, isReadOnly: true, isShifted: false },
    ],
  };
}
