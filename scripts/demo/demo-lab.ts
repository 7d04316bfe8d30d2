import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, realpathSync, statSync, symlinkSync } from 'node:fs';
import { cp, mkdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';

import { buildBusyboxImage } from '../build-image.ts';
import { createLab, type Lab } from '../lab/lab.ts';
import { startLxcfs } from '../lab/lxcfs.ts';
import { root } from '../root.ts';

/** Where `npm start` keeps everything; removed by `npm run stop -- --purge`. */
export const demoDirectory = path.join(root, '.muster');
export const imageFile = path.join(root, 'build', 'images', 'busybox.tar.xz');

/** The value for `LXD_DIR` and `INCUS_DIR`. */
export const lxdDirectory = path.join(demoDirectory, 'lxd');

const manifestsLink = path.join(demoDirectory, 'manifests');

/** The lab of `npm start`. The first member keeps `manifests/demo/` applied. */
export function createDemoLab(): Lab {
  return createLab({
    name: 'demo',
    directory: prepareMembersDirectory(),
    subnet: 1,
    runArguments: (member) => (member.name === 'n1' ? ['--manifests', manifestsLink] : []),
  });
}

/**
 * Below `.muster/`, unless the checkout lies where other users may not pass, such as /root: containers run
 * as one. Then the data goes to /var/lib, and `.muster/members` points there.
 */
function prepareMembersDirectory(): string {
  const wanted = path.join(demoDirectory, 'members');
  if (existsSync(wanted)) return realpathSync(wanted);
  mkdirSync(demoDirectory, { recursive: true, mode: 0o755 });
  const hash = createHash('sha256').update(root).digest('hex').slice(0, 8);
  const elsewhere = path.join('/var/lib', `muster-demo-${hash}`);
  const directory = isPassable(root) ? wanted : elsewhere;
  mkdirSync(directory, { recursive: true, mode: 0o711 });
  if (directory !== wanted) symlinkSync(directory, wanted);
  return directory;
}

function isPassable(directory: string): boolean {
  const mayPass = (statSync(directory).mode & 0o001) !== 0;
  const parent = path.dirname(directory);
  return mayPass && (parent === directory || isPassable(parent));
}

/** The demo has an lxcfs of its own, because the machine may not run Debian's service. Members inherit the variable. */
export async function provideLxcfs(lab: Lab): Promise<void> {
  process.env['MUSTER_LXCFS_DIR'] = lab.lxcfsDirectory;
  await startLxcfs(lab.lxcfsDirectory);
}

/** Puts the demo's image where the first member imports files from. */
export async function provideImage(dataDirectory: string): Promise<void> {
  if (!existsSync(imageFile)) await buildBusyboxImage(imageFile);
  const importDirectory = path.join(dataDirectory, 'import', 'default');
  await mkdir(importDirectory, { recursive: true, mode: 0o700 });
  await cp(imageFile, path.join(importDirectory, path.basename(imageFile)));
}

/** A Unix socket with a path is reachable from every network namespace, so a link to the member's is enough. */
export async function linkLxdDirectory(dataDirectory: string): Promise<void> {
  await rm(lxdDirectory, { force: true });
  await symlink(path.join(dataDirectory, 'lxd'), lxdDirectory);
}

/**
 * Lets the first member see `manifests/demo/`. Not before all members are there: an instance is placed
 * once, and the first member alone would get them all.
 */
export async function linkManifests(): Promise<void> {
  await rm(manifestsLink, { force: true });
  await symlink(path.join('..', 'manifests', 'demo'), manifestsLink);
}
