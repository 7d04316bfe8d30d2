import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';

import { sendSignal, waitUntilGone } from '../../scripts/lab/processes.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { findPrograms } from '../kit/sample-processes.ts';
import { timeoutMs, poll, time } from '../systems/system.ts';
import type { CpuShares } from './cpu-shares.ts';
import type { LargeCluster, Role } from './large-cluster.ts';
import { measureCosts, type Cost } from './read-costs.ts';

export interface Kill {
  readonly role: Role;
  /** Until a write through a voter and one through a spare have both succeeded. */
  readonly writesMs: number;
  /** Until every surviving member has answered a read that needs the leader. */
  readonly everyMemberMs: number;
  /** Each survivor's cost, with its role after the kill. */
  readonly costs: readonly (Cost & { readonly role: Role })[];
}

const calmMs = 4_000;
/** Costs are counted until this long after service has resumed, so that they include the start of the controllers. */
export const aftermathMs = 4_000;

/** Gives each member its CPU share, and returns the roles. */
export async function settle(cluster: LargeCluster, shares: CpuShares): Promise<ReadonlyMap<string, Role>> {
  await Promise.all(
    cluster.members.map((member) => poll(`a read at ${member.name}`, () => cluster.read(member), 250)),
  );
  await delay(calmMs);
  const roles = await cluster.waitForRoles();
  for (const member of cluster.members) {
    const pids = (await findPrograms([member])).map(({ pid }) => pid);
    await shares.enter(member, pids);
    await shares.weigh(member, ['leader', 'voter'].includes(roles.get(member.name) ?? ''));
  }
  return roles;
}

/** Kills a member with this role, measures the outage, and starts the member again. */
export async function measureKill(cluster: LargeCluster, shares: CpuShares, role: Role): Promise<Kill> {
  const roles = await settle(cluster, shares);
  const pick = (wanted: Role, from: readonly LabMember[]): LabMember | undefined => {
    const found = from.filter(({ name }) => roles.get(name) === wanted);
    return found[randomInt(Math.max(1, found.length))];
  };
  const victim = pick(role, cluster.members) ?? assert.fail(`no member is a ${role}`);
  const survivors = cluster.members.filter((member) => member !== victim);
  const writers = [pick('voter', survivors), pick('spare', survivors)].filter((one) => one !== undefined);
  // A cluster without spares is written through all survivors.
  const asked = writers.length === 2 ? writers : survivors;
  for (const member of asked) assert(await cluster.write(member), `${member.name} accepts no write`);
  const daemon = await cluster.findDaemon(victim);
  const untilAll = (
    members: readonly LabMember[],
    call: (member: LabMember) => Promise<boolean>,
  ): Promise<number> =>
    time(() => Promise.all(members.map((member) => poll(`an answer of ${member.name}`, () => call(member)))));

  let writesMs = 0;
  let everyMemberMs = 0;
  const costs = await measureCosts(survivors, shares, async () => {
    const goneMs = await time(async () => {
      assert((await sendSignal(daemon, 'SIGKILL')) && (await waitUntilGone(daemon, timeoutMs)));
    });
    const [writes, reads] = await Promise.all([
      untilAll(asked, (member) => cluster.write(member)),
      untilAll(survivors, (member) => cluster.read(member)),
    ]);
    [writesMs, everyMemberMs] = [goneMs + writes, goneMs + reads];
    await delay(aftermathMs);
  });
  await cluster.revive(victim);
  await poll(`the return of ${victim.name}`, () => cluster.read(victim), 250);
  const [leader] = [...(await cluster.waitForRoles())].find(([, one]) => one === 'leader') ?? [];
  const roleOf = (name: string): Role => (name === leader ? 'leader' : (roles.get(name) ?? 'spare'));
  return {
    role,
    writesMs,
    everyMemberMs,
    costs: [...costs].map(([name, cost]) => ({ ...cost, role: roleOf(name) })),
  };
}
