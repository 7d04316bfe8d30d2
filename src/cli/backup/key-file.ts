// A backup's key is always in a file of the user's, because a key that only the cluster has is lost with the cluster.
import { lstat, mkdir, realpath } from 'node:fs/promises';
import { homedir } from 'node:os';
import path from 'node:path';
import { createKeyText, parseKey } from '../../backup/encryption.ts';
import { UsageError } from '../../base/usage-error.ts';
import { readTextFile } from '../../documents/read-text.ts';
import { createOutputFile } from '../shared/output-file.ts';

export interface KeyFlags {
  readonly keyFile?: string;
  readonly encryption?: 'none';
}

/** Returns a file in the working directory, or in the user's configuration if the backups go there. */
export async function chooseDefaultKeyFile(name: string, destination: string | undefined): Promise<string> {
  const isExposed = destination !== undefined && (await isInside(name, destination));
  const directory = isExposed ? path.join(homedir(), '.config', 'muster') : process.cwd();
  if (isExposed) await mkdir(directory, { recursive: true, mode: 0o700 });
  const file = path.join(directory, name);
  const found = await lstat(file).catch(() => undefined);
  // Another user could have put a key there that they know.
  const isOwn = found?.isFile() === true && found.uid === process.getuid?.() && (found.mode & 0o077) === 0;
  if (found !== undefined && !isOwn)
    throw new UsageError(`${file} exists, and is not a private file of yours; name a key with --key-file`);
  return file;
}

export async function requireOutside(file: string, destination: string): Promise<void> {
  if (await isInside(file, destination))
    throw new UsageError(
      `the key ${file} would be in the destination ${destination}, beside the backups; pass --key-file with another path`,
    );
}

/** Returns the text of the file, which is created if it is missing. */
export async function provideKey(file: string): Promise<string> {
  if (file === '') throw new UsageError('--key-file is empty; pass the path of a key file');
  const isNew = (await lstat(file).catch(() => undefined)) === undefined;
  if (isNew) await createOutputFile(file, await createKeyText());
  const text = await readTextFile(file);
  await parseKey(text, file);
  const where = isNew ? `A new key was written to ${file}` : `The key is in ${file}`;
  console.error(`${where}. Keep a copy outside the cluster: backups cannot be restored without it.`);
  return text;
}

async function isInside(file: string, directory: string): Promise<boolean> {
  const resolve = (one: string): Promise<string> => realpath(one).catch(() => path.resolve(one));
  const relative = path.relative(await resolve(directory), await resolve(path.dirname(file)));
  return relative.split(path.sep)[0] !== '..' && !path.isAbsolute(relative);
}
