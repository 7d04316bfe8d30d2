import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import type { SessionState, SignInCode } from '../../../src/api/access/web-session.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { requestOnce } from '../../../src/runtime/request.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { cookieOf, musterPath, openSocket, readState } from '../../support/apiserver/web-bench.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

const { signal } = new AbortController();
const manifests = [path.join(import.meta.dirname, '..', '..', '..', 'manifests', 'default')];

describe('the web page of a cluster that loses its members', function () {
  this.timeout(400_000);

  it("keeps serving from the last member's cache", async () => {
    await using cluster = await DaemonCluster.create();
    await using undo = new AsyncDisposableStack();
    assert.equal((await cluster.init('n1')).code, 0);
    await cluster.start('n1', manifests, 'sim');
    for (const name of ['n2', 'n3']) {
      assert.equal((await cluster.join(name, await cluster.token('n1', name))).code, 0);
      await cluster.start(name, [], 'sim');
    }
    await waitUntil(async () => {
      const { items } = await cluster.api('n1').list(members, {}, signal);
      assert.deepEqual(
        items.map(({ status }) => status?.databaseRole),
        ['voter', 'voter', 'voter'],
      );
    }, 120_000);
    const kubeconfigOf = (name: string): string => path.join(cluster.dataDir(name), 'admin.kubeconfig');
    const first = readKubeconfig(kubeconfigOf('n1'));
    const last = readKubeconfig(kubeconfigOf('n3'));
    const browser = undo.adopt(createTestClient(last.server, { caPem: last.caPem }), (one) => one.close());
    const { code } = await requestOnce<SignInCode>(
      first,
      { method: 'POST', path: '/ui/codes' },
      20_000,
      signal,
    );
    const cookie = cookieOf(await browser.send('POST', '/ui/session', { code }));
    const get = (target: string) => browser.send('GET', target, undefined, { cookie });

    const [program, ...words] = musterProgram();
    const ui = spawn(program, [...words, '--kubeconfig', kubeconfigOf('n1'), 'ui', '--no-open', '--ip']);
    undo.defer(() => void ui.kill());
    const link = new URL(
      String(await once(ui.stdout, 'data'))
        .trim()
        .split(' ')
        .at(-1) ?? '',
    );

    await cluster.stop('n1');
    await cluster.stop('n2');
    await waitUntil(async () => assert.equal(readState(await get('/ui/session')).hasQuorum, false), 30_000);
    const body = JSON.stringify({ code: link.hash.replace('#code=', '') });
    // It answers 503 until it has found the last member, and the link stays valid meanwhile.
    await waitUntil(async () => {
      const answer = await (await fetch(`${link.origin}/ui/session`, { method: 'POST', body })).text();
      const { member, user, hasQuorum } = JSON.parse(answer) as SessionState;
      assert.deepEqual([member, user?.name, hasQuorum], ['n3', 'admin', false], answer);
    }, 30_000);

    const page = await get(`${musterPath}/members?resourceVersion=0&limit=2`);
    const rest = await get(`${musterPath}/members?limit=2&continue=${page.body.metadata.continue}`);
    assert.deepEqual([page.body.items.length, rest.body.items.length], [2, 1]);
    for (const target of [
      '/apis',
      musterPath,
      `/openapi/v3${musterPath}`,
      `${musterPath}/usages`,
      '/ui/sessions',
      `${musterPath}/members/n3/state?history=true&resourceVersion=0`,
    ])
      assert.equal((await get(target)).code, 200, target);
    const reviews = '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews';
    assert.equal(
      (await browser.send('POST', reviews, { spec: { namespace: 'default' } }, { cookie })).code,
      201,
    );
    const from = `resourceVersion=${page.body.metadata.resourceVersion}&allowWatchBookmarks=true`;
    const watch = await openSocket(`${last.server}${musterPath}/members?watch=1&${from}`, {
      ca: last.caPem,
      headers: { cookie },
    });
    undo.defer(() => watch.socket.terminate());
    await waitUntil(() => assert.match(String(watch.messages), /BOOKMARK/), 40_000);
    assert.equal(watch.socket.readyState, watch.socket.OPEN);
  });
});
