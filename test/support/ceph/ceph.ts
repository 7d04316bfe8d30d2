import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { appendFile, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { claimDirectory } from '../claim-directory.ts';
import { eventually } from '../eventually.ts';
import { capsToMakeOsdPools, describeCapsInDirectory, testUsers, type Caps } from './ceph-users.ts';

/** A real Ceph, as small as it can be. It is on no test host, so it loses nothing with one. */
export interface TestCeph {
  readonly configFile: string;
  /** One of Ceph's tools, as its administrator. */
  run(program: string, ...args: readonly string[]): Promise<string>;
  addUser(name: string, caps: Caps): Promise<void>;
  /** They count from 0. */
  killOsd(index: number): Promise<void>;
  /** Whatever still uses it hangs from then on. */
  remove(): Promise<void>;
}

export interface TestCephOptions {
  readonly name: string;
  /** Of this machine. The members of a lab reach the first one of their subnet. */
  readonly address?: string;
  /** Each has a copy of everything. */
  readonly osds: 1 | 3;
  readonly hasFileSystem?: boolean;
  /** Also speaks the first protocol, and listens at Ceph's usual ports: for an address of its own. */
  readonly servesOldClients?: boolean;
}

export const testFileSystem = 'files';

interface Starting extends TestCeph {
  readonly directory: string;
  start(kind: string, id: string): void;
}

const startMs = 120_000;

export async function startCeph(options: TestCephOptions): Promise<TestCeph> {
  const { name, address = '127.0.0.1', osds, hasFileSystem = false } = options;
  const claim = await claimDirectory(`${name}-ceph`);
  const { directory } = claim;
  const configFile = join(directory, 'ceph.conf');
  const daemons = new Map<string, ChildProcess>();
  const ceph: Starting = {
    directory,
    configFile,
    run: (program, ...args) => runCommand(program, ['--conf', configFile, ...args], { timeoutMs: startMs }),
    start(kind, id) {
      const words = ['--pdeathsig', 'KILL', `ceph-${kind}`, '--conf', configFile, '-f', '-i', id];
      daemons.set(`${kind}.${id}`, spawn('setpriv', words, { stdio: 'ignore' }));
    },
    async addUser(user, caps) {
      const entry = await ceph.run(
        'ceph',
        'auth',
        'get-or-create',
        `client.${user}`,
        ...Object.entries(caps).flat(),
      );
      await appendFile(join(directory, 'keyring'), `${entry}\n`);
    },
    killOsd: (index) => kill(daemons.get(`osd.${index}`) ?? assert.fail(`there is no OSD ${index}`)),
    async remove() {
      await Promise.all(daemons.values().map(kill));
      await rm(directory, { recursive: true, force: true });
      await claim.release();
    },
  };
  try {
    await rm(directory, { recursive: true, force: true });
    await mkdir(join(directory, 'no-modules'), { recursive: true });
    await startMonitor(ceph, address, options);
    ceph.start('mgr', 'a');
    await Promise.all([
      startOsds(ceph, osds),
      ceph.addUser(testUsers.ceph, capsToMakeOsdPools),
      ceph.run('ceph', 'config', 'set', 'mon', 'mon_allow_pool_delete', 'true'),
    ]);
    if (hasFileSystem) await startFileSystem(ceph);
  } catch (error) {
    await ceph.remove();
    throw error;
  }
  return ceph;
}

async function startMonitor(
  ceph: Starting,
  address: string,
  { osds, servesOldClients = false }: TestCephOptions,
): Promise<void> {
  const { configFile, directory } = ceph;
  const fsid = randomUUID();
  const monitor = servesOldClients
    ? `[v2:${address}:3300,v1:${address}:6789]`
    : `[v2:${address}:${await findFreePort()}]`;
  await writeFile(configFile, formatConfig({ directory, fsid, address, monitor }, osds));
  const key = (await ceph.run('ceph-authtool', '--gen-print-key')).trim();
  const rights = ['mon', 'mgr', 'osd', 'mds'].map((kind) => `caps ${kind} = "allow *"\n`).join('');
  const users = ['mon.', 'client.admin', 'mgr.a', 'mds.a', 'osd.0', 'osd.1', 'osd.2'];
  await writeFile(
    join(directory, 'keyring'),
    users.map((user) => `[${user}]\nkey = ${key}\n${rights}`),
    { mode: 0o600 },
  );
  const map = join(directory, 'monmap');
  await ceph.run('monmaptool', '--create', '--fsid', fsid, '--addv', 'a', monitor, map);
  await ceph.run('ceph-mon', '--mkfs', '-i', 'a', '--monmap', map);
  ceph.start('mon', 'a');
}

async function startOsds(ceph: Starting, count: number): Promise<void> {
  const start = async (): Promise<void> => {
    const uuid = randomUUID();
    const id = (await ceph.run('ceph', 'osd', 'create', uuid)).trim();
    await mkdir(join(ceph.directory, `osd.${id}`));
    await ceph.run('ceph-osd', '--mkfs', '--no-mon-config', '-i', id, '--osd-uuid', uuid);
    ceph.start('osd', id);
  };
  await Promise.all(Array.from({ length: count }, start));
  await eventually(`${count} OSDs`, startMs, async () => {
    assert.match(await ceph.run('ceph', 'osd', 'stat'), new RegExp(` ${count} up`));
  });
}

async function startFileSystem(ceph: Starting): Promise<void> {
  const pools = [`${testFileSystem}-meta`, `${testFileSystem}-data`];
  ceph.start('mds', 'a');
  await Promise.all(pools.map((pool) => ceph.run('ceph', 'osd', 'pool', 'create', pool)));
  await ceph.run('ceph', 'fs', 'new', testFileSystem, ...pools);
  await ceph.addUser(testUsers.cephfs, describeCapsInDirectory(testFileSystem, '/'));
  await eventually('metadata server', startMs, async () => {
    assert.match(await ceph.run('ceph', 'mds', 'stat'), /up:active/);
  });
}

async function kill(daemon: ChildProcess): Promise<void> {
  if (daemon.kill('SIGKILL')) await once(daemon, 'exit');
}

type MemberEndpoints = Readonly<Record<'address' | 'directory' | 'fsid' | 'monitor', string>>;

// The manager is there to count what is used. Its modules would take longer to load than all the rest to start.
function formatConfig({ directory, fsid, address, monitor }: MemberEndpoints, osds: number): string {
  return `[global]
fsid = ${fsid}
mon_host = ${monitor}
keyring = ${directory}/keyring
run_dir = ${directory}
crash_dir = ${directory}
log_file = ${directory}/$name.log
admin_socket =
ms_bind_msgr1 = ${monitor.includes('v1:')}
ms_async_op_threads = 1
osd_crush_chooseleaf_type = 0
osd_pool_default_size = ${osds}
osd_pool_default_pg_num = 4
osd_pool_default_pg_autoscale_mode = off
[mon]
mon_data = ${directory}/$name
mon_cluster_log_file = ${directory}/cluster.log
mon_allow_pool_size_one = true
mon_data_avail_crit = 1
paxos_propose_interval = 0.05
[mgr]
public_addr = ${address}
mgr_data = ${directory}
mgr_module_path = ${directory}/no-modules
[mds]
public_addr = ${address}
[osd]
public_addr = ${address}
cluster_addr = ${address}
osd_data = ${directory}/$name
# "ceph tell" is answered by the thread of this socket.
admin_socket = ${directory}/$name.asok
osd_op_queue = wpq
osd_op_num_shards = 1
osd_op_num_threads_per_shard = 2
bluestore_block_size = 64G
bluestore_cache_autotune = false
bluestore_cache_size = 64M
[client]
log_file =
`;
}
