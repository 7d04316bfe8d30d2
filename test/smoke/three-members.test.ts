import assert from 'node:assert/strict';
import { instances } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { useTestCluster } from '../support/cluster.ts';
import { changeAcme, waitForAcme } from '../support/clusters/acme-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { findLeader } from '../support/observers/member-roles.ts';
import { startPebble } from '../support/servers/pebble.ts';
import { healingWaitMs, turnHealingOn } from '../support/workloads/healing.ts';
import { applyNetwork, launchGuests, reaches, untilReaches } from '../support/workloads/networks.ts';

// The test cluster itself fails if an instance ever ran on two members at once.
describe('smoke: three members on a VXLAN bridge', function () {
  this.timeout(3 * healingWaitMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'smthree', members: 3, prepare: turnHealingOn });
  const { muster, inside } = usePrompt(cluster);
  const patch = (name: string, spec: object) =>
    cluster().kubectl(['patch', 'instance', name, '--type=merge', '-p', JSON.stringify({ spec })]);
  const nic = { network: 'fabric' };

  it('connects instances on three members by name, until an ACL forbids it', async () => {
    await applyNetwork(cluster(), 'fabric', { type: 'bridge', bridge: { mode: 'vxlan' } });
    const guests = await launchGuests(cluster(), [
      { name: 'web', member: 'n1', nic },
      { name: 'cache', member: 'n2', nic },
      { name: 'db', member: 'n3', nic },
    ]);
    for (const from of guests) for (const to of guests) await untilReaches(from, to.name, 60_000);
    const [web, cache, db] = guests;
    for (const { name } of guests) await cluster().kubectl(['label', 'instance', name, `app=${name}`]);
    await muster('network acl create db --selector app=db');
    await muster('network acl rule add db ingress action=allow source=app=web');
    await eventually('the ACL', 60_000, async () =>
      assert.deepEqual([await reaches(web, db.address), await reaches(cache, db.address)], [true, false]),
    );
  });

  it('gets a certificate by ACME through a member that does not lead, and serves it on all', async () => {
    const { directory, lab } = cluster();
    const domain = 'api.muster.test';
    await using pebble = await startPebble({ host: lab.member(1), directory, validitySeconds: 90 * 86_400 });
    await pebble.resolve(domain, lab.member((await findLeader(cluster())).other));
    await changeAcme(cluster(), { ...pebble.settings, domains: [domain] });
    await waitForAcme(cluster(), /^Issued/);
    await eventually('one certificate on all members', 60_000, async () => {
      const served = (await lab.listMembers()).map((member) => pebble.fingerprintAt(member, domain));
      assert.equal(new Set(await Promise.all(served)).size, 1);
    });
  });

  it('evacuates an instance that does not shut down, and kills it after its own stop timeout', async () => {
    await patch('cache', { placement: null, boot: { stopSeconds: 2 } });
    // With the default timeout of 30 s, the second word would be written too.
    const shutdown = 'echo asked >/note; sleep 20; echo late >>/note; sleep 9999';
    await inside('cache', `echo "::shutdown:/bin/sh -c '${shutdown}'" >>/etc/inittab; kill -HUP 1`);
    await muster('cluster evacuate n2 -y');
    assert.notEqual((await cluster().get(instances, 'cache')).status?.member, 'n2');
    assert.equal(await inside('cache', 'cat /note'), 'asked');
    await muster('delete cache --force');
    await muster('cluster restore n2 -y');
  });
});
