import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import path from 'node:path';

import { describeTestDirectory } from '../../scripts/lab/checkout.ts';
import { findMember, startFounding, startJoining, startMember } from '../../scripts/lab/member-process.ts';
import type { ProcessIdentity } from '../../scripts/lab/processes.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { encodeJoinToken } from '../../src/api/formats/join-token.ts';
import type { Member } from '../../src/api/generated/member.ts';
import { systemClock } from '../../src/base/clock.ts';
import { issueJoinToken } from '../../src/membership/client/issue-join-token.ts';
import { createClusterApi } from '../../src/runtime/create-cluster-api.ts';
import { asBenchCluster } from '../kit/bench-cluster.ts';
import { JsonClient } from '../kit/json-client.ts';
import { makeHosts } from '../systems/make-hosts.ts';
import { timeoutMs, time } from '../systems/system.ts';
import type { CpuShares } from './cpu-shares.ts';
import type { LargeCluster, Role } from './large-cluster.ts';
import { waitForView, type ClusterView } from './member-view.ts';

export interface LargeMuster extends LargeCluster {
  /** From the first join until all members are online, and have their roles and the default pool and network. */
  readonly joinedMs: number;
  clientOf(member: LabMember): JsonClient;
}

const drivers = ['--drivers', 'sim'];
export const logDirectory = describeTestDirectory('bench-fifty-logs');

export async function startLargeMuster(
  count: number,
  atOnce: number,
  shares: CpuShares,
): Promise<LargeMuster> {
  await using started = new AsyncDisposableStack();
  const { lab, first, others } = await makeHosts(started, 'fifty', count);
  const members = [first, ...others];
  started.defer(async () => {
    for (const { name, logFile } of members)
      await cp(logFile, path.join(logDirectory, String(count), `${name}.log`)).catch(() => undefined);
  });
  const enter = async (member: LabMember): Promise<void> =>
    shares.enter(member, [(await findDaemon(member)).pid]);
  for (const member of members) await shares.weigh(member, member === first);
  await startFounding(first, drivers);
  await enter(first);
  await waitUntilServing(first);

  const cluster = asBenchCluster(lab, members);
  const clients = new Map(members.map((member) => [member, new JsonClient(cluster.endpoint(member))]));
  started.defer(() => clients.forEach((client) => client.close()));
  const clientOf = (member: LabMember): JsonClient => clients.get(member) ?? assert.fail(member.name);
  const waitFor = (what: string, isWanted: (view: ClusterView) => boolean): Promise<ClusterView> =>
    waitForView(clientOf(first), what, isWanted);
  const isWhole = ({ online, roles, furnished }: ClusterView): boolean =>
    online.length === count &&
    furnished === count &&
    roles.voters === 3 &&
    roles.standbys === Math.min(2, count - 3);

  await waitFor('founded', ({ online }) => online.length === 1);
  using clusterApi = createClusterApi(cluster.endpoint(first));
  const issuer = { clusterApi, caPem: cluster.endpoint(first).caPem, clock: systemClock };
  const join = async (member: LabMember): Promise<void> => {
    const token = await issueJoinToken(issuer, member.name, AbortSignal.timeout(timeoutMs));
    await startJoining(member, encodeJoinToken(token), drivers);
    await enter(member);
  };
  const joinedMs = await time(async () => {
    for (let joined = 1; joined < count; joined += atOnce) {
      await Promise.all(members.slice(joined, joined + atOnce).map(join));
      await waitFor('joined', ({ online }) => online.length === Math.min(count, joined + atOnce));
    }
    await waitFor('whole', isWhole);
  });

  const kept = started.move();
  const note = { metadata: { generateName: 'note-' } };
  return {
    name: 'Muster',
    members,
    joinedMs,
    clientOf,
    findDaemon,
    async waitForRoles() {
      const { online } = await waitFor('whole', isWhole);
      return new Map(online.map((member) => [member.metadata.name, roleOf(member)]));
    },
    write: async (member) =>
      (await clientOf(member).send('POST', '/api/v1/namespaces/default/configmaps', note)) === 201,
    read: async (member) => (await clientOf(member).send('GET', '/api/v1/namespaces/default')) === 200,
    async revive(member) {
      await startMember(member, drivers);
      await enter(member);
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

async function findDaemon(member: LabMember): Promise<ProcessIdentity> {
  return (await findMember(member)) ?? assert.fail(`${member.name} does not run`);
}

function roleOf({ status }: Member): Role {
  return status?.roles?.includes('database-leader') === true ? 'leader' : (status?.databaseRole ?? 'spare');
}
