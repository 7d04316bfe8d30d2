import { cp, lutimes, mkdir, symlink } from 'node:fs/promises';
import path from 'node:path';

import { root } from '../../scripts/root.ts';

/** Creates a checkout that shares this one's sources and builds, but has a demo of its own. It has no Git directory. */
export async function createScratchCheckout(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  // No entry may look newer than the builds, or the setup would repeat them.
  for (const name of ['scripts', 'package.json', 'package-lock.json', '.npmrc'])
    await cp(path.join(root, name), path.join(directory, name), {
      recursive: true,
      preserveTimestamps: true,
    });
  for (const name of ['build', 'images', 'manifests', 'native', 'node_modules', 'packaging', 'src', 'web']) {
    await symlink(path.join(root, name), path.join(directory, name));
    await lutimes(path.join(directory, name), 0, 0);
  }
}
