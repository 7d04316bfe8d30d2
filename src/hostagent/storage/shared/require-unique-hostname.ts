import { hostname } from 'node:os';
import type { Member } from '../../../api/generated/member.ts';
import { members } from '../../../api/generated/resources.ts';
import type { StoragePool } from '../../../api/generated/storage-pool.ts';
import { isIsolated } from '../../../base/isolation.ts';
import type { AgentTools } from '../../shared/agent-tools.ts';
import { HostError } from '../../exec/host-error.ts';

/** From this feature level on, members report `status.hostname`. */
const hostnameLevel = 5;

interface Mounter {
  readonly name: string;
  readonly hostname: string;
  /** Whether this member has had the pool before. */
  readonly isKnown: boolean;
}

/**
 * Throws if another member has this host name. Call it before a pool is mounted: an NFS server mistakes two clients with one host
 * name for a single client that keeps rebooting, and drops the first one's locks as soon as the second connects.
 */
export async function requireUniqueHostname(
  { clusterApi, memberName }: Pick<AgentTools, 'clusterApi' | 'memberName'>,
  pool: StoragePool,
  isKnown: boolean,
  signal: AbortSignal,
): Promise<void> {
  // Simulated members share one host name, and mount nothing.
  if (pool.spec.driver !== 'nfs' || isIsolated()) return;
  const { items } = await clusterApi.list(members, {}, signal);
  const obstacle = findHostnameObstacle({ name: memberName, hostname: hostname(), isKnown }, pool, items);
  if (obstacle !== undefined) throw new HostError('Unavailable', `mounting the NFS export: ${obstacle}`);
}

export function findHostnameObstacle(
  self: Mounter,
  pool: Pick<StoragePool, 'status'>,
  all: readonly Pick<Member, 'metadata' | 'status'>[],
): string | undefined {
  const named = all
    .filter(({ status }) => status?.hostname === self.hostname)
    .map((one) => one.metadata.name);
  const hasPool = (name: string): boolean =>
    pool.status?.members?.some((part) => part.name === name && part.state === 'Created') === true;
  // A member that already has the pool ignores a refused member with the same host name, so that it can remount after a reboot.
  const twin = named.find((name) => name !== self.name && (!self.isKnown || hasPool(name)));
  // Renaming the other host would not help: Linux keeps sending its old host name until the export is unmounted.
  if (twin !== undefined)
    return `members ${self.name} and ${twin} both have the host name ${self.hostname}, so the server would drop their locks; change that of ${self.name} with "hostnamectl set-hostname"`;
  // A member waits until its own host name is published, so of two that start together, at least one sees the other.
  // The CRDs of an older leader drop that field.
  const isUpgrading = all.some(
    ({ status }) => (status?.featureLevels?.newest ?? hostnameLevel) < hostnameLevel,
  );
  return self.isKnown || isUpgrading || named.includes(self.name)
    ? undefined
    : 'this member has not reported its host name yet';
}
