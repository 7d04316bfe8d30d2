import assert from 'node:assert/strict';
import { uptime } from 'node:os';

import type { ProcessIdentity } from '../../scripts/lab/processes.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { enableCluster, joinCluster } from '../../test/support/old-hosts/lxd-cluster.ts';
import { startOldDaemon, type OldDaemon } from '../../test/support/old-hosts/old-daemon.ts';
import type { OldKind } from '../../test/support/old-hosts/old-programs.ts';
import { findPrograms, ticksPerSecond } from '../kit/sample-processes.ts';
import { callAt } from './lxd-system.ts';
import { makeHosts } from './make-hosts.ts';
import { poll, time, type Forming } from './system.ts';

export interface LxdDaemons extends AsyncDisposable {
  readonly kind: OldKind;
  readonly members: readonly LabMember[];
  readonly forming: Forming;
  /** See `OldDaemon.clientProgram`. */
  readonly clientProgram: string;
  /** Starts a daemon again that was killed. */
  revive(member: LabMember): Promise<void>;
}

/** As far as it is read here. */
interface LxdMember {
  readonly server_name: string;
  readonly status: string;
  readonly roles: readonly string[];
}

const labs = { lxd: { name: 'blxd' }, incus: { name: 'bincus' } };

/** A cluster with what a new one of Muster has, a `dir` pool and a bridge, and on test hosts like Muster's. */
export async function startLxdDaemons(count: number, kind: OldKind = 'lxd'): Promise<LxdDaemons> {
  await using started = new AsyncDisposableStack();
  const { first, others } = await makeHosts(started, labs[kind].name, count);
  const daemons = new Map<string, OldDaemon>();
  started.defer(async () => {
    await Promise.all([...daemons.values()].map((daemon) => daemon.stop()));
  });
  const start = async (host: LabMember): Promise<OldDaemon> => {
    await daemons.get(host.name)?.stop();
    const daemon = await startOldDaemon(kind, host, { directory: host.dataDirectory });
    daemons.set(host.name, daemon);
    return daemon;
  };

  const founder = await start(first);
  await enableCluster(founder);
  await addDefaults(first);
  const firstMs = await readAgeMs(first);
  const joinsMs: number[] = [];
  for (const host of others) {
    await joinCluster(await start(host), founder);
    await poll(`${host.name} online`, async () => (await listOnline(first)).length === joinsMs.length + 2);
    joinsMs.push(await readAgeMs(host));
  }
  // Fewer than three have one voter.
  const votersMs = count < 3 ? 0 : await time(() => waitForLxdVoters(first));
  const kept = started.move();
  return {
    kind,
    members: [...daemons.values()].map(({ address, host }) => ({ ...host, address })),
    clientProgram: founder.clientProgram,
    forming: { firstMs, joinsMs, votersMs },
    async revive(member) {
      // LXD 5.0.2 sometimes hangs in its first start after a SIGKILL.
      await start(member).catch(() => start(member));
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** Answers the name of the leader, once three members are online and vote. */
export async function waitForLxdVoters(asked: LabMember): Promise<string> {
  let leader: string | undefined;
  await poll('three voters', async () => {
    // A member that has just started may not know its leader yet.
    const online = await listOnline(asked).catch(() => []);
    leader = online.find(({ roles }) => roles.includes('database-leader'))?.server_name;
    return leader !== undefined && online.filter(({ roles }) => roles.includes('database')).length === 3;
  });
  return leader ?? '';
}

export async function findLxdDaemon(host: LabMember): Promise<ProcessIdentity> {
  const found = (await findPrograms([host])).filter(({ program }) => ['incusd', 'lxd'].includes(program));
  // Monitors and helpers are the same program, and younger.
  const [oldest] = found.toSorted((a, b) => Number(a.startTicks) - Number(b.startTicks));
  return oldest ?? assert.fail(`no daemon runs on ${host.namespace}`);
}

/** Of the daemon itself: the mounts and cgroups that a test host makes for it before are not its work. */
async function readAgeMs(host: LabMember): Promise<number> {
  const nowSeconds = uptime();
  return 1_000 * (nowSeconds - Number((await findLxdDaemon(host)).startTicks) / ticksPerSecond);
}

export async function listOnline(asked: LabMember): Promise<readonly LxdMember[]> {
  const members = (await callAt(asked)('GET', '/1.0/cluster/members?recursion=1')) as readonly LxdMember[]; // LXD's own form
  return members.filter(({ status }) => status === 'Online');
}

async function addDefaults(first: LabMember): Promise<void> {
  const call = callAt(first);
  const config = { 'ipv4.address': '10.200.0.1/24', 'ipv4.nat': 'true', 'ipv6.address': 'none' };
  await call('POST', '/1.0/storage-pools', { name: 'local', driver: 'dir' });
  await call('POST', '/1.0/networks', { name: 'lxdbr0', type: 'bridge', config });
  await call('PUT', '/1.0/profiles/default', {
    devices: { eth0: { type: 'nic', name: 'eth0', network: 'lxdbr0' } },
  });
}
