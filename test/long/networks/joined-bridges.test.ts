import assert from 'node:assert/strict';
import { isTrue } from '../../../src/api/conditions.ts';
import { networks } from '../../../src/api/generated/resources.ts';
import { buildNetwork } from '../../support/build-objects.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { assertConnectionSurvivesMove } from '../../support/workloads/connection-over-move.ts';
import { applyImage, buildList } from '../../support/workloads/instances.ts';
import { applyNetwork, describeHosts } from '../../support/workloads/networks.ts';

const rounds = 10;
const each = 10;

describe('long: bridges that span the members', function () {
  this.timeout(30 * 60_000);
  const cluster = useTestCluster({ name: 'fabric', members: 2, prepare: applyImage });

  it('leave no state on the hosts after 100 of each mode are created and deleted while musterd is killed', async () => {
    const before = await describeHosts(cluster());
    const some = (['standard', 'vxlan', 'fan', 'external'] as const).flatMap((mode, kind) =>
      Array.from({ length: each }, (_, index) => {
        const spec = {
          bridge: { mode },
          ipv4: { address: `100.${64 + kind * each + index}.0.1/16` },
          ipv6: { address: 'auto' },
        };
        return {
          ...buildNetwork(`${mode}${index}`, { spec }),
          metadata: { name: `${mode}${index}`, labels: { churn: 'yes' } },
        };
      }),
    );
    const killSoon = async (number: number): Promise<void> => {
      await elapse(Math.random() * 1_500, 'fault');
      await cluster().kill(cluster().lab.member(number));
      await cluster().lab.start(cluster().lab.member(number));
    };
    const until = (what: string, count: number) =>
      eventually(what, 240_000, async () => {
        const ready = (await cluster().list(networks)).map(({ status }) => isTrue(status, 'Ready'));
        assert.deepEqual(
          ready,
          Array.from({ length: count + 1 }, () => true),
        );
      });
    for (let round = 0; round < rounds; round += 1) {
      await cluster().apply(buildList(some));
      await killSoon(1 + (round % 2));
      await until('all networks', some.length);
      await cluster().kubectl(['delete', 'networks', '--selector=churn', '--wait=false']);
      await killSoon(1 + ((round + 1) % 2));
      await until('end of all networks', 0);
    }
    await eventually('hosts as before', 90_000, async () => {
      assert.equal(await describeHosts(cluster()), before);
    });
  });

  it('keep an open connection to a VM that moves live', async () => {
    await applyNetwork(cluster(), 'fabric', { type: 'bridge', bridge: { mode: 'vxlan' } });
    await assertConnectionSurvivesMove(cluster(), 'fabric');
  });
});
