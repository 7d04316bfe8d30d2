import { readFile } from 'node:fs/promises';
import path from 'node:path';

import type { LabMember } from '../../../scripts/lab/spec.ts';
import { startOldDaemon, type OldDaemon } from './old-daemon.ts';

export interface LxdCluster extends AsyncDisposable {
  /** In the order of their hosts, whose names they have as members. */
  readonly daemons: readonly OldDaemon[];
}

/** A cluster without pools, networks and images: `furnish` adds them. */
export async function startLxdCluster(hosts: readonly LabMember[]): Promise<LxdCluster> {
  await using started = new AsyncDisposableStack();
  const daemons: OldDaemon[] = [];
  for (const host of hosts) daemons.push(started.use(await startOldDaemon('lxd', host)));
  await joinAll(daemons);
  const kept = started.move();
  return { daemons, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Makes a cluster of new daemons, also of Incus. */
export async function joinAll([first, ...others]: readonly OldDaemon[]): Promise<void> {
  if (first === undefined) return;
  await enableCluster(first);
  for (const other of others) await joinCluster(other, first);
}

export async function enableCluster(first: OldDaemon): Promise<void> {
  await first.client('config', 'set', `core.https_address=${first.address}`);
  await first.client('cluster', 'enable', first.host.name);
}

export async function joinCluster(joiner: OldDaemon, first: OldDaemon): Promise<void> {
  const certificate = await readFile(path.join(first.directory, 'cluster.crt'), 'utf8');
  const token = (await first.client('cluster', 'add', '--quiet', joiner.host.name)).trim();
  const request = {
    enabled: true,
    server_name: joiner.host.name,
    server_address: joiner.address,
    cluster_address: first.address,
    cluster_certificate: certificate,
    ...(first.kind === 'lxd' ? { cluster_password: token } : { cluster_token: token }),
  };
  await joiner.client('query', '--wait', '-X', 'PUT', '-d', JSON.stringify(request), '/1.0/cluster');
}
