import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import type { LabMember } from '../../scripts/lab/spec.ts';
import { removeCgroup } from '../../src/hostagent/cgroup/cgroup-places.ts';

/** The CPU weight of a voter, relative to that of any other member. */
export const voterWeight = 32;
const baseWeight = 100;

/** One cgroup for each member, so that a member's CPU share does not depend on how many threads or processes it has. */
export interface CpuShares extends AsyncDisposable {
  /** Moves these processes into the member's cgroup. Their later children inherit it. */
  enter(member: LabMember, pids: readonly number[]): Promise<void>;
  weigh(member: LabMember, isVoter: boolean): Promise<void>;
  listPids(member: LabMember): Promise<readonly number[]>;
}

export async function createCpuShares(): Promise<CpuShares> {
  const isV1 = existsSync('/sys/fs/cgroup/cpu/cpu.shares');
  const root = path.join(isV1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup', `muster-bench-${process.pid}`);
  await mkdir(root);
  if (!isV1) await writeFile(path.join(root, 'cgroup.subtree_control'), '+cpu');
  const fileOf = (member: LabMember, name: string): string => path.join(root, member.namespace, name);
  const weigh: CpuShares['weigh'] = async (member, isVoter) => {
    await mkdir(fileOf(member, ''), { recursive: true });
    const weight = baseWeight * (isVoter ? voterWeight : 1);
    await writeFile(fileOf(member, isV1 ? 'cpu.shares' : 'cpu.weight'), String(weight));
  };
  return {
    weigh,
    async enter(member, pids) {
      if (!existsSync(fileOf(member, ''))) await weigh(member, false);
      // A process may have ended since it was listed.
      for (const pid of pids)
        await writeFile(fileOf(member, 'cgroup.procs'), String(pid)).catch(() => undefined);
    },
    async listPids(member) {
      const text = await readFile(fileOf(member, 'cgroup.procs'), 'utf8');
      return text.split('\n').filter(Boolean).map(Number);
    },
    [Symbol.asyncDispose]: () => removeCgroup(root),
  };
}
