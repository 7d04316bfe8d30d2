import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import path from 'node:path';

import { instances, instanceSets } from '../../src/api/generated/resources.ts';
import { musterApiVersion as apiVersion } from '../../src/api/meta.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import type { Visit } from '../support/browser/visit.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, buildList, waitUntilReady } from '../support/workloads/instances.ts';
import { addNamespace } from '../support/workloads/networks.ts';

const inTeam = { namespace: 'team' };

describe('the web page: daily operations', function () {
  this.timeout(240_000);
  let place = '';
  const cluster = useTestCluster({
    name: 'webops',
    members: 1,
    prepare: applyImage,
  });
  const flow = useBrowser(cluster);
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const confirm = (visit: Visit, title: string, button: string) =>
    visit.click(visit.find('button', button, visit.find('dialog', title)));
  const sh = (name: string, script: string, namespace = 'default') =>
    cluster().kubectl(['exec', '-n', namespace, name, '--', 'sh', '-c', script]);

  before(async () => {
    place = await mkdtemp(path.join(cluster().directory, 'backups-'));
    await addNamespace(cluster(), 'team');
    const limits = { metadata: { name: 'limits', ...inTeam } };
    await cluster().apply(
      buildList([
        {
          apiVersion: 'v1',
          kind: 'ResourceQuota',
          ...limits,
          spec: { hard: { 'count/instances.muster.dev': '9' } },
        },
        {
          apiVersion: 'v1',
          kind: 'LimitRange',
          ...limits,
          spec: { limits: [{ type: 'Container', default: { cpu: '1', memory: '64Mi' } }] },
        },
        {
          apiVersion,
          kind: 'Restriction',
          metadata: { name: 'default', ...inTeam },
          spec: { snapshots: true },
        },
      ]),
    );
    await cluster().kubectl(['create', 'serviceaccount', 'ana', '-n', 'team']);
    await cluster().kubectl([
      'create',
      'rolebinding',
      'ana',
      '--clusterrole=admin',
      '--serviceaccount=team:ana',
      '-n',
      'team',
    ]);
    await muster(`backup create nightly ${place} --member n1 --encryption none`);
  });

  for (const [who, namespace] of [
    ['an administrator', 'default'],
    ['a tenant', 'team'],
  ] as const) {
    const isTenant = namespace === 'team';
    const task = (title: string, work: (visit: Visit) => Promise<void>) =>
      flow(`${who} ${title}`, '', isTenant ? { way: 'stranger' } : {}, async (visit) => {
        if (isTenant) {
          await visit.fill(
            'Or paste a token',
            await cluster().kubectl(['create', 'token', 'ana', '-n', 'team']),
          );
          await visit.press('Sign in');
          await visit.find('navigation', 'Sections').waitFor();
        }
        await work(visit);
      });
    const devices = {
      root: { type: 'disk', disk: { path: '/', pool: 'local' } },
      eth0: { type: 'nic', nic: { network: 'musterbr0' } },
    } as const;
    const spec = { image: 'busybox', profiles: [], devices };
    const untilReady = (name: string) =>
      cluster().kubectl(
        ['wait', '-n', namespace, '--for=condition=Ready', `instance/${name}`, '--timeout=90s'],
        { timeoutMs: 100_000 },
      );

    task('scales, pauses, restarts and rolls back a set', async (visit) => {
      const template = (release: string) => ({ spec: { ...spec, config: { 'user.release': release } } });
      const apply = (release: string) =>
        cluster().apply({
          apiVersion,
          kind: 'InstanceSet',
          metadata: { name: 'shop', namespace },
          spec: {
            replicas: 1,
            updateStrategy: { type: 'InPlace', onFailure: 'Restore' },
            template: template(release),
          },
        });
      const readSpec = async () => (await cluster().get(instanceSets, 'shop', { namespace })).spec;
      await apply('one');
      await visit.open(`instancesets/${namespace}/shop`);
      await visit.see(visit.find('region', 'Revisions'), '1 (deployed)');
      await apply('two');
      await visit.see(visit.find('region', 'Revisions'), /2 \(deployed\).*user.release\s*one\s*two/);
      await visit.press('Pause');
      await visit.see(visit.find('region', 'Rollout'), 'Paused');
      await visit.press('Resume');
      await visit.see(visit.find('region', 'Rollout'), 'Complete');
      await visit.choose('shop', 'Undo rollout');
      await visit.see(visit.find('region', 'Revisions'), '3 (deployed)');
      assert.deepEqual((await readSpec()).template, template('one'));
      await visit.press('Restart');
      await confirm(visit, 'Restart shop?', 'Restart');
      await eventually('the restart', 30_000, async () => assert((await readSpec()).restartedAt));
      await visit.press('Scale');
      await visit.find('textbox', 'Replicas').fill('0');
      await visit.press('Scale');
      await confirm(visit, 'Scale shop?', 'Scale');
      await visit.see(visit.find('region', 'Replicas'), /shop-0.*Stopped/);
    });

    task('renames and rebuilds an instance, and restores its disk from the trash', async (visit) => {
      await cluster().apply({ ...buildInstance('old', spec), metadata: { name: 'old', namespace } });
      await untilReady('old');
      await sh('old', 'echo kept >/root/note', namespace);
      await visit.open(`instances/${namespace}/old`);
      await visit.choose('old', 'Rename');
      await visit.fill('New name', 'db');
      await visit.press('Rename');
      await confirm(visit, 'Rename old?', 'Rename');
      await eventually('the rename', 90_000, async () =>
        assert.equal((await cluster().get(instances, 'db', { namespace })).spec.renamedFrom, undefined),
      );
      await untilReady('db');
      await visit.choose('db', 'Rebuild');
      await visit.press('Continue');
      await visit.fill(/^Type/, 'db');
      await visit.press('Erase and rebuild');
      await visit.find('link', 'db', visit.find('region', 'Result')).waitFor();
      await visit.open(`trashitems?ns=${namespace}&q=reason:rebuilt`);
      await visit.press(/^Restore /);
      await visit.press('Restore');
      await visit.click(visit.find('link', 'db-restored', visit.find('region', 'Result')));
      await eventually('the old disk', 60_000, async () =>
        assert.equal(await muster(`file pull db-restored/root/note - -n ${namespace}`), 'kept\n'),
      );
      await muster(`rebuild db-restored --force -n ${namespace}`);
      await visit.open(`trashitems?ns=${namespace}&q=reason:rebuilt`);
      await visit.press(/^Swap /);
      await visit.fill(/^Type/, 'db-restored');
      await visit.press(/swap$/i);
      await visit.find('link', 'db-restored', visit.find('region', 'Result')).waitFor();
      assert.equal(await muster(`file pull db-restored/root/note - -n ${namespace}`), 'kept\n');
      await muster(`delete db-restored --force -n ${namespace}`);
    });

    task('sees what is protected, and restores it', async (visit) => {
      await visit.click(visit.find('link', 'Backups'));
      await visit.see(visit.row('db'), 'Not in any backup');
      if (isTenant) await muster('backup run nightly');
      else await visit.press('Back up now');
      await visit.see(visit.row('db'), /ago|just now/);
      await visit.click(visit.find('link', 'db'));
      await visit.press('Restore');
      await visit.fill('Name', 'again');
      await visit.press('Restore');
      await visit.click(visit.find('link', 'again', visit.find('region', 'Result')));
      await visit.find('heading', 'again').waitFor();
      await muster(`delete again db --force -n ${namespace}`);
    });

    task('finds a change in the audit log', async (visit) => {
      await visit.open('audit');
      await visit.fill('Verb', 'patch');
      await visit.fill('Name', 'shop');
      await visit.press('Search');
      await visit.see(
        visit.find('region', /^Entries/),
        new RegExp(`patch instancesets ${namespace}/shop\\s*spec.paused`),
      );
      await visit.fill('User', 'nobody');
      await visit.press('Search');
      await visit.see(visit.find('region', /^Entries/), 'No entries match.');
    });

    if (isTenant)
      task('sees its limits on the start page and in forms, and what it may not do', async (visit) => {
        await visit.see(
          visit.find('region', 'Limits of team'),
          /Instances quota\s*\d of 9 used.*1 CPU, 64Mi of memory.*exports and publishing/,
        );
        await visit.open('new/instances');
        await visit.find('region', 'Limits of team').waitFor();
        await visit.page.getByPlaceholder('64Mi').waitFor();
        await cluster().apply({
          ...buildInstance('mine', { ...spec, running: false }),
          metadata: { name: 'mine', namespace },
        });
        await visit.open('instances/team/mine');
        await visit.press('More actions for mine');
        for (const name of [/^Export/, /^Publish/])
          await visit.find('menuitem', name).and(visit.page.locator('[aria-disabled=true]')).waitFor();
      });
  }

  flow('lists a failed backup and an instance that would not survive as problems', '', async (visit) => {
    await cluster().apply(buildInstance('vital', { mustSurvive: {} }));
    await waitUntilReady(cluster(), ['vital']);
    await rm(place, { recursive: true });
    await assert.rejects(muster('backup run nightly'));
    await visit.see(visit.find('region', 'Problems'), /nightly\s*Failed.*vital\s*Would not survive/s);
    await visit.open('members/n1');
    await visit.click(visit.find('link', 'What if it fails?'));
    await visit.see(visit.find('region', 'What if n1 fails?'), 'Must survive, and would not');
  });
});
