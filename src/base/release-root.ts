import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

/** The directory of the release that the calling module belongs to, whether it runs from its source or bundled. */
export function findReleaseRoot(moduleUrl: string): string {
  let directory = path.dirname(fileURLToPath(moduleUrl));
  while (!existsSync(path.join(directory, 'package.json'))) {
    const parent = path.dirname(directory);
    if (parent === directory) throw new Error(`no release holds ${fileURLToPath(moduleUrl)}`);
    directory = parent;
  }
  return directory;
}

/** Returns the version from package.json, the only place where it is stored. */
export function readVersion(): string {
  const text = readFileSync(path.join(findReleaseRoot(import.meta.url), 'package.json'), 'utf8');
  return (JSON.parse(text) as { readonly version: string }).version; // the file is part of this release
}
