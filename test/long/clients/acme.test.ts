import assert from 'node:assert/strict';
import path from 'node:path';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import { configMaps } from '../../../src/api/builtin.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { openShell } from '../../support/clients/open-shell.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { changeAcme, waitForAcme } from '../../support/clusters/acme-cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { findLeader, waitForRoles } from '../../support/observers/member-roles.ts';
import { startPebble, type Pebble } from '../../support/servers/pebble.ts';
import { applyImage, applyInstances } from '../../support/workloads/instances.ts';

const { signal } = new AbortController();
const domain = 'api.muster.test';

describe('a certificate from an ACME CA on three members', function () {
  this.timeout(240_000);
  this.bail(true); // each goes on where the one before it ended
  let pebble: Pebble;
  const running = new AsyncDisposableStack();
  after(() => running.disposeAsync());
  const cluster = useTestCluster({
    name: 'renewal',
    members: 3,
    async prepare(started) {
      pebble = running.use(
        await startPebble({
          host: started.lab.member(1),
          directory: started.directory,
          validitySeconds: 60,
        }),
      );
      await applyImage(started);
      await applyInstances(started, ['web']);
      await waitForRoles(started, { 'database-leader': 1, 'database-voter': 2 });
    },
  });

  /** Until all of them show one and the same certificate, which is not the former one. */
  function waitForNext(on: readonly LabMember[], former?: string): Promise<string> {
    return eventually('next certificate', 90_000, async () => {
      const [first, ...others] = new Set(
        await Promise.all(on.map((one) => pebble.fingerprintAt(one, domain))),
      );
      assert(first !== undefined && first !== former && others.length === 0);
      return first;
    });
  }

  it('passes the challenge on a follower, and is served by all members', async () => {
    const { other } = await findLeader(cluster());
    await pebble.resolve(domain, cluster().lab.member(other));
    await changeAcme(cluster(), { ...pebble.settings, domains: [domain] });
    await waitForAcme(cluster(), /^Issued/);
    await waitForNext(await cluster().lab.listMembers());
  });

  it('is renewed before it expires, while a watch and a shell stay open and kubeconfigs keep working', async () => {
    const all = await cluster().lab.listMembers();
    const former = await waitForNext(all);
    const admin = readKubeconfig(path.join(cluster().directory, 'kubeconfig'));
    const byDomain = { ...admin, serverName: domain, caPem: pebble.rootPem };
    const api = createClusterApi(byDomain);
    const { resourceVersion } = await api.list(configMaps, { namespace: 'default' }, signal);
    const heard = api.watch(configMaps, { namespace: 'default', resourceVersion }, signal);
    const hearing = (async () => {
      for await (const event of heard) if (event.type === 'ADDED') return event.object.metadata.name;
      return 'the watch has ended';
    })();
    const shell = await openShell(byDomain, 'web');
    assert.equal(await shell.echo('before'), 'before');
    // Any look that is shown something else than a good certificate fails the test.
    for (let shown = [former]; shown.includes(former);) {
      await elapse(500, 'pacing');
      shown = await Promise.all(all.map((one) => pebble.fingerprintAt(one, domain)));
    }
    await cluster().kubectl(['create', 'configmap', 'renewed']);
    assert.deepEqual([await shell.echo('after'), await hearing], ['after', 'renewed']);
    shell.close();
    assert.equal(await shell.ended, 0);
    await api.close();
    assert.match(await cluster().kubectl(['get', 'events', '-A']), /Normal +Issued .*api\.muster\.test/);
  });

  it('is renewed by the next leader, and loaded by an offline member when it returns', async () => {
    const all = await cluster().lab.listMembers();
    const { leader, other } = await findLeader(cluster());
    await pebble.resolve(domain, cluster().lab.member(other));
    const former = await waitForNext(all);
    await cluster().kill(leader);
    await waitForNext(
      all.filter(({ name }) => name !== leader.name),
      former,
    );
    await cluster().lab.start(leader);
    await waitForNext(all, former);
  });
});
