import { randomBytes } from 'node:crypto';
import { findShutdown } from '../../api/cluster/shutdown.ts';
import { clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { UsageError } from '../../base/usage-error.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import { confirm } from '../shared/ask.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';

interface ShutdownFlags {
  readonly cancel?: boolean;
  readonly killAfter?: number;
  readonly wait?: boolean;
  readonly yes?: boolean;
}

const uncleanCode = 3;
const place = { name: clusterName };

/** Begins a shutdown of the cluster, or follows the one that is in progress. */
export async function shutDownCluster(connection: ClusterConnection, flags: ShutdownFlags): Promise<void> {
  const { clusterApi, signal } = connection;
  const ask = (shutdown: object | null): Promise<unknown> =>
    retryDuringElection(() => clusterApi.mergePatch(clusters, place, { spec: { shutdown } }, {}, signal));
  // Not retried, so that a cluster without quorum does not keep a UPS daemon waiting.
  const cluster = await clusterApi.get(clusters, place, signal);
  const current = findShutdown(cluster);
  if (flags.cancel === true) {
    await ask(null);
    console.error(current === undefined ? 'No shutdown is in progress.' : 'The instances start again.');
    return;
  }
  const isAsked = current !== undefined && current.request === cluster?.spec?.shutdown?.request;
  if (!isAsked && flags.yes !== true && !(await confirm('Stop all instances of the cluster?', '--yes')))
    throw new UsageError('nothing was changed');
  const request = isAsked ? current.request : randomBytes(6).toString('hex');
  await ask({ request, killAfterSeconds: flags.killAfter ?? (isAsked ? undefined : null) });
  if (flags.wait !== false) await follow(connection, request);
}

async function follow(connection: ClusterConnection, request: string): Promise<void> {
  let shown = '';
  const problems = await watchUntil(connection, clusters, place, (cluster) => {
    const { spec, status: { shutdown } = {} } = cluster ?? {};
    if (shutdown?.request === request && shutdown.state === 'Ended')
      throw new Error(`the shutdown has ended: ${shutdown.message}`);
    if (spec?.shutdown === undefined) throw new Error('the shutdown was cancelled');
    // Another client's request at the same time continues this shutdown under its own name.
    if (shutdown === undefined || ![request, spec.shutdown.request].includes(shutdown.request))
      return undefined;
    if (shutdown.state === 'Down') return shutdown.problems ?? [];
    if (shutdown.message !== shown) console.error((shown = shutdown.message));
    return undefined;
  });
  console.log('The cluster is shut down, and its hosts may be powered off. It starts when they are back.');
  for (const problem of problems) console.error(`muster: ${problem}`);
  if (problems.length > 0) process.exitCode = uncleanCode;
}
