import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import type { Member } from '../../../../src/api/generated/member.ts';
import { createCephAdminAgent, type CephAdminDeps } from '../../../../src/hostagent/ceph/admin-agent.ts';
import type { CephHost } from '../../../../src/hostagent/ceph/ceph-host.ts';
import type { CephState } from '../../../../src/hostagent/ceph/read-report.ts';
import { createDiskReconciler } from '../../../../src/hostagent/ceph/reconcile-disks.ts';
import { HostError } from '../../../../src/hostagent/exec/host-error.ts';
import { buildCeph, buildCephDisk, buildCondition, buildMember } from '../../../support/build-objects.ts';

const { signal } = new AbortController();
const disk = buildCephDisk('a1', { deletionTimestamp: '2026-01-01T00:00:00Z' });
const uid = disk.metadata.uid ?? '';

/** Answers like a Ceph whose only OSD is out and down. */
function fakeCeph(directory = '/absent') {
  const osd = { osd: 0, uuid: uid, up: 0, in: 0, up_from: 5 };
  const state: CephState = {
    health: { checks: {} },
    monmap: { mons: [] },
    quorum: [],
    osdmap: { osds: [osd], pools: [] },
    crushmap: { rules: [] },
    fsmap: { filesystems: [] },
    num_pg_by_state: [],
    pool_sum: { stat_sum: { num_objects_degraded: 0, num_objects_misplaced: 0 } },
  };
  const ceph = { osd, isReachable: true, isSafe: () => true, isPurged: false };
  const answer = (line: string): string => {
    if (!ceph.isReachable) throw new HostError('Timeout', line);
    if (line.includes('report')) return JSON.stringify(state);
    if (line.includes('osd dump')) return JSON.stringify(state.osdmap);
    if (line.includes('safe-to-destroy') && !ceph.isSafe())
      throw new HostError('CommandFailed', line, { failed: { command: line, stderrTail: 'Error EAGAIN' } });
    if (line.includes('osd purge')) ceph.isPurged = true;
    return '';
  };
  const run = ({ args }: { args: string[] }) => Promise.resolve(args.join(' ')).then(answer);
  return { ceph, tools: { commands: { run }, clock: { monotonicMs: () => 0 }, directory } };
}

function memberWith(daemon: string, online: 'False' | 'True' = 'True'): Member {
  const conditions = [{ ...buildCondition('Online'), status: online }];
  return buildMember('a', {
    status: { conditions, ceph: { daemons: [{ name: daemon, state: 'Starting' }] } },
  });
}

describe('hostagent/ceph: the purge of an OSD does not race with its start', () => {
  /** The member's report can change while Ceph is asked whether the OSD is safe to destroy. */
  async function isPurged(before: Member, after = before): Promise<boolean> {
    const { ceph, tools } = fakeCeph();
    let member = before;
    ceph.isSafe = () => {
      member = after;
      return true;
    };
    // The second lookup finds no cluster, so the agent writes no status.
    const clusters = [buildCeph({ status: { keeper: 'b', founded: true } })];
    const deps = {
      tools,
      memberName: 'b',
      logger: { info: () => undefined },
      cephClusters: { get: () => clusters.pop() },
      cephDisks: { list: () => [disk] },
      members: { get: (name: string) => (name === 'a' ? member : undefined) },
    };
    await createCephAdminAgent(deps as unknown as CephAdminDeps)('keeper', signal);
    return ceph.isPurged;
  }

  it('purges it once its member has stopped it, or is offline', async () => {
    assert.equal(await isPurged(memberWith('osd.10')), true);
    assert.equal(await isPurged(memberWith('osd.0', 'False')), true);
  });

  it('waits while its member reports its daemon, although Ceph shows it as down', async () => {
    assert.equal(await isPurged(memberWith('osd.0')), false);
    assert.equal(await isPurged(memberWith('osd.10'), memberWith('osd.0')), false);
    assert.equal(await isPurged(memberWith('osd.0'), memberWith('osd.10')), false);
  });

  it('starts an emptied OSD again only if it is marked in', async () => {
    const directory = await mkdtemp(path.join(tmpdir(), 'muster-osd-'));
    await using stack = new AsyncDisposableStack();
    stack.defer(() => rm(directory, { recursive: true }));
    await mkdir(path.join(directory, 'osd', uid), { recursive: true });
    await writeFile(path.join(directory, 'osd', uid, 'prepared'), '0');
    const { ceph, tools } = fakeCeph(directory);
    const daemons = { keep: () => ({ name: 'osd.0', state: 'Running' }), stop: () => undefined };
    const reconcile = createDiskReconciler({ tools, daemons, listOsds: () => [uid] } as unknown as CephHost);
    const runs = async (): Promise<boolean> => {
      const told = await reconcile(
        [disk],
        { revision: '', mayRestart: () => Promise.resolve(false) },
        signal,
      );
      assert.deepEqual(told.disks, []);
      return told.daemons.length > 0;
    };

    ceph.isSafe = () => false;
    assert.equal(await runs(), true, 'its data is still needed');
    ceph.isSafe = () => true;
    assert.equal(await runs(), false, 'it is empty');
    ceph.isSafe = () => false;
    assert.equal(await runs(), false, 'Ceph cannot tell');
    ceph.isReachable = false;
    assert.equal(await runs(), false, 'Ceph does not answer');
    ceph.isReachable = true;
    ceph.osd.in = 1;
    assert.equal(await runs(), true, 'it is in again');
  });
});
