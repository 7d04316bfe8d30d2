import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { packTexts, parseTar } from '../../../base/tar/plain-files.ts';
import { HostError } from '../../exec/host-error.ts';
import type { VolumeImage } from '../driver.ts';

/** The content of a simulated volume or snapshot: a few small text files, by their paths. */
export type SimFiles = ReadonlyMap<string, string>;

export function readFiles(entry: string): SimFiles {
  const rootfs = join(entry, 'rootfs');
  const files = readdirSync(rootfs, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  return new Map(files.toSorted().map((file) => [relative(rootfs, file), readFileSync(file, 'utf8')]));
}

/** Creates the entry, or replaces its content. */
export function writeFiles(entry: string, files: SimFiles): void {
  const rootfs = join(entry, 'rootfs');
  rmSync(rootfs, { recursive: true, force: true });
  mkdirSync(rootfs, { recursive: true });
  for (const [name, text] of files) {
    mkdirSync(dirname(join(rootfs, name)), { recursive: true });
    writeFileSync(join(rootfs, name), text);
  }
}

export function packFiles(files: SimFiles): Buffer {
  return packTexts(files, 0);
}

export function unpackFiles(archive: Buffer): SimFiles {
  // A member of release 0.3 sends an empty archive.
  if (archive.length === 0) return new Map();
  return new Map(Array.from(parseTar(archive), ([name, bytes]) => [name, bytes.toString()]));
}

/** Reads an archive that a simulated pool has packed. A real system image gives an empty volume, because nothing runs it. */
export function readImage({ path, compression, isBare }: VolumeImage): SimFiles {
  if (!existsSync(path)) throw new HostError('NotFound', 'creating a volume: there is no such image');
  if (isBare !== true || (compression !== 'gzip' && compression !== 'none')) return new Map();
  return unpackFiles(compression === 'gzip' ? gunzipSync(readFileSync(path)) : readFileSync(path));
}
