import { machine } from 'node:os';
import type { LxdInstance } from '../../lxd/lxd-objects.ts';
import { packMetadata, spooledDisk, type Backup, type Disk, type BackupReadContext } from './backup.ts';
import { relativeEntryName } from './lxd/layout.ts';
import { openContent, type InputSource } from './open-content.ts';
import { parsePctConfig } from './parse-pct-config.ts';
import type { Entry } from '../../base/tar/entry.ts';
import { readEntries } from '../../base/tar/read-entries.ts';
import { createTreeWriter } from './tree-writer.ts';

export const pctConfigEntry = 'etc/vzdump/pct.conf';

/** Opens a container dump written by Proxmox's `vzdump`. */
export function openVzdump(source: InputSource, name: string, pctConfig: string): Backup {
  const { instance, left } = parsePctConfig(pctConfig, name);
  const read = (reading: BackupReadContext) =>
    readTree(source, reading, instance, ({ name: path }) => {
      if (path === 'etc/vzdump/pct.fw') reading.leaveOut('its firewall rules', 'pct.fw');
      return relativeEntryName('etc/vzdump', path) === undefined;
    });
  return { what: 'a Proxmox dump', instance, snapshots: [], left, read };
}

export function openRootFileSystem(source: InputSource, name: string): Backup {
  const instance: LxdInstance = { name, profiles: ['default'] };
  async function read(reading: BackupReadContext) {
    const seen = { system: false };
    const disks = await readTree(source, reading, instance, ({ name: path }) => {
      if (path === 'metadata.yaml') throw new Error('it is an image; use "muster image import"');
      seen.system ||= /^(usr\/)?s?bin(\/|$)/.test(path);
      return true;
    });
    if (seen.system) return disks;
    throw new Error('it is neither an export nor a root file system: it has no top-level bin or sbin');
  }
  return { what: 'a root file system', instance, snapshots: [], left: [], read };
}

export function openTarballAsVolume(source: InputSource, name: string): Backup {
  const read = (reading: BackupReadContext) => readTree(source, reading, {}, () => true);
  return { what: 'an archive of files', volume: { name }, snapshots: [], left: [], read };
}

async function readTree(
  source: InputSource,
  { spool, leaveOut, report }: BackupReadContext,
  { architecture = machine() }: Pick<LxdInstance, 'architecture'>,
  isWanted: (entry: Entry) => boolean,
): Promise<ReadonlyMap<string, Disk>> {
  await using content = await openContent({ ...source, report });
  const writer = createTreeWriter(spool, leaveOut);
  for await (const entry of readEntries(content.reader)) if (isWanted(entry)) await writer.add(entry);
  return new Map([['', spooledDisk(spool, await writer.end(), packMetadata({ architecture }))]]);
}
