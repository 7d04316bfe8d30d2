import { parseJson } from '../../base/json-object.ts';
import type { StoredEntry } from '../store/store.ts';
import { backupFormat, describeFile, manifestName, storeName, type BackupManifest } from './manifest.ts';
import { parseTar } from '../../base/tar/plain-files.ts';

export interface ReadBackup {
  readonly manifest: BackupManifest;
  readonly entries: readonly StoredEntry[];
  /** The small accompanying files, as text. */
  readonly files: ReadonlyMap<string, string>;
}

/** Reads and verifies a whole backup. Error messages leave naming the file to the caller: "it is incomplete: …". */
export function readBackup(archive: Buffer): ReadBackup {
  const files = parseTar(archive);
  const manifest = parseManifest(files.get(manifestName));
  for (const { name, sha256 } of manifest.files) {
    const content = files.get(name);
    if (content === undefined) throw new Error(`it is incomplete: ${name} is missing`);
    if (describeFile(name, content).sha256 !== sha256) {
      throw new Error(`it was changed or damaged: the checksum of ${name} does not match the manifest`);
    }
  }
  const entries = parseStore(files.get(storeName) ?? Buffer.alloc(0));
  if (entries.length !== manifest.entryCount) {
    throw new Error(`it has ${entries.length} entries, but its manifest lists ${manifest.entryCount}`);
  }
  const named = manifest.files.filter(({ name }) => name !== storeName);
  return {
    manifest,
    entries,
    files: new Map(named.map(({ name }) => [name, files.get(name)?.toString() ?? ''])),
  };
}

function parseManifest(content: Buffer | undefined): BackupManifest {
  const manifest = parseJson(content?.toString() ?? '') as BackupManifest | undefined; // format checked below
  if (manifest?.format === backupFormat) return manifest;
  const said =
    typeof manifest?.format === 'string' ? `its format is ${String(manifest.format)}` : 'it has no manifest';
  throw new Error(`this release cannot read it: ${said}, and ${backupFormat} is expected`);
}

function parseStore(content: Buffer): readonly StoredEntry[] {
  return content
    .toString()
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const { key, revision, value } = JSON.parse(line) as { key: string; revision: number; value: string };
      return { key, revision, value: Buffer.from(value, 'base64') };
    });
}
