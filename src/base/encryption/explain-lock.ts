// Locked storage looks like an empty directory or a missing device. These functions tell it apart.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { RunProgram } from '../lxcfs.ts';
import { OperatorError } from '../operator-error.ts';
import { isAtOrBelow, readMounts, unescapeWord } from '../read-mounts.ts';
import { runLocalProgram } from '../run-local-program.ts';
import { readEncryption } from './read-encryption.ts';

const commandMs = 10_000;

// Prints the resolved path, and then its nearest directory if fscrypt has no key for that. Only a write shows the latter.
const probeScript = `
directory=$(realpath -m -- "$1") || exit
printf '%s\\n' "$directory"
until [ -d "$directory" ]; do directory=$(dirname -- "$directory"); done
lsattr -d -- "$directory" 2>/dev/null | grep -q '^[^ ]*E' || exit 0
probe=$(LC_ALL=C mktemp -p "$directory" 2>&1) && exec rm -- "$probe"
case $probe in *'key not available'*) printf '%s\\n' "$directory" ;; esac
`;

/** Returns why a path, a device or a ZFS dataset is locked, or undefined if there is no sign of that. */
export async function explainLock(place: string, run: RunProgram): Promise<string | undefined> {
  if (!place.startsWith('/')) return explainDataset(place, run);
  if (place.startsWith('/dev/')) return existsSync(place) ? undefined : explainClosedVolumes(place);
  const [path = place, keyless = ''] = (
    await run('sh', ['-c', probeScript, 'probe', place], commandMs)
  ).split('\n');
  if (keyless !== '') return `the fscrypt key of ${keyless} is not loaded`;
  return (await explainMount(path, run)) ?? explainDataset(path, run);
}

/** Names the volumes in /etc/crypttab that are not open. What is inside them cannot be seen, so any may hold a missing device. */
export async function explainClosedVolumes(device = ''): Promise<string | undefined> {
  const closed = (await readTable('/etc/crypttab')).flatMap(([name = '']) =>
    existsSync(`/dev/mapper/${name}`) ? [] : name,
  );
  if (closed.length === 0) return undefined;
  const own = closed.find((name) => device === `/dev/mapper/${name}`);
  const cause =
    own === undefined
      ? `it may be on the encrypted volume ${closed.join(' or ')}, which is not open`
      : `the encrypted volume ${own} is not open`;
  return `${cause}; enter its passphrase, or check its key server, such as Tang`;
}

/** Returns a sentence about a locked data directory. */
export async function explainLockedDataDir(directory: string): Promise<string | undefined> {
  if (process.platform !== 'linux' || existsSync(resolve(directory, 'config.json'))) return undefined;
  const cause = await explainLock(resolve(directory), runLocalProgram);
  return cause && `${directory} is locked: ${cause}`;
}

export async function refuseLockedDataDir(directory: string): Promise<void> {
  const message = await explainLockedDataDir(directory);
  if (message !== undefined) throw new OperatorError(message);
}

async function explainMount(path: string, run: RunProgram): Promise<string | undefined> {
  const mounted = new Set(
    (await readMounts()).filter(({ type }) => type !== 'autofs').map(({ directory }) => directory),
  );
  for (const [source = '', target = ''] of await readTable('/etc/fstab')) {
    if (!isAtOrBelow(path, target) || mounted.has(resolve(target))) continue;
    const device = source.replace(
      /^([A-Z]+)="?([^"]*)"?$/,
      (_all, tag: string, value: string) => `/dev/disk/by-${tag.toLowerCase()}/${value}`,
    );
    // The source of a bind mount is a directory.
    if (!device.startsWith('/dev/')) return device.startsWith('/') ? explainClosedVolumes() : undefined;
    if (!existsSync(device)) return explainClosedVolumes(device);
    if ((await readEncryption([device], run)) === 'Encrypted')
      return `${device} is open, but not yet mounted at ${target}`;
  }
  return undefined;
}

async function explainDataset(place: string, run: RunProgram): Promise<string | undefined> {
  if (!existsSync('/sys/module/zfs')) return undefined;
  const args = [
    'list',
    '-H',
    '-t',
    'filesystem',
    '-o',
    'name,mountpoint,keystatus,encryptionroot,canmount,mounted',
  ];
  for (const line of (await run('zfs', args, commandMs).catch(() => '')).split('\n')) {
    const [name = '', target = '', key, root = '', canMount, mounted] = line.split('\t');
    const isMissing =
      target.startsWith('/') &&
      target !== '/' &&
      isAtOrBelow(place, target) &&
      canMount !== 'off' &&
      mounted === 'no';
    if (key === 'unavailable' && (isMissing || name === place))
      return `the ZFS key is not loaded; run "zfs load-key ${root}"`;
    if (key === 'available' && isMissing)
      return `its ZFS key is loaded, but it is not mounted; run "zfs mount ${name}"`;
  }
  return undefined;
}

async function readTable(file: string): Promise<readonly (readonly string[])[]> {
  return (await readFile(file, 'utf8').catch(() => ''))
    .split('\n')
    .filter((line) => /^\s*[^\s#]/.test(line))
    .map((line) => line.trim().split(/\s+/).map(unescapeWord))
    .filter((fields) => fields.length > 1);
}
