import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { quoteForShell } from '../../../src/base/quote-for-shell.ts';
import { findOldPrograms, lxdPrograms, type OldKind } from '../old-hosts/old-programs.ts';

// Incus has moved the commands for snapshots, and takes an instance and its snapshot as two words.
const translateScript = `
export INCUS_DIR="$LXD_DIR" INCUS_CONF="$LXD_CONF"
case "$1 $2" in
  'snapshot '*) shift; set -- snapshot create "$@" ;;
  'restore '*) set -- snapshot "$@" ;;
  'delete '*/*) set -- snapshot delete "\${2%/*}" "\${2#*/}" ;;
  'rename '*/*) set -- snapshot rename "\${2%/*}" "\${2#*/}" "\${3#*/}" ;;
  'storage volume') [ "$3" != snapshot ] || { shift 3; set -- storage volume snapshot create "$@"; } ;;
esac`;

/** Returns a directory for PATH whose `lxc` is the client of this kind, so that the same lines run with both. */
export async function provideClient(kind: OldKind, parent: string): Promise<string> {
  if (kind === 'lxd') return lxdPrograms;
  const directory = path.join(parent, 'incus-as-lxc');
  const client = findOldPrograms(kind).client.map(quoteForShell).join(' ');
  await mkdir(directory, { recursive: true });
  await writeFile(path.join(directory, 'lxc'), `#!/bin/sh${translateScript}\nexec ${client} "$@"\n`, {
    mode: 0o755,
  });
  return directory;
}
