import { readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { hasManifestExtension, isManifest } from '../../documents/is-manifest.ts';
import { readStandardInput, readTextFile, standardInput } from '../../documents/read-text.ts';
import { UsageError } from '../../base/usage-error.ts';

interface ManifestFile {
  readonly file: string;
  readonly text: string;
}

interface DirectoryOptions {
  readonly isRecursive: boolean;
  /** Reads as a GitRepository does: all subdirectories, but no hidden files, which kubectl would apply. */
  readonly isRepository: boolean;
}

/** Reads what `-f` names, as kubectl does: files, the manifests of a directory in order of name, and `-`. */
export async function readManifestFiles(
  names: readonly string[],
  options: DirectoryOptions,
): Promise<readonly ManifestFile[]> {
  const files: ManifestFile[] = [];
  for (const name of new Set(names)) {
    if (name === '-') files.push({ file: standardInput, text: await readStandardInput() });
    else
      for (const file of await listFiles(name, options)) files.push({ file, text: await readTextFile(file) });
  }
  return files;
}

async function listFiles(
  name: string,
  { isRecursive, isRepository }: DirectoryOptions,
): Promise<readonly string[]> {
  if (!(await isDirectory(name))) return [name];
  const entries = (await readdir(name, { recursive: isRecursive || isRepository }))
    .filter(isRepository ? isManifest : hasManifestExtension)
    .toSorted();
  if (entries.some((entry) => /^kustomization\.ya?ml$/.test(basename(entry))))
    throw new UsageError(`${name} has a kustomization; run: kubectl kustomize ${name} | muster plan -f -`);
  const paths = entries.map((entry) => join(name, entry));
  const areDirectories = await Promise.all(paths.map(isDirectory));
  return paths.filter((_path, index) => areDirectories[index] !== true);
}

/** The reader of the file reports why it cannot be opened. */
async function isDirectory(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined))?.isDirectory() === true;
}
