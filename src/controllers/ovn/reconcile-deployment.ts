import { isIP } from 'node:net';
import type { Cluster, ClusterStatusOvn } from '../../api/generated/cluster.ts';
import { clusters, members as memberResource } from '../../api/generated/resources.ts';
import { isOvn } from '../../api/network/ovn.ts';
import {
  isConnected,
  planDatabaseMembers,
  type OvnDatabaseMember,
} from '../../reconcilers/ovn/database-members.ts';
import { hashOf } from '../../reconcilers/ovn/rows.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft } from '../commit-draft.ts';
import type { OvnControllerContext } from './ovn-controller-context.ts';

/** How long a server may be disconnected from the databases before it is given up. A reboot takes less. */
const timeoutMs = 120_000;
const recheckMs = 10_000;

/** Records in the Cluster which members run OVN's databases, and signs the members' keys. */
export async function reconcileDatabaseMembersAndCerts(
  term: OvnControllerContext,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, informers } = term;
  const write = (ovn: ClusterStatusOvn | undefined) => {
    const draft = { ...cluster, status: { ...cluster.status, ovn } };
    return commitDraft(clusterApi, { resource: clusters, stored: cluster, draft }, signal);
  };
  const isManaged = cluster.spec?.ovn === undefined;
  if (!informers.networks.list().some(isOvn)) {
    // With no OVN network left, wait until our rows are removed from an external database. Managed ones are simply deleted.
    if (!isManaged && term.hasRows) return { recheckMs };
    await write(undefined);
    return undefined;
  }
  const told = informers.members.list().map(({ status }) => status?.ovn?.tunnelAddress ?? '');
  const tunnelAddresses = [...new Set(told.filter(isPlainIp))].toSorted();
  await write({ tunnelAddresses, ...(isManaged ? await planDatabases(term, cluster, signal) : {}) });
  return { recheckMs };
}

async function planDatabases(
  term: OvnControllerContext,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<ClusterStatusOvn> {
  const { clock, clusterApi, informers, connectedAtMs } = term;
  const authority = await term.readAuthority(signal);
  const members = informers.members
    .list()
    .filter(({ status }) => isPlainIp(status?.ovn?.databaseAddress ?? '::1'));
  await Promise.all(
    members.map(async (stored) => {
      const { ovn } = stored.status ?? {};
      if (ovn?.publicKey === undefined) return;
      const certificate = await authority.certify(stored.metadata.name, ovn.publicKey, ovn.certificate);
      const draft = { ...stored, status: { ...stored.status, ovn: { ...ovn, certificate } } };
      await commitDraft(clusterApi, { resource: memberResource, stored, draft }, signal);
    }),
  );
  const { id, databases: seats = [] } = cluster.status?.ovn ?? {};
  const nowMs = clock.monotonicMs();
  const keyOf = ({ address, since }: OvnDatabaseMember): string => `${address} ${since}`;
  const times = seats.map(
    (seat) =>
      [keyOf(seat), isConnected(seat, members) ? nowMs : (connectedAtMs.get(keyOf(seat)) ?? nowMs)] as const,
  );
  connectedAtMs.clear();
  for (const [key, ms] of times) connectedAtMs.set(key, ms);
  const now = new Date(clock.now()).toISOString();
  const plan = planDatabaseMembers({
    seats,
    members,
    now,
    isLost: (seat) => nowMs - (connectedAtMs.get(keyOf(seat)) ?? nowMs) > timeoutMs,
    isAnswering: nowMs - term.answeredAtMs < timeoutMs / 2,
  });
  if (plan.isFounding && seats.length > 0)
    term.events.record(
      cluster,
      'Warning',
      'OVNFoundedAnew',
      'the OVN databases are lost, and are being recreated from the Networks',
    );
  return {
    id: plan.isFounding ? hashOf(now, `${term.random()}`).slice(0, 16) : id,
    authority: authority.certPem,
    databases: [...plan.seats],
    retired: plan.retired.length === 0 ? undefined : [...plan.retired],
  };
}

/** Validated because an address that one member reports ends up in the rules and commands of all members. */
function isPlainIp(text: string): boolean {
  return isIP(text) !== 0 && !text.includes('%');
}
