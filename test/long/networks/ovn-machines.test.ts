import assert from 'node:assert/strict';
import { applyOvnNetwork, launchGuests, useOvnCluster } from '../../support/clusters/ovn-cluster.ts';
import { buildInstance, addressOf } from '../../support/workloads/instances.ts';
import { driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

describe('long: a virtual machine on OVN', function () {
  this.timeout(900_000);
  const cluster = useOvnCluster({ name: 'ovnvm', members: 2, prepare: importMachineImage });
  const { patch, sh, until, untilReady } = driveMachine(cluster, 'vm');
  const inClient = (script: string) => cluster().kubectl(['exec', 'client', '--', 'sh', '-ec', script]);

  it('keeps its address and an open TCP connection over a live move', async () => {
    await applyOvnNetwork(cluster(), 'fabric');
    const devices = { eth0: { type: 'nic', nic: { network: 'fabric' } } } as const;
    await cluster().apply(
      buildInstance('vm', {
        type: 'virtual-machine',
        image: 'guest',
        resources: { memory: '192MiB' },
        migration: { stateful: true },
        placement: { member: 'n1' },
        devices,
      }),
    );
    await launchGuests(cluster(), [{ key: 'client', member: 1, nic: { network: 'fabric' } }]);
    const address = addressOf(await untilReady());
    assert.match(await sh('ip link show eth0; ping -c1 -W10 client'), /mtu 1442[^]*1 packets received/);
    await sh('setsid nc -l -p 7 -e cat </dev/null >/dev/null 2>&1 & sleep 1');
    await inClient(
      `setsid sh -c 'n=0; while n=$((n + 1)); do echo $n; sleep 0.1; done | nc vm 7' </dev/null >/echoes 2>&1 &`,
    );
    const goesOn = `before=$(wc -l </echoes); until [ $(wc -l </echoes) -gt $((before + 5)) ]; do sleep 0.2; done; awk '$1 != NR { print "wrong line", NR; exit }' /echoes`;
    assert.equal(await inClient(goesOn), '');
    await patch({ placement: { member: 'n2' } });
    const moved = await until('is on n2', ({ member, move }) => member === 'n2' && move === undefined);
    assert.equal(await inClient(goesOn), '');
    assert.equal(addressOf(await untilReady()), address, JSON.stringify(moved.status));
  });
});
