import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { members } from '../../api/generated/resources.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findAddress, findLocalDaemon, type LocalDaemon, type SourceFlags } from './find-daemon.ts';
import { LxdApi } from './lxd-api.ts';
import { createNameMapper, formatSourceName, parseMapFlags, type NameMapper } from './names.ts';
import { planAdoption } from './plan-adoption.ts';
import type { Plan } from './plan.ts';
import { readInventory, type Inventory } from './read-inventory.ts';
import { recoverAdoptedNames } from './recover-names.ts';

export interface AdoptFlags extends SourceFlags {
  readonly map: readonly string[];
}

/** The source and the cluster, for one command. */
export interface Adoption extends ClusterConnection {
  readonly api: LxdApi;
  readonly inventory: Inventory;
  readonly nameOf: NameMapper;
  readonly plan: Plan;
  /** The names given with `--map`. */
  readonly asked: ReadonlyMap<string, string>;
  /** Absent if the source is remote. */
  readonly here?: { readonly daemon: LocalDaemon; readonly member: string } | undefined;
  /** Unlike `signal`, this is not aborted by Ctrl-C, so that a rollback can finish. */
  readonly lasting: AbortSignal;
}

export async function withAdoption(
  connection: ClusterConnection,
  flags: AdoptFlags,
  work: (adoption: Adoption) => Promise<void>,
): Promise<void> {
  const address = await findAddress(flags);
  const asked = parseMapFlags(flags.map);
  const api = new LxdApi(address);
  await using _alone = await requireAlone();
  const inventory = await readInventory(api, connection.signal);
  const { server } = inventory;
  const here =
    'socket' in address
      ? { daemon: await findLocalDaemon(address.socket, server.pid), member: await findOwnMember(connection) }
      : undefined;
  const chosen = await recoverAdoptedNames(connection, inventory, asked);
  if (here !== undefined) chosen.set(formatSourceName({ kind: 'member', name: server.name }), here.member);
  const borrowsBridges = here !== undefined;
  const nameOf = createNameMapper(inventory, chosen, borrowsBridges);
  const plan = planAdoption({ inventory, nameOf, borrowsBridges });
  const interrupted = new AbortController();
  for (const name of ['SIGHUP', 'SIGINT', 'SIGTERM'])
    process.once(name, () => interrupted.abort(new Error('interrupted; run the same command to continue')));
  const signal = AbortSignal.any([connection.signal, interrupted.signal]);
  await work({
    ...connection,
    signal,
    lasting: connection.signal,
    api,
    asked,
    inventory,
    nameOf,
    plan,
    here,
  }).catch((error: unknown) => {
    throw error instanceof Error && error.name === 'AbortError' ? (signal.reason ?? error) : error;
  });
}

/**
 * Allows one run per host, because one run could restart an original while another starts its copy. The kernel releases
 * the lock when the process exits.
 */
async function requireAlone(): Promise<AsyncDisposable> {
  const server = createServer((socket) => socket.destroy()).listen('\0muster-adopt');
  await once(server, 'listening').catch(() => {
    throw new UsageError('another "muster adopt" is running on this host; wait for it to finish');
  });
  return server;
}

async function findOwnMember({ clusterApi, signal }: ClusterConnection): Promise<string> {
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  for (const { metadata, spec } of (await clusterApi.list(members, {}, signal)).items) {
    const host = spec.address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
    const found = await lookup(host, { all: true }).catch(() => []);
    if (found.some(({ address }) => own.includes(address))) return metadata.name;
  }
  throw new UsageError(
    'this host is not a cluster member: join it with "muster init", or copy to other hosts with --from https://HOST:8443',
  );
}
