import { secrets } from '../../api/builtin.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member, MemberStatusOvn } from '../../api/generated/member.ts';
import type { Network } from '../../api/generated/network.ts';
import { members as resource } from '../../api/generated/resources.ts';
import { clusterName, systemNamespace } from '../../api/names.ts';
import { isOvn, listDatabaseEndpoints, ovnClientSecret, parseClientSecret } from '../../api/network/ovn.ts';
import { parentInterfaceOn } from '../../api/network/parent-network.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import { commitStatus, type AgentTools, type Reconcile } from '../shared/agent-tools.ts';
import { networkInterfaceName } from '../shared/network-names.ts';
import { findOwnIp } from '../system/find-own-ip.ts';
import { ensureOwnKey, ensureTlsFiles, type TlsFiles } from './credentials.ts';
import { findProgram } from '../exec/find-program.ts';
import { reconcileDatabases, backUpAndUpgradeDatabases, removeDatabases } from './databases.ts';
import type { OvnHost } from './ovn-host.ts';
import type { Uplink } from './uplinks.ts';

export interface OvnAgentDeps extends AgentTools {
  readonly ovn: OvnHost;
  readonly clusters: Informer<Cluster>;
  readonly members: Informer<Member>;
  readonly networks: Informer<Network>;
  /** Whether this host has an OVN network, including one that the API does not know. */
  readonly hasParts: () => Promise<boolean>;
  /** Called when the OVN networks need to be reconciled. */
  readonly onChange: () => void;
}

interface Pass extends OvnAgentDeps {
  readonly cluster: Cluster;
  readonly member: Member;
  /** Filled in step by step, so that the progress made before a failure is still reported. */
  readonly report: MemberStatusOvn;
}

const settledMs = 5_000;
const joiningMs = 500;
const maintainEveryMs = 10 * 60_000;

/** Runs this member's part of OVN while an OVN network exists, and reports its state in the Member. */
export function createOvnAgent(deps: OvnAgentDeps): Reconcile {
  const { clock, clusters, members, memberName, networks, ovn } = deps;
  const maintenance = { dueMs: 0 };
  const describeState = (): string => (ovn.state.kind === 'up' ? ovn.state.revision : ovn.state.message);
  return async (_key, signal) => {
    const cluster = clusters.get(clusterName);
    const member = members.get(memberName);
    if (cluster === undefined || member === undefined) return undefined;
    const isNeeded =
      deps.isInWitnessMode?.() === true
        ? cluster.status?.ovn?.databases?.some((database) => database.member === memberName) === true
        : cluster.status?.ovn !== undefined || networks.list().some(isOvn);
    if (!isNeeded) {
      if (await deps.hasParts()) return { recheckMs: settledMs };
      await ovn.remove(signal);
      await notify(deps, undefined, signal);
      return undefined;
    }
    const pass: Pass = { ...deps, cluster, member, report: {} };
    const before = describeState();
    let isJoining = false;
    try {
      isJoining = await keep(pass, signal);
      if (pass.report.database !== undefined && clock.monotonicMs() >= maintenance.dueMs) {
        maintenance.dueMs = clock.monotonicMs() + maintainEveryMs;
        await backUpAndUpgradeDatabases(ovn.tools, signal);
      }
    } catch (error) {
      signal.throwIfAborted();
      pass.report.message = describeError(error);
      if (ovn.state.kind !== 'up') ovn.state = { kind: 'failed', message: pass.report.message };
    }
    if (describeState() !== before) deps.onChange();
    // These fields survive a failed reconcile, because the chassis may still be forwarding packets.
    const { chassis, datapath, tunnelAddress, uplinks, publicKey } = member.status?.ovn ?? {};
    await notify(deps, { chassis, datapath, tunnelAddress, uplinks, publicKey, ...pass.report }, signal);
    return { recheckMs: isJoining ? joiningMs : settledMs };
  };
}

