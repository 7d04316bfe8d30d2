import {
  chmod,
  chown,
  lstat,
  mkdir,
  readdir,
  readFile,
  readlink,
  rename,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';
import type { IdRange } from '../../../api/instance/raw-idmap.ts';
import { isAccessible } from '../../../base/is-accessible.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import type { Attachment, Attachments } from '../../device/driver.ts';
import { HostError } from '../../exec/host-error.ts';
import { nameVersionDirectory, type SecretFilesTmpfs } from '../backend/secret-files-tmpfs.ts';
import type { InputFile, InputValues } from '../driver.ts';

/** The directories that a container was started with, and its ID map. */
interface FileMounts {
  readonly paths: readonly string[];
  readonly ranges: readonly IdRange[];
}

const mountsFile = 'mounts.json';
const currentLink = '..data';
const runTmpfs: Attachment = { kind: 'tmpfs', target: '/run', sizeBytes: 1_024 ** 3 };

/** Writes the files for a start, and returns their read-only mounts. `needsRun`: the container has an init, and no disk at /run. */
export async function prepareInputFiles(
  store: SecretFilesTmpfs,
  values: InputValues,
  mounts: FileMounts,
  needsRun: boolean,
): Promise<Attachments> {
  await rm(join(store.directory, 'files'), { recursive: true, force: true });
  await replaceFile(join(store.directory, mountsFile), JSON.stringify(mounts));
  await updateInputFiles(store, values);
  const directories = mounts.paths.map((target): Attachment => ({
    kind: 'directory',
    base: baseOf(store, target),
    source: '.',
    target,
    isReadOnly: true,
    isShifted: false,
  }));
  // An init mounts a tmpfs at /run unless one is mounted already, which would hide the directories that are mounted below /run.
  const isBelowRun = mounts.paths.some((path) => /^(\/var)?\/run\//.test(path));
  return { inputs: needsRun && isBelowRun ? [runTmpfs, ...directories] : directories };
}

/**
 * Throws if the container's disk has a file where `path` needs a directory, which liblxc reports obscurely.
 * It stops at a symbolic link, which the host must not follow, and at a path that one of `mountPoints` hides.
 */
export async function checkFileDirectory(
  rootfs: string,
  path: string,
  mountPoints: readonly string[],
): Promise<void> {
  let inside = '';
  for (const part of path.split('/').slice(1)) {
    inside += `/${part}`;
    if (mountPoints.includes(inside)) return;
    const found = await lstat(join(rootfs, inside)).catch(() => undefined); // a missing directory is created later
    if (found === undefined || found.isSymbolicLink()) return;
    if (!found.isDirectory())
      throw new HostError(
        'NotSupported',
        `spec.files: ${inside} is a file in the container, and the path must be a directory; choose one such as /run/secrets, which gets a file for each key`,
      );
  }
}

/** A directory that the spec no longer names is emptied. */
export async function updateInputFiles(store: SecretFilesTmpfs, { directories }: InputValues): Promise<void> {
  const file = join(store.directory, mountsFile);
  if (!(await isAccessible(file))) return;
  const { paths, ranges } = JSON.parse(await readFile(file, 'utf8')) as FileMounts; // this module wrote the file
  for (const path of paths) {
    const { files } = directories.find((one) => one.path === path) ?? { files: [] };
    if (files !== undefined) await publish(store, baseOf(store, path), files, ranges);
  }
}

function baseOf({ directory }: SecretFilesTmpfs, path: string): string {
  return join(directory, 'files', sha256Hex(path));
}

/**
 * Publishes the files as in a Pod: each name is a link into `..data`, which links to the current generation, so one rename
 * changes all files. Everything is built where the container cannot see it. The next update finishes an interrupted one.
 */
async function publish(
  store: SecretFilesTmpfs,
  base: string,
  files: readonly InputFile[],
  ranges: readonly IdRange[],
): Promise<void> {
  const draft = join(store.directory, 'draft');
  const generation = nameVersionDirectory(files);
  const place = async (name: string, create: () => Promise<void>): Promise<void> => {
    await rm(draft, { recursive: true, force: true });
    await create();
    await rename(draft, join(base, name));
  };
  if (!(await isAccessible(base))) await createDirectory(base, ranges);
  const present = await readdir(base);
  if (!present.includes(generation)) await place(generation, () => writeGeneration(draft, files, ranges));
  if (!present.includes(currentLink) || (await readlink(join(base, currentLink))) !== generation)
    await place(currentLink, () => symlink(generation, draft));
  const names = files.map(({ name }) => name);
  for (const name of names.filter((one) => !present.includes(one)))
    await place(name, () => symlink(join(currentLink, name), draft));
  for (const name of present.filter((one) => ![generation, currentLink, ...names].includes(one))) {
    await rm(draft, { recursive: true, force: true });
    await rename(join(base, name), draft);
    await rm(draft, { recursive: true });
  }
}

async function writeGeneration(
  directory: string,
  files: readonly InputFile[],
  ranges: readonly IdRange[],
): Promise<void> {
  await createDirectory(directory, ranges);
  for (const { name, base64, mode, uid, gid } of files) {
    const path = join(directory, name);
    await writeFile(path, Buffer.from(base64, 'base64'), { mode: 0o600 });
    await chown(path, toHostId(ranges, 'uid', uid), toHostId(ranges, 'gid', gid));
    await chmod(path, mode);
  }
}

async function createDirectory(path: string, ranges: readonly IdRange[]): Promise<void> {
  await mkdir(path, { recursive: true });
  await chown(path, toHostId(ranges, 'uid', 0), toHostId(ranges, 'gid', 0));
  await chmod(path, 0o755);
}

function toHostId(ranges: readonly IdRange[], of: IdRange['type'], id: number): number {
  const range = ranges.find(({ type, inside, count }) => type === of && id >= inside && id < inside + count);
  if (range === undefined)
    throw new HostError('NotSupported', `writing spec.files: the container has no ${of} ${id}`);
  return range.host + id - range.inside;
}
