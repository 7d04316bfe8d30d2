import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { findCondition } from '../../../src/api/conditions.ts';
import type { InstanceStatus } from '../../../src/api/generated/instance.ts';
import { instances, members, snapshots } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import {
  healingWaitMs,
  launchHealable,
  runningOn,
  turnHealingOn,
  untilHealing,
  untilHeld,
} from '../../support/workloads/healing.ts';
import {
  findTraces,
  launchDiarist,
  prepareMoves,
  runInside,
  waitUntilVolumeSettled,
} from '../../support/workloads/moves.ts';

const pools = ['local', 'fast'];

// Each instance is called as its pool is. The cluster of the tests itself fails if one ever ran twice.
describe('long: healing from copies on other members', function () {
  this.timeout(3 * healingWaitMs);
  const open = useTestCluster({ name: 'standby', members: 3, prepare: prepareMoves });
  const change = (name: string, spec: object) =>
    open().kubectl(['patch', 'instance', name, '--type=merge', '-p', JSON.stringify({ spec })]);
  const until = (name: string, isSo: (status: InstanceStatus) => boolean) =>
    eventually(`${name} with ${isSo.toString()}`, healingWaitMs, async () => {
      const { status = {} } = await open().get(instances, name);
      assert(isSo(status), JSON.stringify(status));
      return status;
    });
  const untilCopied = (name: string, sinceMs = Date.now()) =>
    until(name, ({ standby }) => Date.parse(standby?.copy?.at ?? '') > sinceMs);
  const readReceived = async (): Promise<number> => {
    const { stdout } = await open().onHost(open().lab.member(2), ['cat', '/proc/net/dev']);
    return [...stdout.matchAll(/^ *(?!lo:)\S+: *(\d+)/gm)].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
  };

  it('keeps a copy up to date, and sends only what has changed', async () => {
    await turnHealingOn(open());
    const firstBytes = await readReceived();
    for (const name of pools) {
      await launchDiarist(open(), name, 'n3', name);
      await runMuster(open(), ['volume', 'create', name, `data-${name}`, '--target', 'n3']);
      await runMuster(open(), ['volume', 'attach', name, `data-${name}`, name, '/srv']);
      await runInside(open(), name, 'head -c 20000000 /dev/urandom >/large; md5sum /large >/sum');
      await change(name, { placement: null, standby: { everySeconds: 10, member: 'n2' } });
    }
    for (const name of pools) await until(name, ({ standby }) => (standby?.copy?.serial ?? 0) >= 2);
    const beforeBytes = await readReceived();
    assert(beforeBytes - firstBytes > 40e6);
    for (const name of pools)
      await runInside(open(), name, 'grep -q /srv /proc/mounts; echo copied | tee /srv/note >/note');
    await Promise.all(pools.map((name) => untilCopied(name)));
    const laterBytes = (await readReceived()) - beforeBytes;
    assert(laterBytes < 10e6, `${laterBytes} bytes`);
    assert.match(
      await runMuster(open(), ['info', 'fast']),
      /^Standby: member n2 has a copy of its disk from /m,
    );
  });

  it('keeps no Snapshot between standby syncs, and one base for the next incremental transfer', async () => {
    for (const name of pools) await change(name, { standby: { everySeconds: 3_600 } });
    for (const name of pools) await until(name, ({ standby }) => standby?.next === undefined);
    await eventually('end of the snapshots', healingWaitMs, async () =>
      assert.deepEqual(await open().list(snapshots), []),
    );
    assert.equal((await findTraces(open(), 'fast')).filter((trace) => trace.includes('/.out-')).length, 1);
  });

  it('starts from the standby copy when the member fails', async () => {
    for (const name of pools) {
      await untilHeld(open(), name, (on) => on === 'n3');
      await runInside(open(), name, 'echo late | tee /srv/note >/note');
    }
    await open().kill(open().lab.member(3));
    for (const name of pools) {
      const { status } = await untilHeld(open(), name, (on) => on === 'n2');
      assert.equal(status?.healed?.disk, 'Standby');
      assert.equal(await runInside(open(), name, 'md5sum -cs /sum; cat /note /srv/note'), 'copied\ncopied\n');
    }
    for (const name of pools)
      await until(name, ({ standby }) => standby?.member === 'n1' && standby.copy !== undefined);
  });

  it('keeps the newer disk on the member that returns, stopped, until it is discarded', async () => {
    const third = open().lab.member(3);
    await open().lab.start(third);
    await untilHealing(open(), 'n3', /^Watched/);
    for (const name of pools) {
      const id = await eventually('stray', healingWaitMs, async () => {
        const { status } = await open().get(members, 'n3');
        return status?.strays?.find((stray) => stray.name === name)?.id ?? assert.fail();
      });
      assert.deepEqual(runningOn(open(), name), ['n2']);
      for (const disk of [name, `data-${name}`]) {
        const kept =
          (await findTraces(open(), disk)).find((trace) => /^n3\/pools\/[^@]*$/.test(trace)) ??
          assert.fail(disk);
        assert.equal(
          await readFile(path.join(third.dataDirectory, kept.slice('n3/'.length), 'rootfs', 'note'), 'utf8'),
          'late\n',
        );
      }
      await runMuster(open(), ['stray', 'discard', id, '--yes']);
    }
  });

  it('moves to its standby member, and gets a new standby copy', async () => {
    await runMuster(open(), ['move', 'fast', '--target', 'n1']);
    await until('fast', ({ standby }) => standby?.member === 'n2' && standby.copy !== undefined);
  });

  it('removes the copies when spec.standby is removed, and with the instance', async () => {
    await change('fast', { standby: null });
    await open().kubectl(['delete', 'instance', 'local']);
    await until('fast', (status) => findCondition(status, 'StandbyFresh') === undefined);
    await eventually('end of the copies', healingWaitMs, async () => {
      const others = (await findTraces(open(), 'fast')).filter(
        (trace) => !/^n1\/.*\/default_fast[^@]*$/.test(trace),
      );
      assert.deepEqual([...others, ...(await findTraces(open(), 'local'))], []);
    });
    await waitUntilVolumeSettled(open(), 'data-fast', 'n1');
    await waitUntilVolumeSettled(open(), 'data-local', 'n2');
  });

  it('recovers an instance on the source member if the target of its move dies during the handover', async () => {
    await launchHealable(open(), 'mover', 'n2');
    await runInside(open(), 'mover', 'echo kept >/note');
    const report = (move: object) =>
      open().kubectl([
        'patch',
        'instance',
        'mover',
        '--subresource=status',
        '--type=merge',
        '-p',
        JSON.stringify({ status: { move } }),
      ]);
    await runMuster(open(), ['cluster', 'set', 'cluster.offline_threshold=30']);
    // No kill can be timed between two writes. So the target dies first, and its last word is said for it.
    await open().kill(open().lab.member(3));
    await report({ to: 'n3', reason: 'Rebalance', cold: true });
    await until('mover', ({ move }) => move?.phase === 'Finishing');
    await report({ phase: 'Copied' });
    await until('mover', ({ member }) => member === 'n3');
    const { status } = await untilHeld(open(), 'mover', (on) => on === 'n2');
    assert.deepEqual(
      [status?.healed?.disk, await runInside(open(), 'mover', 'cat /note')],
      ['Source', 'kept\n'],
    );
  });
});
