import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { describeError } from '../base/describe-error.ts';
import { decodeLeniently } from '../documents/decode-text.ts';
import { DocumentError, type Diagnostic } from '../documents/document-error.ts';
import { isManifest } from '../documents/is-manifest.ts';
import { readBytes } from '../documents/read-text.ts';
import type { ManifestText } from './parse-manifest.ts';

/** The files of a manifest directory, sorted by name. Names are relative to the directory. */
export type DirectoryFiles = readonly (ManifestText | Diagnostic)[];

/**
 * Reads every manifest below the directory. A file whose text is unchanged is the same object as in the previous result.
 * Throws if the directory itself cannot be read.
 */
export type DirectoryReader = (options: { readonly trustsTimestamps: boolean }) => Promise<DirectoryFiles>;

interface KnownFile {
  readonly stamp: string;
  readonly manifest: ManifestText;
}

export function createDirectoryReader(directory: string): DirectoryReader {
  let known = new Map<string, KnownFile>();
  return async ({ trustsTimestamps }) => {
    const names = (await readdir(directory, { recursive: true })).filter(isManifest).toSorted();
    const next = new Map<string, KnownFile>();
    const files: (ManifestText | Diagnostic)[] = [];
    for (const file of names) {
      try {
        const found = await readManifest(path.join(directory, file), file, known.get(file), trustsTimestamps);
        if (found === undefined) continue;
        next.set(file, found);
        files.push(found.manifest);
      } catch (error) {
        files.push(error instanceof DocumentError ? error.remark : { file, problem: describeError(error) });
      }
    }
    known = next;
    return files;
  };
}

async function readManifest(
  full: string,
  file: string,
  known: KnownFile | undefined,
  trustsTimestamps: boolean,
): Promise<KnownFile | undefined> {
  const found = await stat(full);
  if (!found.isFile()) return undefined;
  const stamp = [found.ino, found.size, found.mtimeMs, found.ctimeMs].join(' ');
  if (trustsTimestamps && stamp === known?.stamp) return known;
  const manifest = { file, ...decodeLeniently(await readBytes(createReadStream(full), file)) };
  return {
    stamp,
    manifest: known !== undefined && isDeepStrictEqual(known.manifest, manifest) ? known.manifest : manifest,
  };
}
