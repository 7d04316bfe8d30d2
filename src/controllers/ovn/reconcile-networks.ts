import { secrets } from '../../api/builtin.ts';
import type { ConditionText } from '../../api/conditions.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Network } from '../../api/generated/network.ts';
import { networks as resource } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import {
  isOvn,
  listDatabaseEndpoints,
  ovnRowNamePrefix,
  ovnClientSecret,
  ovnDatabases,
  parseClientSecret,
  type OvnCredentials,
  type OvnDatabase,
} from '../../api/network/ovn.ts';
import { reportCondition } from '../../api/report-condition.ts';
import { copyJson } from '../../base/copy-json.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { renderCluster, type RenderedCluster } from '../../reconcilers/ovn/render-cluster.ts';
import { programmedCondition } from '../../reconcilers/ovn/programmed.ts';
import { describeUplinkRoute, type UplinkRouteResult } from '../../reconcilers/ovn/uplinks.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft } from '../commit-draft.ts';
import { removeStaleChassis, writeRows } from './northbound.ts';
import type { OvnControllerContext } from './ovn-controller-context.ts';
import { connectToLeader, type OvsdbConnection } from './ovsdb-connection.ts';
import { readOvnInputs } from './read-inputs.ts';
import { acknowledgeForwards, listUnacknowledged, incrementNbCfg } from './acknowledge-forwards.ts';

const connectMs = 3_000;
const writeMs = 30_000;
const retryMs = 1_000;
/** The resync interval, which limits how long an external change to Muster's rows lasts. */
const resyncMs = 30_000;
/** An outage shorter than this, such as an election among OVN's servers, is not reported. */
const graceMs = resyncMs + 15_000;

/** The only writer of the northbound database. Each pass recomputes all rows. */
export async function reconcileNetworks(
  term: OvnControllerContext,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clock, clusterId, informers } = term;
  const networks = informers.networks.list().filter(isOvn);
  if (networks.length === 0 && (cluster.spec?.ovn === undefined || cluster.status?.ovn === undefined))
    return undefined;
  const rendered = renderCluster(readOvnInputs(informers, clusterId));
  const draining = listUnacknowledged(informers);
  term.hasRows = true;
  let failures: ReadonlyMap<string, string>;
  try {
    failures = await withLeader(term, cluster, 'northbound', signal, async (connection) => {
      const refused = await writeRows(connection, clusterId, rendered.rows);
      await incrementNbCfg(term, connection, draining);
      return refused;
    });
  } catch (error) {
    signal.throwIfAborted();
    const conditionText = { status: 'False', reason: 'NoDatabase', message: describeError(error) } as const;
    if (clock.monotonicMs() - term.answeredAtMs > graceMs)
      await Promise.all(networks.map((network) => report(term, network, conditionText, rendered, signal)));
    return { recheckMs: retryMs };
  }
  term.answeredAtMs = clock.monotonicMs();
  term.hasRows = networks.length > 0 || failures.size > 0;
  await Promise.all(
    networks.map((network) => report(term, network, evaluate(network, rendered, failures), rendered, signal)),
  );
  if (cluster.spec?.ovn === undefined) await sweepChassis(term, cluster, signal);
  // The old rows of a network whose transaction was refused are still in force.
  const written = draining.filter(({ spec }) =>
    networks.some(
      ({ metadata }) => metadata.name === spec.network && !failures.has(ovnRowNamePrefix(metadata)),
    ),
  );
  if (written.length === 0) return { recheckMs: resyncMs };
  await withLeader(term, cluster, 'southbound', signal, (connection) =>
    acknowledgeForwards(term, connection, written, signal),
  );
  return { recheckMs: retryMs };
}

function evaluate(
  { metadata }: Network,
  { ways, problems }: RenderedCluster,
  failures: ReadonlyMap<string, string>,
): ConditionText {
  const no = (reason: string, message: string): ConditionText => ({ status: 'False', reason, message });
  const failure = failures.get(ovnRowNamePrefix(metadata));
  const way = ways.get(metadata.name);
  const leftOut = problems.get(metadata.name);
  if (failure !== undefined) return no('Refused', `the OVN database refused it: ${failure}`);
  if (leftOut === undefined) return no('NoSubnet', 'it has no subnet; OVN needs an IPv4 or IPv6 subnet');
  if (way !== undefined && 'problem' in way) return no('NoUplink', way.problem);
  if (way?.gateways.length === 0)
    return no(
      'NoGateway',
      `its uplink ${way.uplink} does not work on any gateway member; see status.ovn of the Members`,
    );
  return {
    status: 'True',
    reason: leftOut.length === 0 ? 'Programmed' : 'Partly',
    message: leftOut.slice(0, 3).join('; '),
  };
}

async function report(
  { clock, clusterApi }: OvnControllerContext,
  stored: Network,
  conditionText: ConditionText,
  { ways }: RenderedCluster,
  signal: AbortSignal,
): Promise<void> {
  const way: UplinkRouteResult | undefined = ways.get(stored.metadata.name);
  const draft = copyJson(stored);
  const status = (draft.status ??= {});
  status.ovn = way === undefined || 'problem' in way ? undefined : describeUplinkRoute(way);
  reportCondition(draft.metadata, status, programmedCondition, conditionText, clock.now());
  await commitDraft(clusterApi, { resource, stored, draft }, signal);
}

async function sweepChassis(
  term: OvnControllerContext,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const names = term.informers.members
    .list()
    .flatMap(({ status }) => status?.ovn?.chassis ?? [])
    .toSorted();
  if (names.length === 0 || term.sweptFor === names.join()) return;
  await withLeader(term, cluster, 'southbound', signal, (connection) =>
    removeStaleChassis(connection, names),
  );
  term.sweptFor = names.join();
}

async function withLeader<T>(
  term: OvnControllerContext,
  cluster: Cluster,
  database: OvnDatabase,
  signal: AbortSignal,
  work: (connection: OvsdbConnection) => Promise<T>,
): Promise<T> {
  const remotes = listDatabaseEndpoints(cluster, database);
  if (remotes.length === 0)
    throw new Error('no member runs the OVN databases yet; install the package ovn-central');
  const credentials = await findCredentials(term, cluster, remotes, signal);
  using whole = createDeadline(term.clock, writeMs, `writing to the ${database} database`, signal);
  using start = createDeadline(term.clock, connectMs, 'waiting for its answer', whole.signal);
  using connection = await connectToLeader(remotes, ovnDatabases[database].schema, credentials, start.signal);
  start.lift();
  return await work(connection);
}

async function findCredentials(
  term: OvnControllerContext,
  cluster: Cluster,
  remotes: readonly string[],
  signal: AbortSignal,
): Promise<OvnCredentials | undefined> {
  if (cluster.spec?.ovn === undefined) return (await term.readAuthority(signal)).credentials;
  if (!remotes.some((remote) => remote.startsWith('ssl:'))) return undefined;
  return parseClientSecret(
    (await term.clusterApi.get(secrets, { namespace: systemNamespace, name: ovnClientSecret }, signal))?.data,
  );
}
