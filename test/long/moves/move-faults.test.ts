import assert from 'node:assert/strict';
import path from 'node:path';
import { sendSignal } from '../../../scripts/lab/processes.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import type { InstanceStatus } from '../../../src/api/generated/instance.ts';
import { clusters, instances, members } from '../../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { waitUntilReady } from '../../support/workloads/instances.ts';
import {
  findTraces,
  launchDiarist,
  prepareMoves,
  runInside,
  waitUntilSettled,
  waitUntilVolumeSettled,
} from '../../support/workloads/moves.ts';

// The cluster of the tests itself fails if an instance ever ran on two members at the same time.
describe('long: moves that are disturbed', function () {
  this.timeout(2 * clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'mvfault', members: 3, prepare: prepareMoves });
  const numberOf = (name: string): number => Number(name.slice(1));
  const memberOf = (name = ''): LabMember => cluster().lab.member(numberOf(name));

  for (const pool of ['local', 'fast']) {
    describe(`in pool ${pool}`, () => {
      const name = `on-${pool}`;
      const volume = `data-${pool}`;
      const held = { digest: '' };
      const look = () => runInside(cluster(), name, 'md5sum /large /srv/large');

      before(async () => {
        await launchDiarist(cluster(), name, 'n1', pool);
        await runMuster(cluster(), ['volume', 'create', pool, volume, '--target', 'n1']);
        await runMuster(cluster(), ['volume', 'attach', pool, volume, name, '/srv']);
        await waitUntilReady(cluster(), [name]);
        await runInside(cluster(), name, 'head -c 4000000 /dev/urandom | tee /srv/large >/large');
        await runInside(
          cluster(),
          name,
          ': >/srv/diary; sed -i "1i ::shutdown:echo stop >>/srv/diary" /etc/inittab; kill -HUP 1',
        );
        await runMuster(cluster(), ['volume', 'snapshot', pool, volume, 'early']);
        held.digest = await look();
        await runMuster(cluster(), ['snapshot', name]);
      });

      /** Asks for a move, and follows it through the member that takes no part in it. */
      async function begin(spec: object = {}) {
        const signal = AbortSignal.timeout(clusterTimeoutMs);
        await eventually('three voters', 90_000, async () => {
          const found = (await cluster().list(members)).map(({ status }) =>
            [status?.state, status?.databaseRole].join(),
          );
          assert.deepEqual(new Set(found), new Set(['Online,voter']));
        });
        const source = memberOf((await cluster().get(instances, name)).status?.member);
        const leader = memberOf((await cluster().list(clusters))[0]?.status?.leader);
        const others = (await cluster().lab.listMembers()).filter((one) => one.name !== source.name);
        const target = others.find((one) => one.name !== leader.name) ?? assert.fail();
        const witness = others.find((one) => one !== target) ?? assert.fail();
        const api = createClusterApi({
          ...readKubeconfig(path.join(cluster().directory, 'kubeconfig')),
          server: `https://${witness.address}`,
        });
        const named = { namespace: 'default', name };
        const { resourceVersion } = await api.list(instances, {}, signal);
        const events = api
          .watch(instances, { resourceVersion, fieldSelector: `metadata.name=${name}` }, signal)
          [Symbol.asyncIterator]();
        let next = events.next();
        const send = (member: LabMember, more: object = {}) =>
          api.mergePatch(
            instances,
            named,
            { spec: { ...more, placement: { member: member.name } } },
            {},
            signal,
          );
        await send(target, spec);
        async function until(isSo: (status: InstanceStatus) => boolean): Promise<void> {
          for (;;) {
            const result = await next;
            assert(result.done !== true, 'the watch has ended');
            const { value } = result;
            next = events.next();
            next.catch(() => undefined);
            if (value.type === 'MODIFIED' && isSo(value.object.status ?? {})) return;
          }
        }
        return {
          source,
          target,
          leader,
          send,
          until,
          reach: (phase: string) => until(({ move }) => move?.phase === phase),
          remove: () => api.delete(instances, named, {}, signal),
          [Symbol.asyncDispose]: () => api.close(),
        };
      }

      async function revive(member: LabMember): Promise<void> {
        await cluster().lab.start(member);
        await waitUntilServing(member);
      }

      async function assertWhole(member: LabMember): Promise<InstanceStatus> {
        const { status = {} } = await waitUntilSettled(cluster(), name, member.name);
        assert.equal(await eventually('shell', 30_000, look), held.digest);
        await waitUntilVolumeSettled(cluster(), volume, member.name);
        assert.match(
          await runInside(cluster(), name, 'grep stop /diary | cmp - /srv/diary; cat /diary'),
          /^(start\nstop\n)*start\n$/,
        );
        return status;
      }

      // The driver matters only while bytes travel.
      for (const phase of [
        'Copying',
        'Finishing',
        ...(pool === 'fast' ? ['Stopping', 'Copied', 'Starting'] : []),
      ]) {
        for (const victim of ['source', 'target', 'leader'] as const) {
          it(`completes the move if the ${victim} is killed in ${phase}`, async () => {
            await using move = await begin();
            await move.reach(phase);
            await cluster().kill(move[victim]);
            await revive(move[victim]);
            await assertWhole(move.target);
          });
        }
      }

      for (const phase of ['Copying', 'Stopping', 'Finishing']) {
        it(`is cancelled in ${phase}`, async () => {
          const before = (await cluster().get(instances, name)).status;
          await using move = await begin();
          // Held, so that the hand-over cannot come first.
          await move.reach(phase === 'Copying' ? phase : 'Stopping');
          const target = await cluster().pidOf(move.target);
          await sendSignal(target, 'SIGSTOP');
          try {
            if (phase === 'Finishing') await move.reach(phase);
            await move.send(move.source);
            await move.until((status) => status.move === undefined);
          } finally {
            await sendSignal(target, 'SIGCONT');
          }
          const { epoch, lastMove } = await assertWhole(move.source);
          assert.deepEqual([epoch, lastMove?.result], [before?.epoch, 'Cancelled']);
        });
      }

      it('restarts at the source while the target is down, and later transfers the writes made meanwhile', async () => {
        await using move = await begin();
        await move.reach('Stopping');
        await cluster().kill(move.target);
        await move.reach('Finishing');
        const snapshot = {
          apiVersion: 'muster.dev/v1alpha1',
          kind: 'Snapshot',
          metadata: { name: `${name}.late` },
          spec: { of: { kind: 'Instance', name } },
        };
        await cluster().apply(snapshot, { member: numberOf(move.source.name) });
        await move.until((status) => status.move?.phase === 'Pending' && status.state === 'Running');
        await cluster().kubectl(['exec', name, '--', 'touch', '/meanwhile'], {
          member: numberOf(move.source.name),
        });
        await revive(move.target);
        await assertWhole(move.target);
        await runInside(cluster(), name, '[ -e /meanwhile ]');
      });

      it('keeps the source while it cannot start on the target, and moves back', async () => {
        const hostAccess = [{ instances: ['*'], nodes: ['/dev/nonexistent'] }];
        await cluster().kubectl([
          'patch',
          'cluster',
          'cluster',
          '--type=merge',
          '-p',
          JSON.stringify({ spec: { hostAccess } }),
        ]);
        await using move = await begin({
          devices: { lost: { type: 'unix-char', unixDevice: { source: '/dev/nonexistent' } } },
        });
        await move.until(
          ({ member, conditions = [] }) =>
            member === move.target.name &&
            conditions.some(({ type, reason }) => type === 'Ready' && reason === 'DeviceNotHere'),
        );
        const traces = await findTraces(cluster(), name);
        assert(
          traces.some((trace) => trace.startsWith(`${move.source.name}/pools/`)),
          traces.join(' '),
        );
        await move.send(move.source);
        await move.reach('Stopping');
        await move.send(move.source, { devices: { lost: null } });
        await assertWhole(move.source);
      });

      it('cleans up if the instance is deleted during the move', async () => {
        await using move = await begin();
        await move.reach('Stopping');
        await move.remove();
        await eventually('end of it', 90_000, async () => {
          assert.deepEqual(await findTraces(cluster(), name), []);
        });
        await waitUntilVolumeSettled(cluster(), volume, move.source.name);
      });
    });
  }
});
