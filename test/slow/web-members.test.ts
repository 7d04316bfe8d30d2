import assert from 'node:assert/strict';

import { decodeJoinToken } from '../../src/api/formats/join-token.ts';
import { instances, members } from '../../src/api/generated/resources.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import { useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, buildList, waitUntilReady } from '../support/workloads/instances.ts';

const brokenConnection = /net::ERR_|status of 50[234]|WebSocket connection/;

describe('the web page: members, and their failures', function () {
  this.timeout(240_000);
  const untilAllVote = () =>
    eventually('three voters', 90_000, async () => {
      const states = (await cluster().list(members)).map(
        ({ status }) => `${status?.state ?? ''} ${status?.databaseRole ?? ''}`,
      );
      assert.deepEqual(states, Array(3).fill('Online voter'));
    });
  const cluster = useTestCluster({
    name: 'webm',
    members: 3,
    async prepare(started) {
      await applyImage(started);
      await started.apply(buildList(['a', 'b', 'c'].map((name) => buildInstance(name))));
      await waitUntilReady(started, ['a', 'b', 'c']);
      await started.kubectl([
        'patch',
        'member',
        'n3',
        '--type=merge',
        '-p',
        '{"spec":{"failureDomain":"cellar"}}',
      ]);
      await started.kubectl([
        'patch',
        'cluster',
        'cluster',
        '--type=merge',
        '-p',
        '{"spec":{"offlineThresholdSeconds":11}}',
      ]);
    },
  });
  const flow = useBrowser(cluster);
  const on = async (member: string): Promise<string> =>
    (await cluster().list(instances)).find(({ status }) => status?.member === member)?.metadata.name ??
    'none';
  const numbered = (name: string) => cluster().lab.member(Number(name.slice(1)));

  flow('draws the map by failure domain, and says what a failure would cost', '', async (visit) => {
    await untilAllVote();
    await visit.see(visit.find('main'), 'No problems · 3/3 members online · 3/3 instances running');
    await visit.see(
      visit.find('group', 'Failure domain cellar'),
      /n3\s*Online\s*database (voter|leader).*1 instance/s,
    );
    await visit.see(visit.find('list', 'Legend'), /Running.*Stopped.*Error/);
    await visit.see(visit.find('group', 'Failure domain cellar'), /CPU\s*\d+\.\d\d of \d+ CPUs?\s*Memory/);
    await visit.find('link', 'n3', visit.find('region', 'Map')).hover();
    await visit.see(
      visit.find('region', 'Map'),
      'If n3 fails: quorum is kept, 0 instances fail over, 1 stays down.',
    );
  });

  flow(
    'task: evacuates a host with 4 clicks after showing the plan, and restores it',
    'instances',
    async (visit) => {
      const name = await on('n2');
      await visit.click(visit.find('link', 'Members'));
      await visit.press('Evacuate n2');
      await visit.see(
        visit.find('region', 'Plan to evacuate n2'),
        new RegExp(`default/${name}\\s*Moves to n[13]\\s*It is stopped for the last copy`),
      );
      assert.equal((await cluster().get(members, 'n2')).spec.evacuated, undefined);
      await visit.press('Evacuate n2');
      await visit.see(visit.find('dialog', 'Evacuate n2?'), new RegExp(`default/${name}\\s*(Restart|Move)`));
      await visit.press('Evacuate');
      assert.equal(visit.clickCount, 4);
      await visit.see(
        visit.find('region', 'Plan to restore n2'),
        new RegExp(`default/${name}\\s*Moves to n2`),
      );
      assert.equal(await on('n2'), 'none');
      await visit.press('Restore n2');
      await visit.click(visit.find('button', 'Restore', visit.find('dialog')));
      await visit.find('region', 'Plan to evacuate n2').waitFor();
      assert.equal(await on('n2'), name);
      await visit.palette('evacuate n1');
      await visit.find('button', 'Evacuate n1').waitFor();
    },
  );

  flow('gives the command that adds a member, and removes one after its plan', 'members', async (visit) => {
    await visit.press('Add member');
    await visit.fill('Name', 'n4');
    await visit.fill('Address', cluster().lab.member(4).address);
    await visit.press('Create join token');
    const command = await visit.find('dialog').getByText('muster join --address').innerText();
    assert.equal(decodeJoinToken(command.split(' ').at(-1) ?? '').serverName, 'n4');
    await visit.press('Close');
    await visit.choose('n3', 'Remove');
    await visit.see(visit.find('region', 'Plan to remove n3'), /Force remove n3.*Lost/s);
    await visit.palette('remove n4');
    await visit.press('Remove n4');
    await visit.fill(/^Type/, 'n4');
    await visit.press('Remove');
    await visit.row('n3').waitFor();
    await visit.row('n4').waitFor({ state: 'detached' });
  });

  flow(
    'fails over to another member when its own is killed, and says so',
    'instances',
    async (visit, begin) => {
      await untilAllVote();
      const connection = visit.find('status', 'Connection');
      await visit.see(connection, 'Live · n1');
      const direct = await begin('instances', { way: 'link' });
      for (const one of [visit, direct]) one.expect(brokenConnection);
      await direct.see(direct.row('a'), 'Running');
      const stranded = await on('n1');
      const other = await on('n3');
      await visit.press(`Shell ${other}`);
      await visit.see(visit.find('region', 'Dock'), '#');
      await visit.page.keyboard.type('kept=$((6 * 7)); echo set-$kept\n');
      await visit.see(visit.find('region', 'Dock'), 'set-42');

      await cluster().kill(numbered('n1'));
      await visit.see(connection, /Live · n[23]/);
      await visit.see(visit.find('status', 'Messages'), /n1 is unreachable.*Switched to n[23]/);
      await visit.see(visit.row(stranded), /Unknown.*n1/);
      await visit.page.keyboard.type('echo still-$kept\n');
      await visit.see(visit.find('region', 'Dock'), 'still-42');
      await visit.press(
        `Stop ${await visit.find('link', /^[abc]$/, visit.find('row').filter({ hasText: 'n2' })).innerText()}`,
      );
      await visit.press('Stop');
      await visit.see(visit.find('row').filter({ hasText: 'n2' }), 'Stopped');
      await visit.open(`instances/default/${stranded}/history`);
      await visit.find('img', /including a member failure/).waitFor();

      // Without "muster ui" a page can talk only to the member that served it.
      await direct.see(direct.find('status', 'Connection'), /Disconnected since \d\d:\d\d:\d\d/);
      await direct.see(direct.find('alert'), /n1 is not responding.*Switch to n2/);
      await direct.see(direct.row('a'), 'Running');
      await direct.check();
      await cluster().lab.start(numbered('n1'));
      await direct.see(direct.find('status', 'Connection'), 'Live · n1');
      await direct.see(direct.find('row').filter({ hasText: 'n2' }), 'Stopped');
    },
  );

  flow(
    'stays readable without a quorum, also after a reload, and disables changes',
    'instances',
    { way: 'link' },
    async (visit) => {
      visit.expect(brokenConnection);
      await untilAllVote();
      const name = await on('n1');
      for (const member of ['n2', 'n3']) await cluster().kill(numbered(member));
      await visit.see(visit.find('alert'), /no quorum.*voters \(n1, n2, n3\)/);
      await visit.page.reload();
      await visit.see(visit.find('status', 'Connection'), 'Read-only · n1');
      await visit.see(visit.row(name), 'Running');
      await visit.find('button', `Stop ${name}`).click({ force: true });
      await visit.see(visit.find('status', 'Messages'), 'The cluster is read-only because it has no quorum.');
      await visit.click(visit.find('link', name));
      await visit.see(visit.find('region', 'Limits and devices'), 'profile default');
      for (const member of ['n2', 'n3']) await cluster().lab.start(numbered(member));
      await visit.see(visit.find('status', 'Connection'), 'Live · n1');
    },
  );
});
