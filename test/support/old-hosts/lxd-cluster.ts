import { readFile } from 'node:fs/promises';
import path from 'node:path';

import type { LabMember } from '../../../scripts/lab/spec.ts';
import { startOldDaemon, type OldDaemon, type OldDaemonOptions } from './old-daemon.ts';

export interface LxdCluster extends AsyncDisposable {
  /** In the order of their hosts, whose names they have as members. */
  readonly daemons: readonly OldDaemon[];
}

/** A cluster without pools, networks and images: `furnish` adds them. */
export async function startLxdCluster(
  hosts: readonly LabMember[],
  optionsOf: (host: LabMember) => OldDaemonOptions = () => ({}),
): Promise<LxdCluster> {
  await using started = new AsyncDisposableStack();
  const daemons: OldDaemon[] = [];
  for (const host of hosts) daemons.push(started.use(await startOldDaemon('lxd', host, optionsOf(host))));
  await joinAll(daemons);
  const kept = started.move();
  return { daemons, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Makes a cluster of new daemons, also of Incus. */
export async function joinAll([first, ...others]: readonly OldDaemon[]): Promise<void> {
  if (first === undefined) return;
  await first.client('config', 'set', `core.https_address=${first.address}`);
  await first.client('cluster', 'enable', first.host.name);
  const certificate = await readFile(path.join(first.directory, 'cluster.crt'), 'utf8');
  for (const other of others) {
    const token = (await first.client('cluster', 'add', '--quiet', other.host.name)).trim();
    const request = {
      ...{ enabled: true, server_name: other.host.name, server_address: other.address },
      ...{ cluster_address: first.address, cluster_certificate: certificate },
      ...(first.kind === 'lxd' ? { cluster_password: token } : { cluster_token: token }),
    };
    await other.client('query', '--wait', '-X', 'PUT', '-d', JSON.stringify(request), '/1.0/cluster');
  }
}
