import assert from 'node:assert/strict';

import { instances } from '../../src/api/generated/resources.ts';
import { linkToPage } from '../../web/model/links.ts';
import { hostileText } from '../support/browser/hostile-objects.ts';
import {
  assertHarmless,
  go,
  showHostileObjects,
  shownText,
} from '../support/browser/show-hostile-objects.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import { useTestCluster } from '../support/cluster.ts';
import { applyImage, applyInstances, buildInstance } from '../support/workloads/instances.ts';

describe('the web page: hostile texts', function () {
  this.timeout(600_000);
  const cluster = useTestCluster({
    name: 'webh',
    members: 1,
    async prepare(started) {
      await applyImage(started);
      await applyInstances(started, ['web']);
    },
  });
  const flow = useBrowser(cluster);

  // The views of all other kinds take minutes: they are in long/clients/web-hostile.test.ts.
  flow('shows hostile text in every field of an instance as plain text', 'account', (visit) =>
    showHostileObjects(cluster(), visit, [instances]),
  );

  flow(
    'shows hostile text from a tenant and from a guest as plain text',
    'instances/default/web',
    async (visit) => {
      await cluster().apply(buildInstance('web', { description: hostileText.slice(0, 250) }));
      await visit.see(visit.find('region', 'About'), shownText);
      const name = hostileText.replaceAll('/', '');
      await cluster().kubectl([
        'exec',
        'web',
        '--',
        'sh',
        '-c',
        'mkdir "/root/$0"; echo "$0" >/dev/console',
        name,
      ]);
      await visit.open('instances/default/web/files?path=/root');
      await visit.click(visit.find('link', shownText));
      await visit.see(visit.find('region', 'Files'), 'This directory is empty.');
      await visit.choose('web', 'Log');
      await visit.see(visit.find('region', 'Dock'), 'gnp.exe');
      await visit.page.getByRole('button', { name: 'Close log' }).click();
      await assertHarmless(visit);
      await assert.rejects(visit.page.evaluate(`document.body.innerHTML = '<b>x</b>'`), /TrustedHTML/);
      visit.expect(/TrustedHTML/);
    },
  );

  flow(
    'still renders the start page when a tenant writes a lone surrogate into an Event',
    '',
    async (visit) => {
      await cluster().apply({
        apiVersion: 'v1',
        kind: 'Event',
        metadata: { name: 'half', namespace: 'default' },
        type: 'Warning',
        reason: 'Half',
        lastTimestamp: '2999-01-01T00:00:00Z',
        involvedObject: {
          apiVersion: instances.apiVersion,
          kind: 'Instance',
          namespace: 'default',
          name: 'x',
        },
      });
      // kubectl would fix it.
      const status = await visit.page.evaluate(String.raw`fetch('/api/v1/namespaces/default/events/half', {
      method: 'PATCH', headers: { 'content-type': 'application/merge-patch+json' },
      body: '{"involvedObject": {"name": "half\\ud800"}}',
    }).then(({ status }) => status)`);
      assert.equal(status, 200);
      await visit.see(visit.find('main'), /half|failed to render/);
      await assertHarmless(visit);
      await go(visit, linkToPage('events'));
    },
  );

  flow('does not stall when a guest has the terminal repeat something without end', '', async (visit) => {
    const script = String.raw`for final in b I L M S T Z; do printf 'x\033[2147483647%s' $final; done; echo; echo survived`;
    await cluster().kubectl(['exec', 'web', '--', 'sh', '-c', `(${script}) >/dev/console`]);
    await visit.open('instances/default/web/log');
    await visit.see(visit.find('region', 'Log'), 'survived');
  });

  flow('does not confuse instances of the same name in two namespaces', 'instances', async (visit) => {
    await cluster().kubectl(['create', 'namespace', 'aaa']);
    await cluster().apply({ ...buildInstance('web'), metadata: { name: 'web', namespace: 'aaa' } });
    await visit.see(visit.find('status', 'Count'), '2');
    await visit.palette('delete web');
    await visit.see(visit.find('dialog'), 'Several objects have this name');
    await visit.click(visit.find('option', /in aaa/));
    await visit.find('heading', 'Delete aaa/web?').waitFor();
    await visit.fill('Type “aaa/web” to confirm', 'aaa/web');
    await visit.press('Delete');
    await visit.see(visit.find('status', 'Count'), '1');
  });

  flow(
    'suggests no command in which an object name would be parsed as a flag',
    'roles?ns=default',
    async (visit) => {
      await cluster().apply({
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'Role',
        metadata: { name: '--all', namespace: 'default' },
      });
      await visit.choose('--all', 'Delete');
      assert.doesNotMatch(await visit.find('dialog').innerText(), /kubectl/);
      await visit.press('Delete');
    },
  );
});
