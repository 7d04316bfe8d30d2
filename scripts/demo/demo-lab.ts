import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { cp, mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { maxDataDirBytes } from '../../src/membership/files/data-dir.ts';
import { buildBusyboxImage } from '../build-image.ts';
import { findFreePort } from '../lab/find-free-port.ts';
import { createLab, type Lab } from '../lab/lab.ts';
import { startLxcfs } from '../lab/lxcfs.ts';
import { root } from '../root.ts';
import type { DemoMode } from './choose-mode.ts';

/** Where `npm start` keeps everything; removed by `npm run stop -- --purge`. */
export const demoDirectory = path.join(root, '.muster');
export const imageFile = path.join(root, 'build', 'images', 'busybox.tar.xz');

/** The value for `LXD_DIR` and `INCUS_DIR`. */
export const lxdDirectory = path.join(demoDirectory, 'lxd');

const manifestsLink = path.join(demoDirectory, 'manifests');

const membersDirectory = path.join(demoDirectory, 'members');
/** Exists only for a simulated cluster, and holds its port. */
const simulationFile = path.join(demoDirectory, 'simulated');

/** Returns undefined if this checkout has no cluster. */
export function findDemoMode(): DemoMode | undefined {
  if (existsSync(simulationFile)) return 'simulated';
  return existsSync(membersDirectory) ? 'real' : undefined;
}

/** Makes the cluster that `createDemoLab` creates next a simulated one. */
export async function prepareSimulation(): Promise<void> {
  await mkdir(demoDirectory, { recursive: true, mode: 0o755 });
  await writeFile(simulationFile, String(await findFreePort()));
}

/** The lab of `npm start`. The first member keeps `manifests/demo/` applied. */
export function createDemoLab(): Lab {
  const isSimulated = findDemoMode() === 'simulated';
  return createLab({
    name: 'demo',
    directory: prepareMembersDirectory(isSimulated),
    subnet: 1,
    loopbackPort: isSimulated ? Number(readFileSync(simulationFile, 'utf8')) : undefined,
    runArguments: (member) => (member.name === 'n1' ? ['--manifests', manifestsLink] : []),
  });
}

/**
 * Uses `.muster/members`, unless that path is too long for sockets, or lies where the users of containers may not pass, such
 * as /root. Then the data goes elsewhere, and `.muster/members` points there.
 */
function prepareMembersDirectory(isSimulated: boolean): string {
  if (existsSync(membersDirectory)) return realpathSync(membersDirectory);
  mkdirSync(demoDirectory, { recursive: true, mode: 0o755 });
  // A link is left over if the system has cleaned up its target.
  rmSync(membersDirectory, { force: true });
  const isShort = Buffer.byteLength(path.join(membersDirectory, 'n1')) <= maxDataDirBytes;
  const directory =
    isShort && (isSimulated || isPassable(root)) ? membersDirectory : chooseOutsideDirectory(isSimulated);
  mkdirSync(directory, { recursive: true, mode: 0o711 });
  if (directory !== membersDirectory) symlinkSync(directory, membersDirectory);
  return directory;
}

function chooseOutsideDirectory(isSimulated: boolean): string {
  if (isSimulated) return mkdtempSync('/var/tmp/muster-demo-');
  return `/var/lib/muster-demo-${createHash('sha256').update(root).digest('hex').slice(0, 8)}`;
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