/** Returns true while this member's database servers have not joined their Raft clusters. */
async function keep(pass: Pass, signal: AbortSignal): Promise<boolean> {
  const { cluster, member, memberName, ovn, report } = pass;
  await ovn.prepare();
  const address = await findOwnIp(member, signal);
  const isManaged = cluster.spec?.ovn === undefined;
  if (isManaged && (await findProgram('ovn-northd')) !== undefined) report.databaseAddress = address;
  const tls = await (isManaged ? findOwnTls(pass) : findGivenTls(pass, signal));
  const southbound = listDatabaseEndpoints(cluster, 'southbound');
  const { id, databases = [], retired = [], tunnelAddresses = [] } = cluster.status?.ovn ?? {};
  if (isManaged && (tls === undefined || id === undefined || southbound.length === 0)) {
    if (ovn.state.kind !== 'up') ovn.state = { kind: 'waiting', message: 'waiting for the OVN databases' };
    return false;
  }
  const own = databases.find((one) => one.address === report.databaseAddress);
  const desired = { retired, addresses: databases.map((one) => one.address) };
  const serve = async (): Promise<void> => {
    if (own === undefined || id === undefined || tls === undefined) await removeDatabases(ovn.tools, signal);
    else report.database = await reconcileDatabases(ovn.tools, { ...desired, id, own, tls }, signal);
  };
  // The databases and the chassis are independent on this host, so a failure here does not skip the chassis.
  const [served] = await Promise.allSettled([serve()]);
  const tunnelAddress = canonicalIp(member.spec.ovn?.tunnelAddress ?? address);
  const uplinks = listUplinks(pass.networks, memberName);
  const chassis = { memberName, id: isManaged ? id : undefined, southbound, tunnelAddress, tls };
  Object.assign(report, await ovn.keep({ ...chassis, tunnelAddresses, uplinks }, signal));
  if (served.status === 'rejected') throw served.reason;
  return own !== undefined && report.database === undefined;
}

async function findOwnTls({ ovn, cluster, member, report }: Pass): Promise<TlsFiles | undefined> {
  const { keyPem, publicKeyPem } = await ensureOwnKey(ovn.tools.directory);
  report.publicKey = publicKeyPem;
  const { publicKey, certificate: certPem } = member.status?.ovn ?? {};
  const caPem = cluster.status?.ovn?.authority;
  if (caPem === undefined || certPem === undefined || publicKey !== publicKeyPem) return undefined;
  return ensureTlsFiles(ovn.tools.directory, { keyPem, certPem, caPem });
}

async function findGivenTls(
  { cluster, clusterApi, ovn }: Pass,
  signal: AbortSignal,
): Promise<TlsFiles | undefined> {
  if (!listDatabaseEndpoints(cluster, 'southbound').some((remote) => remote.startsWith('ssl:')))
    return undefined;
  const secret = await clusterApi.get(secrets, { namespace: systemNamespace, name: ovnClientSecret }, signal);
  return ensureTlsFiles(ovn.tools.directory, parseClientSecret(secret?.data));
}

function listUplinks(networks: Informer<Network>, memberName: string): readonly Uplink[] {
  const names = new Set(
    networks
      .list()
      .flatMap(({ spec, status }) =>
        status?.ovn?.uplink === undefined || spec.type !== 'ovn' ? [] : [status.ovn.uplink],
      ),
  );
  return [...names].toSorted().flatMap((name) => {
    const uplink = networks.get(name);
    const parent =
      uplink?.spec.type === 'bridge'
        ? networkInterfaceName(name)
        : uplink && parentInterfaceOn(uplink, memberName);
    return parent === undefined ? [] : [{ name, parent }];
  });
}

/** The controllers write the certificate. It is kept unless the key has changed, which invalidates it. */
async function notify(
  deps: OvnAgentDeps,
  report: MemberStatusOvn | undefined,
  signal: AbortSignal,
): Promise<void> {
  const stored = deps.members.get(deps.memberName);
  if (stored === undefined) return;
  const known = stored.status?.ovn;
  const certificate = known?.publicKey === report?.publicKey ? known?.certificate : undefined;
  const ovn = report && { ...report, certificate };
  await commitStatus(deps, resource, stored, { ovn }, signal);
}
