import assert from 'node:assert/strict';
import type { InstanceSpec, InstanceStatus } from '../../../src/api/generated/instance.ts';
import { instances, members } from '../../../src/api/generated/resources.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { padToLimit } from '../../support/apiserver/pad-to-limit.ts';
import { createTenant, type Tenant } from '../../support/apiserver/tenant.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { launchHealable, runningOn, turnHealingOn, untilHeld } from '../../support/workloads/healing.ts';
import { buildInstance, waitUntilReady } from '../../support/workloads/instances.ts';
import { runInside } from '../../support/workloads/moves.ts';

const waitLimitMs = 60_000;

describe('long: an instance whose tenant obstructs evacuation and healing', function () {
  this.timeout(5 * waitLimitMs);
  const open = useTestCluster({ name: 'obstr', members: 3, prepare: turnHealingOn });
  let tenant: Tenant;
  const change = (name: string, patch: object) =>
    tenant.api.send('PATCH', tenant.path(`instances/${name}`), patch, {
      'content-type': 'application/merge-patch+json',
    });
  const setMember = (spec: object) =>
    open().kubectl(['patch', 'member', 'n3', '--type=merge', '-p', JSON.stringify({ spec })]);
  const until = (name: string, isSo: (status: InstanceStatus) => boolean) =>
    eventually(`${name} with ${isSo.toString()}`, waitLimitMs, async () => {
      const { status = {} } = await open().get(instances, name);
      assert(isSo(status), JSON.stringify(status));
    });
  const untilMember = (state: string) =>
    eventually(`n3 ${state}`, waitLimitMs, async () => {
      const { status } = await open().get(members, 'n3');
      assert.equal(status?.state, state, JSON.stringify(status?.evacuation));
    });
  const launch = async (name: string, spec: Partial<InstanceSpec> = {}) => {
    await open().apply(buildInstance(name, { ...spec, placement: { member: 'n3' } }));
    await waitUntilReady(open(), [name]);
  };
  const launchDeaf = async (name: string, stopSeconds: number) => {
    await launch(name, { boot: { stopSeconds } });
    await runInside(open(), name, 'sed -i "1i ::shutdown:sleep 9999" /etc/inittab; kill -HUP 1');
  };

  before(async () => {
    const adminTls = readKubeconfig(open().kubectlEnv['KUBECONFIG'] ?? '');
    tenant = await createTenant({ url: adminTls.server, adminTls, namespace: 'default' });
  });
  after(() => tenant.close());
  beforeEach(async () => {
    await open().kubectl(['delete', 'instances', '--all']);
    await setMember({ evacuated: null, evacuation: null });
    await untilMember('Online');
  });

  it('is killed by a force-stop evacuation, even while shutting down for a move that its tenant requested', async () => {
    await launchDeaf('deaf', 3_600);
    await change('deaf', { spec: { placement: { member: 'n2' } } });
    await until('deaf', ({ state }) => state === 'Stopping');
    await setMember({ evacuated: true, evacuation: { mode: 'force-stop' } });
    await untilMember('Evacuated');
    assert(!runningOn(open(), 'deaf').includes('n3'));
    await until('deaf', ({ member, state }) => member === 'n2' && state === 'Running');
  });

  it('is evacuated although its tenant keeps changing its target', async () => {
    await launch('fickle');
    await using _turning = repeat(async () => {
      const { status } = await open().get(instances, 'fickle');
      if (status?.move === undefined || status.move.reason === 'Requested')
        await change('fickle', { spec: { placement: { member: status?.move?.to === 'n1' ? 'n2' : 'n1' } } });
      await systemClock.sleep(200);
    });
    await setMember({ evacuated: true });
    await untilMember('Evacuated');
  });

  it('is stopped although its object is updated continuously', async () => {
    await launch('busy');
    const write = async () => {
      const { code } = await change('busy', { metadata: { annotations: { at: `${performance.now()}` } } });
      if (code === 429) await systemClock.sleep(50);
    };
    await using _writing = repeat(write, 4);
    await setMember({ evacuated: true, evacuation: { mode: 'force-stop' } });
    await untilMember('Evacuated');
  });

  it('cannot block the healing of others with an object of the maximum size', async () => {
    for (const name of ['large', 'victim']) await launchHealable(open(), name, 'n3');
    await padToLimit(tenant.api, tenant.path('instances/large'));
    await open().kill(open().lab.member(3));
    for (const name of ['victim', 'large']) await untilHeld(open(), name, (on) => on !== 'n3');
  });
});

function repeat(act: () => Promise<void>, atOnce = 1): AsyncDisposable {
  const over = new AbortController();
  const loops = Array.from({ length: atOnce }, async () => {
    while (!over.signal.aborted) await act();
  });
  return {
    async [Symbol.asyncDispose]() {
      over.abort();
      await Promise.all(loops);
    },
  };
}
