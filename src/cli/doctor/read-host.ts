import path from 'node:path';
import { constants, open, readFile, rm, statfs } from 'node:fs/promises';
import { connect } from 'node:net';
import { explainLockedDataDir } from '../../base/encryption/explain-lock.ts';
import type { HostSettings } from '../../base/host-checks/check-host-settings.ts';
import { readHostSettings } from '../../base/host-checks/read-host-settings.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import { findLxcfsDirectory } from '../../base/lxcfs.ts';
import { makeDirectory } from '../../base/make-directory.ts';
import { createLocalRunner } from '../../base/run-local-program.ts';
import type { HostFacts } from './evaluate-host.ts';
import { findMissingPrivileges } from './probe-privileges.ts';

/** The programs and directories that a host needs, each with the Debian package that provides it. */
const programs: readonly (readonly [string, string])[] = [
  ['/usr/share/lxc/config', 'liblxc-common'],
  ['newuidmap', 'uidmap'],
  ['ip', 'iproute2'],
  ['nft', 'nftables'],
  ['dnsmasq', 'dnsmasq-base'],
  ['dhcp_release', 'dnsmasq-utils'],
  ['conntrack', 'conntrack'],
  ['restic', 'restic'],
  ['rsync', 'rsync'],
  ['tar', 'tar'],
  ['xz', 'xz-utils'],
];
const forApplications: typeof programs = [
  ['skopeo', 'skopeo'],
  ['umoci', 'umoci'],
  ['busybox', 'busybox-static'],
];
const syncRounds = 15;
const connectMs = 2_000;

/** Inspects this host. Changes nothing, except for a temporary file. */
export async function readHost(dataDir: string): Promise<HostFacts> {
  const member = await readMember(dataDir);
  const lock = await explainLockedDataDir(dataDir);
  const exists = lock === undefined && (await isAccessible(dataDir, constants.R_OK));
  return {
    isRoot: process.getuid?.() === 0,
    missingPrivileges: await findMissingPrivileges(),
    missingPackages: await findMissing(programs),
    missingForApplications: await findMissing(forApplications),
    hasUserNamespaces: await isAccessible('/proc/self/ns/user', constants.R_OK),
    subordinateIds: await readSubordinateIds(),
    dataDir,
    freeBytes: exists ? await readFreeBytes(dataDir) : undefined,
    syncMs: exists ? await measureSync(dataDir).catch(() => undefined) : undefined,
    member,
    lock,
    isListening: member === undefined ? undefined : await answers(member.address),
  };
}

export function readLocalSettings(dataDir: string): Promise<HostSettings> {
  return readHostSettings(dataDir, findLxcfsDirectory(process.env), createLocalRunner(process.env['PATH']));
}

async function findMissing(wanted: typeof programs): Promise<readonly string[]> {
  const directories = [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin', '/sbin'];
  const missing: string[] = [];
  for (const [program, debianPackage] of wanted) {
    const places = directories.map((directory) => path.resolve(directory, program));
    const found = await Promise.all(places.map((place) => isAccessible(place, constants.X_OK)));
    if (!found.includes(true)) missing.push(debianPackage);
  }
  return missing;
}

async function readSubordinateIds(): Promise<number> {
  const text = await readFile('/etc/subuid', 'utf8').catch(() => '');
  const ranges = text.split('\n').map((line) => line.split(':'));
  return Math.max(0, ...ranges.filter(([user]) => user === 'root').map(([, , count]) => Number(count)));
}

async function readFreeBytes(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize;
}

/** Measures what the database waits for on every write: a few kilobytes and fdatasync. */
async function measureSync(dataDir: string): Promise<number> {
  const directory = path.join(dataDir, 'doctor');
  await makeDirectory(directory, 0o700);
  try {
    const file = await open(path.join(directory, 'sync'), 'w');
    const times: number[] = [];
    for (let round = 0; round < syncRounds; round += 1) {
      const started = performance.now();
      await file.write(Buffer.alloc(4_096, round));
      await file.datasync();
      times.push(performance.now() - started);
    }
    await file.close();
    return times.toSorted((a, b) => a - b)[Math.floor(syncRounds / 2)] ?? 0;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function readMember(dataDir: string): Promise<HostFacts['member']> {
  try {
    const text = await readFile(path.join(dataDir, 'config.json'), 'utf8');
    const { name, address } = JSON.parse(text) as { name: string; address: string }; // musterd's own file
    return { name, address };
  } catch {
    return undefined; // No member here, or this user may not read its configuration.
  }
}

function answers(address: string): Promise<boolean> {
  const { hostname, port } = new URL(`https://${address}`);
  return new Promise((resolve) => {
    const socket = connect({
      host: hostname.replace(/^\[|\]$/g, ''),
      port: Number(port || 443),
      timeout: connectMs,
    });
    const end = (isAccessible: boolean) => () => {
      socket.destroy();
      resolve(isAccessible);
    };
    socket.once('connect', end(true)).once('error', end(false)).once('timeout', end(false));
  });
}
