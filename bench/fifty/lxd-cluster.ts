import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';

import { findLxdDaemon, listOnline, startLxdDaemons } from '../systems/lxd-daemons.ts';
import { callAt } from '../systems/lxd-system.ts';
import { poll } from '../systems/system.ts';
import type { LargeCluster, Role } from './large-cluster.ts';

// A project's description is only stored. Most other writes make LXD notify every member.
const project = '/1.0/projects/default';

export async function startLargeLxd(count: number): Promise<LargeCluster> {
  const daemons = await startLxdDaemons(count);
  const { members } = daemons;
  const first = members[0] ?? assert.fail('the cluster has no member');
  const succeeds = (call: Promise<unknown>): Promise<boolean> =>
    call.then(
      () => true,
      () => false,
    );
  // LXD 5.0.2 cannot list the members on a former leader that has come back as a spare, so the one that fails is replaced.
  let turn = 0;
  const listRoles = async (): Promise<Map<string, Role>> => {
    const online = await listOnline(members[turn % count] ?? first).catch(() => undefined);
    if (online === undefined) turn += 1;
    return new Map(online?.map((member) => [member.server_name, roleOf(member.roles)]));
  };
  return {
    name: `LXD ${(await callAt(first)('GET', '/1.0')).environment?.server_version ?? ''}`,
    members,
    async waitForRoles() {
      let found = new Map<string, Role>();
      const isWhole = async (): Promise<boolean> => {
        found = await listRoles();
        const all = [...found.values()];
        return (
          all.length === count && all.includes('leader') && all.filter((role) => role === 'voter').length >= 2
        );
      };
      await poll('all members of LXD', isWhole, 1_000).catch((cause: unknown) => {
        throw new Error(`only these members of LXD are online: ${[...found].join(' ')}`, { cause });
      });
      return found;
    },
    write: (member) => succeeds(callAt(member)('PATCH', project, { description: randomUUID() })),
    read: (member) => succeeds(callAt(member)('GET', project)),
    findDaemon: findLxdDaemon,
    revive: (member) => daemons.revive(member),
    [Symbol.asyncDispose]: () => daemons[Symbol.asyncDispose](),
  };
}

function roleOf(roles: readonly string[]): Role {
  if (roles.includes('database-leader')) return 'leader';
  if (roles.includes('database')) return 'voter';
  return roles.includes('database-standby') ? 'stand-by' : 'spare';
}
