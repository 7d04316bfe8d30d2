import { chmod, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isAccessible } from '../../../../base/is-accessible.ts';
import { replaceFile } from '../../../../base/replace-file.ts';
import type { Attachments } from '../../../device/driver.ts';
import { SecretFilesTmpfs } from '../../backend/secret-files-tmpfs.ts';
import type { CloudSeed } from '../../driver.ts';

/** The data about a running container that its guest socket needs. It is stored, so that it survives a restart of musterd. */
export interface GuestSocketState {
  /** The host ID of the container's root. */
  readonly owner: number;
  readonly seed: Readonly<Record<string, string>>;
}

/**
 * The socket's directory, below the container's directory. It belongs to the host's root, so the container cannot put
 * anything in it.
 */
export const socketDirectory = 'guest';
const runFile = 'guest.json';

/**
 * Returns the mounts of the socket's directory. The socket itself is not mounted, because musterd replaces it on a restart.
 */
export async function prepareGuestSocket(
  directory: string,
  seedDirectory: string,
  seed: CloudSeed,
  owner: number,
): Promise<Attachments> {
  const base = join(directory, socketDirectory);
  await mkdir(base, { recursive: true });
  await chmod(base, 0o755);
  const texts = Object.entries(seed).map(([name, content]) => [name, content.toString()] as const);
  const run: GuestSocketState = { owner, seed: Object.fromEntries(texts) };
  await replaceFile(join(seedDirectory, runFile), JSON.stringify(run), 0o600);
  const mount = { kind: 'directory', base, source: '.', isReadOnly: true, isShifted: false } as const;
  return { guestSocket: ['/dev/lxd', '/dev/incus'].map((target) => ({ ...mount, target })) };
}

export async function readGuestSocketState(directory: string): Promise<GuestSocketState> {
  const onTmpfs = join(new SecretFilesTmpfs(directory).directory, runFile);
  const file = (await isAccessible(onTmpfs)) ? onTmpfs : join(directory, runFile);
  return JSON.parse(await readFile(file, 'utf8')) as GuestSocketState; // this module wrote the file
}
