// Locked storage looks like an empty directory or a missing device. These functions tell it apart.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { RunProgram } from '../lxcfs.ts';
import { OperatorError } from '../operator-error.ts';
import { isAtOrBelow, readMounts, unescapeMountField } from '../read-mounts.ts';
import { createLocalRunner } from '../run-local-program.ts';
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
  if (place.startsWith('/dev/')) return explainClosedDevice(place);
  const [path = place, keyless = ''] = (
    await run('sh', ['-c', probeScript, 'probe', place], commandMs)
  ).split('\n');
  if (keyless !== '') return `the fscrypt key of ${keyless} is not loaded`;
  return (await explainMount(path, run)) ?? explainDataset(path, run);
}

const advice = 'enter its passphrase, or check its key server, such as Tang';

/** For a missing device that is named after a volume in /etc/crypttab. */
export async function explainClosedDevice(device: string): Promise<string | undefined> {
  const name =
    /^\/dev\/(?:mapper\/|disk\/by-id\/dm-(?:name|uuid-CRYPT-LUKS\d-\w+)-)(.+)/.exec(device)?.[1] ?? '';
  return (await listClosedVolumes()).includes(name)
    ? `the encrypted volume ${name} is not open; ${advice}`
    : undefined;
}

/** What is inside a closed volume cannot be seen, so any of them may hold something that is missing. */
export async function explainClosedVolumes(): Promise<string | undefined> {
  const closed = (await listClosedVolumes()).join(' or ');
  return closed === ''
    ? undefined
    : `it may be on the encrypted volume ${closed}, which is not open; ${advice}`;
}

async function listClosedVolumes(): Promise<readonly string[]> {
  return (await readTable('/etc/crypttab'))
    .map(([name = '']) => name)
    .filter((name) => !existsSync(`/dev/mapper/${name}`));
}

/** Returns a sentence about a locked data directory. */
export async function explainLockedDataDir(directory: string): Promise<string | undefined> {
  if (process.platform !== 'linux' || existsSync(resolve(directory, 'config.json'))) return undefined;
  const cause = await explainLock(resolve(directory), createLocalRunner());
  return cause && `${directory} is locked: ${cause}`;
}

export async function refuseLockedDataDir(directory: string): Promise<void> {
  const message = await explainLockedDataDir(directory);
  if (message !== undefined) throw new OperatorError(message);
}

async function explainMount(path: string, run: RunProgram): Promise<string | undefined> {
  const mounted = await listMountPoints();
  for (const [source = '', target = '', type, options = ''] of await readTable('/etc/fstab')) {
    if (!isAtOrBelow(path, target) || mounted.has(resolve(target))) continue;
    const device = source.replace(
      /^([A-Z]+)="?([^"]*)"?$/,
      (_all, tag: string, value: string) => `/dev/disk/by-${tag.toLowerCase()}/${value}`,
    );
    // The source of a bind mount is a directory, and that of ZFS a dataset.
    if (type === 'zfs' || options.includes('bind'))
      return (await explainDataset(source, run)) ?? explainClosedVolumes();
    if (!device.startsWith('/dev/')) continue;
    if (!existsSync(device)) return (await explainClosedDevice(device)) ?? explainClosedVolumes();
    if ((await readEncryption([device], run)) === 'Encrypted')
      return `${device} is open, but not yet mounted at ${target}`;
  }
  return undefined;
}

async function explainDataset(place: string, run: RunProgram): Promise<string | undefined> {
  if (!existsSync('/sys/module/zfs')) return undefined;
  const args = ['list', '-H', '-t', 'filesystem', '-o', 'name,mountpoint,keystatus,encryptionroot,canmount'];
  const mounted = await listMountPoints();
  for (const line of (await run('zfs', args, commandMs).catch(() => '')).split('\n')) {
    const [name = '', target = '', key, root = '', canMount] = line.split('\t');
    const isMissing =
      target.startsWith('/') && isAtOrBelow(place, target) && canMount !== 'off' && !mounted.has(target);
    if (key === 'unavailable' && (isMissing || name === place))
      return `the ZFS key is not loaded; run "zfs load-key ${root}"`;
    if (key === 'available' && isMissing)
      return `its ZFS key is loaded, but it is not mounted; run "zfs mount ${name}"`;
  }
  return undefined;
}

async function listMountPoints(): Promise<ReadonlySet<string>> {
  return new Set(
    (await readMounts()).filter(({ type }) => type !== 'autofs').map(({ directory }) => directory),
  );
}

async function readTable(file: string): Promise<readonly (readonly string[])[]> {
  return (await readFile(file, 'utf8').catch(() => ''))
    .split('\n')
    .filter((line) => /^\s*[^\s#]/.test(line))
    .map((line) => line.trim().split(/\s+/).map(unescapeMountField))
    .filter((fields) => fields.length > 1);
}
