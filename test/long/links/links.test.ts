import assert from 'node:assert/strict';
import path from 'node:path';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub } from '../../../scripts/lab/spec.ts';
import { clusterLinks } from '../../../src/api/generated/resources.ts';
import { linkProxyPath } from '../../../src/api/link/link.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { linkEndpoint } from '../../../src/runtime/link-connection.ts';
import { openShell } from '../../support/clients/open-shell.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { routeTo, useLinkedClusters } from '../../support/clusters/linked-clusters.ts';
import { eventually } from '../../support/eventually.ts';
import { tamperWith } from '../../support/members/link-attacks.ts';
import { waitForRoles } from '../../support/observers/member-roles.ts';
import { applyImage, applyInstances } from '../../support/workloads/instances.ts';

const muster = (cluster: TestCluster, line: string, input = '') =>
  runMuster(cluster, line.split(' '), { input });

/** Until the link says of each remote member, in the order of their addresses, what is wanted. */
async function waitForStates(cluster: TestCluster, link: string, want: string): Promise<void> {
  await eventually(`link ${link} with ${want}`, 60_000, async () => {
    const { status } = await cluster.get(clusterLinks, link);
    assert.equal(status?.members?.map(({ state }) => state).join(' '), want);
  });
}

describe('links between two clusters of three members', function () {
  this.timeout(240_000);
  this.bail(true); // each goes on where the one before it ended
  const both = useLinkedClusters({
    a: { name: 'linka', members: 3, groups: ['site-b'] },
    b: { name: 'linkb', members: 3, groups: ['site-a'] },
  });
  const allActive = 'Active Active Active';
  const endpointOf = ({ directory }: TestCluster, link: string) =>
    linkEndpoint(readKubeconfig(path.join(directory, 'kubeconfig')), link);

  before(async () => {
    const { a, b } = both();
    await b.kubectl(['create', 'rolebinding', 'site-a', '--clusterrole=edit', '--group=site-a']);
    await applyImage(b);
    await applyInstances(b, ['web']);
    for (const cluster of [a, b]) await waitForRoles(cluster, { 'database-leader': 1, 'database-voter': 2 });
  });

  it('shows every member of the other cluster, on both sides', async () => {
    const { a, b } = both();
    await waitForStates(a, 'b', allActive);
    await waitForStates(b, 'a', allActive);
    const table = await a.kubectl(['get', 'clusterlinks', '-o', 'wide']);
    assert.match(table, /^b +bidirectional +active +True +Active +3\/3 .*\.13:8443/m);
  });

  it('lets muster and kubectl ask the other cluster, within the rights of the link', async () => {
    const { a } = both();
    assert.match(await muster(a, '--cluster b list'), /^web /m);
    assert.equal(await muster(a, '--cluster b exec web -- cat', 'through'), 'through');
    await muster(a, '--cluster b file push - web/tmp/sent', 'content');
    assert.equal(await muster(a, '--cluster b file pull web/tmp/sent -'), 'content');
    await assert.rejects(
      muster(a, '--cluster b cluster list'),
      /User "system:link:a" cannot list resource "members"/,
    );
    const server = ['--server', `https://${a.lab.member(2).address}${linkProxyPath('b')}`];
    assert.match(await a.kubectl([...server, 'get', 'instances']), /^web /m);
    assert.equal(await a.kubectl([...server, 'exec', 'web', '--', 'echo', 'hello']), 'hello\n');
  });

  it('leaves nothing after a tampered token, and still accepts the original', async () => {
    const { a, b } = both();
    const token = (await muster(b, 'cluster link create second --auth-group site-a')).trim();
    const [program, ...first] = musterProgram();
    for (const change of [
      { fingerprint: '0'.repeat(64) },
      { secret: '0'.repeat(64) },
      { addresses: [a.lab.member(1).address] },
    ]) {
      const words = ['cluster', 'link', 'create', 'second', '--token', tamperWith(token, change)];
      assert.match(
        (await tryCommand(program, [...first, ...words], { env: a.kubectlEnv })).stderr,
        /link second was not created/,
      );
      assert.equal(await a.kubectl(['get', 'clusterlinks', '-o', 'name']), 'clusterlink.muster.dev/b\n');
    }
    await muster(a, 'cluster link create second --token -', token);
    await waitForStates(b, 'second', allActive);
  });

  it('closes the shell session of a revoked link, and keeps the session of another link open', async () => {
    const { a, b } = both();
    const kept = await openShell(endpointOf(a, 'b'), 'web');
    const revoked = await openShell(endpointOf(a, 'second'), 'web');
    assert.equal(await revoked.echo('before'), 'before');
    await muster(b, 'cluster link delete second');
    await assert.rejects(revoked.ended, /the connection was lost/);
    await waitForStates(a, 'second', 'Unauthenticated Unauthenticated Unauthenticated');
    assert.equal(await kept.echo('after'), 'after');
    kept.close();
    await kept.ended;
  });

  it('uses another member of the linked cluster if one is down', async () => {
    const { a, b } = both();
    await b.kill(b.lab.member(1));
    await waitForStates(a, 'b', 'Unreachable Active Active');
    await eventually('answer', 30_000, () => muster(a, '--cluster b list'));
  });

  it('says Unreachable while the other side is off or cut off, and Active when it is back', async () => {
    const { a, b } = both();
    const unreachable = 'Unreachable Unreachable Unreachable';
    for (const index of [2, 3]) await b.kill(b.lab.member(index));
    await waitForStates(a, 'b', unreachable);
    await assert.rejects(muster(a, '--cluster b list'), /cannot reach the cluster of link b: /);
    await b.lab.up(3);
    await waitForStates(a, 'b', allActive);
    const wire = (state: string) =>
      runCommand('ip', ['-n', describeHub(a.lab.spec).namespace, 'link', 'set', 'other', state]);
    await wire('down');
    await waitForStates(a, 'b', unreachable);
    await wire('up');
    await waitForStates(a, 'b', allActive);
    await waitForStates(b, 'a', allActive);
    assert.match(await a.kubectl(['get', 'events', '-A']), /Warning +Unreachable +clusterlink\/b/);
  });

  it('learns of a member that joins the other cluster, and forgets one that is removed', async () => {
    const { a, b } = both();
    await b.lab.add(b.lab.member(4), b.lab.member(1));
    await routeTo(b, a);
    await waitForStates(a, 'b', `${allActive} Active`);
    await muster(b, 'cluster remove n4 --yes');
    await waitForStates(a, 'b', allActive);
  });
});
