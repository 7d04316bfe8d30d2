import assert from 'node:assert/strict';
import { findCondition } from '../../src/api/conditions.ts';
import { instances } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { enterGuest, runIn } from '../support/clusters/ovn-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage } from '../support/workloads/instances.ts';
import { applyNetwork } from '../support/workloads/networks.ts';
import { applyWebSet, expectNoLoss, rollWebSet, waitForAnswer } from '../support/workloads/web-set.ts';

const listenAddress = '198.51.100.80';

describe('smoke: draining and liveness', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({
    name: 'drain',
    members: 2,
    async prepare(started) {
      await applyImage(started);
      const grants = [{ instances: ['default/*'], listenAddresses: [`${listenAddress}/32`] }];
      await applyNetwork(started, 'shop', { type: 'bridge', bridge: { mode: 'vxlan' }, grants });
      await applyWebSet(started, { network: 'shop', listenAddress, replicas: 2 });
    },
  });
  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  const patch = (what: string, spec: object) =>
    cluster().kubectl(['patch', what, '--type=merge', '-p', JSON.stringify({ spec })]);
  const readEvents = (reason: string) =>
    cluster().kubectl([
      'get',
      'events',
      `--field-selector=reason=${reason}`,
      '-o=jsonpath={.items[*].message}',
    ]);

  it('loses no request in a rollout', async () => {
    const client = await enterGuest(cluster(), 'client');
    await waitForAnswer(client, listenAddress);
    await expectNoLoss([client], listenAddress, () => rollWebSet(cluster(), 1));
    assert.equal(await readEvents('DrainTimedOut'), '');
  });

  it('reports an instance that waits for a connection, until its stop is forced', async () => {
    await patch('networkforward/web', { drainSeconds: 600 });
    const { addresses = [] } = (await cluster().get(instances, 'web-0')).status ?? {};
    const url = `http://${addresses[0]?.address}/cgi-bin/slow?60`;
    const request = Promise.allSettled([
      runIn(await enterGuest(cluster(), 'client'), `busybox timeout 30 busybox wget -qO- '${url}'`),
    ]);
    await eventually('the request', 20_000, () =>
      cluster().kubectl(['exec', 'web-0', '--', 'pidof', 'sleep']),
    );
    await patch('instance/web-0', { running: false });
    await eventually('the drain', 20_000, async () => {
      const { status } = await cluster().get(instances, 'web-0');
      const { reason, message } = findCondition(status, 'Ready') ?? {};
      assert.deepEqual(
        [status?.state, reason, message],
        ['Stopping', 'Draining', 'waiting up to 600 s for open connections to end'],
      );
    });
    await muster('stop web-0 --force');
    assert.equal((await cluster().get(instances, 'web-0')).status?.state, 'Stopped');
    await request;
  });

  it('lets a member acknowledge a drain only on its own behalf', async () => {
    const words =
      'patch networkforward/web --subresource=status --type=merge --as=system:member:n1 --as-group=system:members -p';
    await assert.rejects(
      cluster().kubectl([...words.split(' '), '{"status":{"acknowledged":{"n2":99}}}']),
      /only its own entry of status.acknowledged/,
    );
  });

  it('restarts an instance whose liveness probe fails', async () => {
    // Each start removes the file.
    await cluster().kubectl([
      'exec',
      'web-1',
      '--',
      'sh',
      '-c',
      'echo ::sysinit:/bin/rm -f /broken >>/etc/inittab; touch /broken',
    ]);
    const { pid } = (await cluster().get(instances, 'web-1')).status ?? {};
    const command = ['test', '!', '-e', '/broken'];
    await patch('instance/web-1', {
      liveness: { command, port: 80, initialDelaySeconds: 1, periodSeconds: 1, failureThreshold: 2 },
    });
    const message = 'the liveness probe failed 2 times in a row: test exited with code 1';
    await eventually('the restart', 60_000, async () => {
      const { status } = await cluster().get(instances, 'web-1');
      assert(status?.state === 'Running' && status.pid !== pid, JSON.stringify(status));
      assert.deepEqual([status.livenessFailure?.message, status.livenessFailure?.restarts], [message, 1]);
      assert.equal(await readEvents('Unhealthy'), `${message}; restarting it`);
    });
  });

  it('leaves one audit row for each exec, and the outcome of each push', async () => {
    // At least one of the two members forwards the push.
    for (const member of [1, 2]) {
      const kubeconfig = `${cluster().lab.member(member).dataDirectory}/admin.kubeconfig`;
      await runMuster(cluster(), ['--kubeconfig', kubeconfig, 'file', 'push', '-', 'client/pushed'], {
        input: 'text',
      });
    }
    await eventually('the rows', 10_000, async () =>
      assert.deepEqual(
        (await muster('audit --name client'))
          .match(/client\/(exec|files) .*/g)
          ?.map((row) => row.replace(/ +/, ' ')),
        ['client/exec begun', 'client/files 200', 'client/files 200'],
      ),
    );
  });
});
