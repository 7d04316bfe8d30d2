import { apiError, isApiError } from '../../api/api-error.ts';
import { networks, storagePools } from '../../api/generated/resources.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { MemberConfigEntry } from '../client/join-protocol.ts';
import {
  findMemberConfigProblem,
  networkMembersWithConfig,
  poolMembersWithConfig,
  type MemberConfigTargets,
} from './member-config.ts';

const fieldManager = 'muster-join';

type MemberConfigApi = Pick<ClusterApi, 'list' | 'mergePatch'>;

export async function readMemberConfigTargets(
  clusterApi: Pick<ClusterApi, 'list'>,
  signal: AbortSignal,
): Promise<MemberConfigTargets> {
  const pools = await clusterApi.list(storagePools, {}, signal);
  return { pools: pools.items, networks: (await clusterApi.list(networks, {}, signal)).items };
}

/** Validates the member-specific settings with a dry run, before the join changes anything. */
export async function checkMemberConfig(
  clusterApi: MemberConfigApi,
  member: string,
  entries: readonly MemberConfigEntry[],
  signal: AbortSignal,
): Promise<void> {
  if (entries.length === 0) return;
  const problem = findMemberConfigProblem(entries, await readMemberConfigTargets(clusterApi, signal));
  if (problem !== undefined) throw apiError('BadRequest', problem);
  await writeMemberConfig(clusterApi, { member, entries, isDryRun: true }, signal);
}

/** Must run before the Member is created, so that its host agent never creates a pool or network with the wrong settings. */
export async function applyMemberConfig(
  clusterApi: MemberConfigApi,
  member: string,
  entries: readonly MemberConfigEntry[],
  signal: AbortSignal,
): Promise<void> {
  if (entries.length > 0) await writeMemberConfig(clusterApi, { member, entries }, signal);
}

interface MemberConfig {
  readonly member: string;
  readonly entries: readonly MemberConfigEntry[];
  readonly isDryRun?: true;
}

async function writeMemberConfig(
  clusterApi: MemberConfigApi,
  config: MemberConfig,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    try {
      await patchTargets(clusterApi, config, signal);
      return;
    } catch (error) {
      // Hosts that join concurrently write the same objects. Each conflict means that one of them succeeded, so retry.
      if (!isApiError(error, 'Conflict')) throw error;
    }
  }
}

async function patchTargets(
  clusterApi: MemberConfigApi,
  { member, entries, isDryRun }: MemberConfig,
  signal: AbortSignal,
): Promise<void> {
  const options = { fieldManager, ...(isDryRun === undefined ? {} : { isDryRun }) };
  const targets = await readMemberConfigTargets(clusterApi, signal);
  for (const pool of targets.pools) {
    const members = poolMembersWithConfig(pool, member, entries);
    if (members === undefined) continue;
    const { name, resourceVersion } = pool.metadata;
    const patch = { metadata: { resourceVersion }, spec: { members } };
    await clusterApi.mergePatch(storagePools, { name }, patch, options, signal);
  }
  for (const network of targets.networks) {
    const members = networkMembersWithConfig(network, member, entries);
    if (members === undefined) continue;
    const { name, resourceVersion } = network.metadata;
    const patch = { metadata: { resourceVersion }, spec: { members } };
    await clusterApi.mergePatch(networks, { name }, patch, options, signal);
  }
}
