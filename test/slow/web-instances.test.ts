import assert from 'node:assert/strict';
import { mkdtemp } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';

import { instances, snapshots } from '../../src/api/generated/resources.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import type { Visit } from '../support/browser/visit.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import {
  applyImage,
  applyInstances,
  buildImage,
  buildInstance,
  buildList,
  waitForState,
  waitUntilReady,
} from '../support/workloads/instances.ts';

describe('the web page: instances', function () {
  this.timeout(180_000);
  const cluster = useTestCluster({
    name: 'webi',
    members: 2,
    async prepare(started) {
      await applyImage(started);
      const web = buildInstance('web', { placement: { member: 'n2' } });
      const db = { ...buildInstance('db'), metadata: { name: 'db', labels: { app: 'shop' } } };
      await started.apply(buildList([web, db]));
      await waitUntilReady(started, ['web', 'db']);
    },
  });
  const flow = useBrowser(cluster);
  const sh = async (name: string, script: string): Promise<string> =>
    (await cluster().kubectl(['exec', name, '--', 'sh', '-c', script])).trim();
  const startOf = async (name: string) => (await cluster().get(instances, name)).status?.pid;
  const untilRestarted = async (name: string, before: number | undefined): Promise<void> => {
    await eventually('restart', 60_000, async () => assert.notEqual((await startOf(name)) ?? before, before));
    await waitUntilReady(cluster(), [name]);
  };
  const type = async (visit: Visit, line: string, answer: RegExp | string): Promise<void> => {
    await visit.see(visit.find('region', 'Dock'), '#');
    await visit.page.keyboard.type(`${line}\n`);
    await visit.see(visit.find('region', 'Dock'), answer);
  };

  flow('shows what other clients create, change and delete, without a reload', 'instances', async (visit) => {
    await cluster().apply(buildInstance('guest', { running: false }));
    await visit.see(visit.row('guest'), 'Stopped');
    await cluster().apply(buildInstance('guest', { running: true }));
    await visit.see(visit.row('guest'), /Running.*10\.\d+\.\d+\.\d+/);
    await cluster().kubectl(['delete', 'instance', 'guest']);
    await visit.row('guest').waitFor({ state: 'detached' });
  });

  flow('task: opens a shell with 1 click', 'instances', async (visit) => {
    await visit.press('Shell web');
    await type(visit, 'echo $(hostname)-$((6 * 7))', 'web-42');
    assert.equal(visit.clickCount, 1);
  });

  flow('task: makes a container with 2 clicks', 'instances', async (visit) => {
    await visit.press('New instance');
    await visit.press('Create');
    await visit.find('heading', 'busybox-1').waitFor();
    await waitForState(cluster(), 'busybox-1', 'Running');
    assert.equal(visit.clickCount, 2);
  });

  flow(
    'task: shows why an instance does not run with no click, and the root cause with one',
    'instances',
    async (visit) => {
      await cluster().apply(buildImage('lost', { source: { file: 'lost.tar.xz', member: 'n2' } }));
      await cluster().apply(buildInstance('waiting', { image: 'lost' }));
      await visit.see(visit.row('waiting'), /image "lost" is not ready.*no such file/);
      assert.equal(visit.clickCount, 0);
      await visit.click(visit.row('waiting').getByText('Pending'));
      await visit.see(visit.find('region', 'Status reason'), /Image lost .*lost\.tar\.xz/);
      await visit.palette('problems');
      await visit.see(visit.find('region', 'Current problems'), /Image lost.*Instance waiting/);
      await cluster().kubectl(['delete', 'instance/waiting', 'image/lost']);
    },
  );

  flow('task: restarts with 2 clicks', 'instances', async (visit) => {
    const before = await startOf('web');
    await visit.press('Restart web');
    await visit.press('Restart');
    await untilRestarted('web', before);
    assert.equal(visit.clickCount, 2);
  });

  flow('completes the tasks by keyboard alone, and restores the focus', 'instances', async (visit) => {
    const { keyboard } = visit.page;
    const focused = () =>
      visit.page.evaluate('document.activeElement.ariaLabel ?? document.activeElement.textContent');
    await visit.row('db').waitFor();
    await keyboard.type('/db');
    await visit.see(visit.find('status', 'Count'), /^1 of/);
    await keyboard.press('Enter');
    assert.equal(await focused(), 'db');
    await keyboard.press('r');
    await visit.find('dialog', 'Restart db?').waitFor();
    await keyboard.press('Escape');
    assert.equal(await focused(), 'db');
    const before = await startOf('db');
    await keyboard.press('r');
    await visit.find('dialog').waitFor();
    await keyboard.press('Enter');
    await untilRestarted('db', before);

    await visit.find('button', 'More actions for db').focus();
    await keyboard.press('Enter');
    await visit.find('menu').waitFor();
    await keyboard.press('End');
    assert.match(String(await focused()), /^Delete/);
    await keyboard.press('Escape');
    assert.equal(await focused(), 'More actions for db');

    await keyboard.press('n');
    await visit.find('textbox', 'YAML').waitFor();
    await keyboard.type('typed\n');
    await visit.find('heading', 'typed').waitFor();
    await waitForState(cluster(), 'typed', 'Running');
    await visit.palette('sh typed');
    await type(visit, 'echo $(hostname)-here', 'typed-here');
    await keyboard.press('F6');
    assert.equal(await focused(), 'typed shell');
    assert.equal(visit.clickCount, 0);
  });

  flow('stops, starts and deletes many instances at once, and undoes a stop', 'instances', async (visit) => {
    const names = ['busybox-1', 'typed'];
    for (const name of names) await visit.click(visit.find('checkbox', `Select ${name}`));
    await visit.press('Stop');
    await visit.see(visit.find('dialog'), 'muster stop busybox-1 typed -n default');
    await visit.press('Stop');
    await visit.press('Undo');
    await visit.see(visit.find('status', 'Messages'), 'Reverted');
    await eventually('both stops taken back', 30_000, async () => {
      for (const name of names) assert.equal((await cluster().get(instances, name)).spec.running, undefined);
    });
    await waitUntilReady(cluster(), names);
    await visit.choose('2 instances', 'Delete');
    await visit.find('button', 'Delete').click({ force: true });
    await visit.see(visit.find('status', 'Messages'), 'Type delete 2 first');
    await visit.fill(/^Type/, 'delete 2');
    await visit.press('Delete');
    for (const name of names) await visit.row(name).waitFor({ state: 'detached' });
    assert.equal((await cluster().list(instances)).length, 2);
  });

  flow('restarts only the running instances of a selection', 'instances', async (visit) => {
    await cluster().apply(buildInstance('idle', { running: false }));
    await visit.see(visit.row('idle'), 'Stopped');
    for (const name of ['db', 'idle']) await visit.click(visit.find('checkbox', `Select ${name}`));
    await visit.press('Restart');
    await visit.find('dialog', 'Restart db?').waitFor();
    await visit.press('Cancel');
    await cluster().kubectl(['delete', 'instance', 'idle']);
  });

  flow('does not restart an instance that could not start again', 'instances', async (visit) => {
    const setProfiles = (profiles: readonly string[] | null) =>
      cluster().kubectl([
        'patch',
        'instance/db',
        '--type=merge',
        '-p',
        JSON.stringify({ spec: { profiles } }),
      ]);
    await setProfiles(['missing']);
    await visit.see(visit.row('db'), /missing/);
    await visit.find('button', 'Restart db').click({ force: true });
    await visit.see(visit.find('status', 'Messages'), 'might not start again');
    await setProfiles(null);
    await waitUntilReady(cluster(), ['db']);
  });

  flow('keeps the state of a view in its URL', 'instances', async (visit, begin) => {
    await visit.fill('Filter', 'label:app=shop');
    await visit.press('Group');
    await visit.click(visit.find('menuitemcheckbox', 'Member'));
    await visit.page.keyboard.press('Escape');
    await visit.press('Columns');
    await visit.click(visit.find('menuitemcheckbox', 'Image'));
    await visit.page.keyboard.press('Escape');
    await visit.press('Show kubectl command');
    await visit.see(visit.find('dialog'), 'kubectl get instances -A -l app=shop -w');
    await visit.press('Close');
    await visit.choose('db', 'Show details');

    const other = await begin(`instances${new URL(visit.page.url()).search}`);
    await other.see(other.find('complementary', 'Details of db'), 'busybox');
    await other.find('cell', 'default', other.row('db')).waitFor();
    await other.press('Close');
    await other.see(other.row('db'), 'busybox');
    await other.find('rowheader', /^n\d 1$/).waitFor();
    assert.equal(await other.row('web').count(), 0);
    assert.equal(await other.find('table', 'Instances').getAttribute('aria-rowcount'), '3');
  });

  flow(
    'keeps a shell across navigation and a reload, and ends it when it is closed',
    'instances',
    async (visit) => {
      await visit.press('Shell web');
      await type(visit, 'kept=$((6 * 7)); sleep 7777 & echo set-$kept', 'set-42');
      await visit.click(visit.find('link', 'Storage'));
      await visit.page.reload();
      await visit.see(visit.find('region', 'Dock'), 'set-42');
      await visit.find('textbox', 'Terminal input').focus();
      await type(visit, 'echo still-$kept; stty size | tr " " x; exec sleep 8888', /still-42\s*1\dx1\d\d/);
      await visit.press('Close shell of web');
      await eventually('end of the shell', 20_000, async () =>
        assert.doesNotMatch(await sh('web', 'ps'), /8888/),
      );
    },
  );

  flow(
    'asks before it pastes several lines, and shows console and log',
    'instances',
    { permissions: ['clipboard-read', 'clipboard-write'] },
    async (visit) => {
      await visit.press('Shell db');
      await type(visit, String.raw`printf '\033]52;c;c3RvbGVu\007'; echo $((6 * 7))`, '42');
      assert.equal(await visit.page.evaluate('navigator.clipboard.readText()'), '');
      await visit.page.evaluate(
        String.raw`navigator.clipboard.writeText('echo pasted-$((1 + 1)) >/dev/console\necho done-$((1 + 2))\n')`,
      );
      await visit.page.keyboard.press('Control+Shift+v');
      await visit.see(visit.find('dialog'), 'Paste 2 lines?');
      await visit.press('Paste');
      await visit.see(visit.find('region', 'Dock'), 'done-3');
      await visit.press('Close shell of db');
      await visit.choose('db', 'Log');
      await visit.see(visit.find('region', 'Dock'), 'pasted-2');
      await visit.press('Close log of db');
      await visit.choose('db', 'Console');
      await eventually('output of the console', 30_000, async () => {
        await sh('db', 'echo from-inside >/dev/console');
        assert.match(await visit.find('region', 'Dock').innerText(), /from-inside/);
      });
    },
  );

  flow(
    'has Console and Log tabs, and attaches to no console by a link alone',
    'instances/default/db',
    async (visit, begin) => {
      await visit.click(visit.find('link', 'Console'));
      await eventually('output of the console', 30_000, async () => {
        await sh('db', 'echo in-the-tab >/dev/console');
        assert.match(await visit.find('region', 'Console').innerText(), /in-the-tab/);
      });
      await visit.page.keyboard.press('F6');
      assert.equal(await visit.page.evaluate('document.activeElement.textContent'), 'Console');
      await visit.click(visit.find('link', 'Log'));
      await visit.see(visit.find('region', 'Log'), 'in-the-tab');
      const linked = await begin('instances/default/db/console');
      await linked.press('Connect to console');
      await linked.find('region', 'Console').waitFor();
    },
  );

  flow('lists a move that cannot succeed under Problems', 'problems', async (visit) => {
    const pin = (member: string) =>
      cluster().kubectl([
        'patch',
        'instance/web',
        '--type=merge',
        '-p',
        JSON.stringify({ spec: { placement: { member } } }),
      ]);
    await pin('n9');
    await visit.see(visit.row('web'), /Running.*n9/);
    await pin('n2');
    await visit.row('web').waitFor({ state: 'detached' });
  });

  flow('browses, uploads, downloads and deletes files', 'instances/default/web/files', async (visit) => {
    await visit.click(visit.find('link', 'root'));
    await visit.press('Upload');
    const file = {
      name: 'page.html',
      mimeType: 'text/html',
      buffer: Buffer.from('<script>alert(1)</script>'),
    };
    await visit.find('dialog').getByLabel('Files').setInputFiles(file);
    await visit.press('Upload');
    const download = visit.page.waitForEvent('download');
    await visit.click(visit.find('link', 'page.html'));
    assert.equal(await text(await (await download).createReadStream()), '<script>alert(1)</script>');
    await sh('web', 'chmod 600 /root/page.html; chown 7:8 /root/page.html');
    await visit.press('Upload');
    await visit
      .find('dialog')
      .getByLabel('Files')
      .setInputFiles({ ...file, buffer: Buffer.from('new') });
    await visit.press('Upload');
    await visit.see(visit.row('page.html'), /3 B\s*600 7:8/);
    await visit.press('Delete page.html');
    await visit.press('Delete');
    await visit.find('link', 'page.html').waitFor({ state: 'detached' });
    assert.doesNotMatch(await sh('web', 'ls /root'), /page/);
  });

  flow(
    'takes a snapshot, restores it, and schedules more',
    'instances/default/db/snapshots',
    async (visit) => {
      await sh('db', 'echo before >/root/state');
      await visit.press('Create snapshot');
      await visit.press('Create');
      await visit.see(visit.row('snap0'), 'Ready');
      await sh('db', 'echo after >/root/state');
      await visit.press('Restore db.snap0');
      await visit.fill(/^Type/, 'db');
      await visit.press('Restore');
      await eventually('old content', 60_000, async () =>
        assert.equal(await sh('db', 'cat /root/state'), 'before'),
      );
      await visit.press('Schedule');
      await visit.fill('Schedule', '@weekly');
      await visit.press('Save');
      await visit.find('button', 'Schedule: @weekly').waitFor();
      assert.equal((await cluster().list(snapshots)).length, 1);
    },
  );

  flow(
    'lists the backups of an instance, and restores it also after its deletion',
    'instances',
    async (visit) => {
      await applyInstances(cluster(), ['shop']);
      await sh('shop', 'echo saved >/root/state');
      await cluster().kubectl(['label', 'instance/shop', 'backup=yes']);
      const to = await mkdtemp(path.join(cluster().directory, 'backups-'));
      await runMuster(cluster(), [
        'backup',
        'create',
        'nightly',
        to,
        '--member',
        'n1',
        '--selector',
        'backup=yes',
        '--encryption=none',
      ]);
      await runMuster(cluster(), ['backup', 'run', 'nightly']);
      const untilRestored = async (): Promise<void> => {
        await visit.find('link', 'shop', visit.find('region', 'Result')).waitFor();
        await waitUntilReady(cluster(), ['shop']);
        assert.equal(await sh('shop', 'cat /root/state'), 'saved');
      };
      await sh('shop', 'echo later >/root/state');
      await visit.open('instances/default/shop/backups');
      await visit.press('Overwrite');
      await visit.fill(/^Type/, 'shop');
      await visit.press('Overwrite');
      await untilRestored();
      await cluster().kubectl(['delete', 'instance/shop']);
      await visit.open('instances');
      await visit.click(visit.find('link', 'Backups'));
      await visit.click(visit.find('link', 'Restore points'));
      await visit.click(visit.find('link', /^nightly-/));
      await visit.see(visit.find('region', 'Contents'), 'shop (deleted)');
      await visit.press('Restore');
      await visit.press('Restore');
      await untilRestored();
      await cluster().kubectl(['delete', 'instance/shop']);
    },
  );

  flow('copies an instance, publishes the copy, and moves it', 'instances/default/db', async (visit) => {
    await visit.choose('db', 'Copy');
    await visit.press('Copy');
    await visit.find('heading', 'db-copy').waitFor();
    await waitForState(cluster(), 'db-copy', 'Stopped');
    await visit.press('Start');
    await waitForState(cluster(), 'db-copy', 'Running');
    await waitUntilReady(cluster(), ['db-copy']);
    const to = (await cluster().get(instances, 'db-copy')).status?.member === 'n1' ? 'n2' : 'n1';
    await visit.choose('db-copy', 'Move');
    await visit.fill('Target member', 'n9');
    await visit.press('Move');
    await visit.see(visit.find('alert'), 'Member n9 not found; available: n1, n2');
    await visit.fill('Target member', to);
    await visit.press('Move');
    await visit.click(visit.find('button', 'Move', visit.find('dialog', 'Move db-copy?')));
    await visit.see(visit.find('region', `Placement on ${to}`), 'Moved here');
    await waitUntilReady(cluster(), ['db-copy']);
    assert.equal(await sh('db-copy', 'cat /root/state'), 'before');
    await visit.choose('db-copy', 'Publish as image');
    await visit.press('Publish');
    await visit.see(visit.find('region', 'Status by member'), /n1\s*Ready.*n2\s*Ready/s);
  });

  flow('explains a placement, and shows the resource usage', 'instances/default/db', async (visit) => {
    await visit.see(visit.find('region', /^Placement on n\d$/), /n\d\s*Selected/);
    await visit.see(visit.find('region', 'Usage'), /Memory\s*[\d.]+ [KM]iB/);
    await visit.see(visit.find('figure', /^CPU/), /(\d\.\d\d CPUs){3}0\d\d:\d\d\d\d:\d\d/);
    await cluster().apply(buildInstance('huge', { resources: { memory: '900GiB' } }));
    await visit.palette('huge');
    await visit.see(visit.find('region', 'Not scheduled'), /n1, n2\s*Ineligible.*memory/);
    await visit.find('link', /^\d+ problems?$/).waitFor();
    await cluster().kubectl(['delete', 'instance', 'huge']);
    await visit.see(visit.find('main'), 'Instance not found.');
  });

  const phone = {
    viewport: { width: 390, height: 760 },
    hasTouch: true,
    isMobile: true,
    colorScheme: 'dark',
  } as const;
  flow(
    'shows the state, stops, starts and opens a shell on a phone, in dark mode',
    'instances',
    phone,
    async (visit) => {
      const assertFits = async (): Promise<void> => {
        const overflow = `[document.documentElement, ...document.querySelectorAll('main, .table-scroller')].some((one) => one.scrollWidth > one.clientWidth)`;
        assert.equal(await visit.page.evaluate(overflow), false, visit.page.url());
      };
      await visit.press('Stop web');
      await visit.press('Stop');
      await visit.see(visit.row('web'), 'Stopped');
      await assertFits();
      await visit.find('cell', 'default', visit.row('web')).waitFor();
      await visit.press('Start web');
      await visit.see(visit.row('web'), 'Running');
      await visit.press('Shell web');
      await type(visit, 'echo $((6 * 7))', '42');
      for (const name of ['web', 'Cluster']) {
        await visit.click(visit.find('link', name));
        await visit.check();
        await assertFits();
      }
    },
  );
});
