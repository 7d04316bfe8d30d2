import assert from 'node:assert/strict';
import { mkdtemp } from 'node:fs/promises';

import { describeNetwork } from '../../scripts/lab/spec.ts';
import { configMaps, secrets } from '../../src/api/builtin.ts';
import { clusters, gitRepositories, instances, instanceSets } from '../../src/api/generated/resources.ts';
import { parseKey } from '../../src/backup/encryption.ts';
import { buildBinding, buildPolicy, buildRule } from '../support/apiserver/admission-policies.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import { useTestCluster } from '../support/cluster.ts';
import { startGitServer } from '../support/servers/git-server.ts';
import { buildConfigMap, buildRepository, makeTenant, syncNow } from '../support/workloads/git-objects.ts';
import { applyImage } from '../support/workloads/instances.ts';

describe('smoke: a rollout on the web page', function () {
  this.timeout(240_000);
  const cluster = useTestCluster({ name: 'smweb', members: 1, prepare: applyImage });
  const flow = useBrowser(cluster);

  flow(
    'erases no replica for a change or its revert until the name is typed',
    'instancesets',
    async (visit) => {
      const { apiVersion, kind } = instanceSets;
      await cluster().apply({
        apiVersion,
        kind,
        metadata: { name: 'shop' },
        spec: { replicas: 1, updateStrategy: { type: 'Replace' }, template: { spec: { image: 'busybox' } } },
      });
      const untilRevision = (revision: number) =>
        visit.see(visit.row('shop-0'), new RegExp(`shop-0\\s*${revision}\\s*Running\\s*Up to date`));
      const readUid = async () => (await cluster().get(instances, 'shop-0')).metadata.uid;
      await visit.click(visit.find('link', 'shop'));
      await untilRevision(1);
      await visit.click(visit.find('link', 'Edit'));
      await visit.fill('Memory', '128MiB');
      await visit.press('Save');
      await visit.fill(/^Type/, 'shop');
      await visit.press('Erase and save');
      await visit.see(visit.find('status', 'Messages'), 'Saved');
      await visit.click(visit.find('link', 'Overview'));
      await untilRevision(2);
      await visit.see(visit.find('region', 'Revisions'), /resources.memory\s*128MiB/);

      const uid = await readUid();
      await visit.press('Revert my change');
      await visit.see(
        visit.find('dialog', 'Revert shop and erase data?'),
        /Details\s*Instance default\/shop-0\s*Erase/,
      );
      assert.equal(await visit.find('button', 'Erase and revert').getAttribute('aria-disabled'), 'true');
      await visit.press('Cancel');
      assert.deepEqual(
        [await readUid(), (await cluster().get(instanceSets, 'shop')).metadata.generation],
        [uid, 2],
      );
      await visit.press('Revert my change');
      await visit.fill(/^Type/, 'shop');
      await visit.press('Erase and revert');
      await untilRevision(3);
      assert.equal(await visit.find('button', 'Undo').count(), 0);
    },
  );

  flow('shows the denial of a policy, and saves nothing', 'instancesets', async (visit) => {
    visit.expect(/status of 422/);
    const matchConstraints = { resourceRules: [buildRule('instances', ['CREATE'])] };
    const validations = [{ expression: 'false', message: 'no new replicas today' }];
    await cluster().apply(buildPolicy('frozen', { matchConstraints, validations }));
    await cluster().apply(buildBinding('frozen'));
    const { generation } = (await cluster().get(instanceSets, 'shop')).metadata;
    await visit.click(visit.find('link', 'shop'));
    await visit.click(visit.find('link', 'Edit'));
    await visit.fill('Memory', '192MiB');
    await visit.see(visit.find('main'), 'no new replicas today');
    assert.equal((await cluster().get(instanceSets, 'shop')).metadata.generation, generation);
    await cluster().kubectl(['delete', 'validatingadmissionpolicybinding', 'frozen']);
  });

  flow(
    'says that a new backup schedule never runs, and offers the lock only for a bucket',
    'backups',
    async (visit) => {
      // The form checks each incomplete state with a dry run.
      visit.expect(/status of 422/);
      await visit.click(visit.find('link', 'New schedule'));
      await visit.fill('Name', 'offsite');
      await visit.see(visit.find('main'), 'This schedule never runs by itself');
      await visit.fill('Lock for (days)', '30');
      await visit.see(visit.find('main'), 'for 30 to 38 days; a lock cannot be shortened');
      await visit.see(visit.find('main'), 'a schedule needs an encryption key');
      await visit.press('Generate an encryption key');
      const key = await visit
        .find('dialog')
        .getByText(/^AGE-SECRET-KEY-/)
        .innerText();
      await visit.press('I have a copy; use this key');
      await visit.page.getByText('needs an encryption key').waitFor({ state: 'detached' });
      const { data } = await cluster().get(secrets, 'offsite-key', { namespace: 'muster-system' });
      assert.equal((await parseKey(atob(data?.['key'] ?? ''), 'the Secret')).identity, key);
      await visit.fill('Lock for (days)', '');
      await visit.fill('Directory or bucket', await mkdtemp(`${cluster().directory}/backups-`));
      await visit.fill('Member', 'n1');
      assert.equal(await visit.page.getByLabel('Lock for (days)').count(), 0);
      await visit.press(/^Create/);
      await visit.see(visit.find('main'), 'Unscheduled');
    },
  );

  flow('approves only the held commit whose plan it shows', 'gitrepositories', async (visit, begin) => {
    const { signal } = new AbortController();
    await using server = await startGitServer({ host: `${describeNetwork(cluster().lab.spec)}.1` });
    await using api = cluster().openApi(1);
    const git = await server.create('site');
    const place = { name: 'site', namespace: 'default' };
    const volume = {
      apiVersion: instances.apiVersion,
      kind: 'StorageVolume',
      metadata: { name: 'data' },
      spec: { pool: 'local' },
    };
    await git.commit({ 'a.yaml': buildConfigMap('a'), 'v.yaml': volume }, 'Begin');
    await makeTenant(api, 'default');
    await api.mergePatch(clusters, { name: 'cluster' }, { spec: { gitServers: [server.url] } }, {}, signal);
    await api.create(
      gitRepositories,
      buildRepository(place, { url: git.url, hold: 'DataLoss', prune: 'All' }),
      signal,
    );
    await visit.click(visit.find('link', 'site'));
    await visit.see(visit.find('region', 'Applied commit'), /Begin.*Ann/);

    const first = await git.commit({ 'v.yaml': undefined });
    await visit.press('Sync');
    await visit.see(
      visit.find('region', `Commit ${first.slice(0, 10)} waits for approval`),
      /StorageVolume default\/data\s*Erase/,
    );
    await cluster().kubectl(['create', 'serviceaccount', 'operator']);
    await cluster().kubectl([
      'create',
      'rolebinding',
      'operator',
      '--clusterrole=edit',
      '--serviceaccount=default:operator',
    ]);
    const operator = await begin('gitrepositories/default/site', { way: 'stranger' });
    await operator.fill('Or paste a token', await cluster().kubectl(['create', 'token', 'operator']));
    await operator.press('Sign in');
    await operator
      .find('button', 'Approve')
      .and(operator.page.getByTitle(/permission to create serviceaccounts\/token/))
      .waitFor();
    await visit.press('Approve');
    await visit.fill(/^Type/, 'site');
    const second = await git.commit({ 'a.yaml': buildConfigMap('a', '2') }, 'Second');
    await syncNow(api, place);
    await visit.press('Approve');
    await visit.see(visit.find('alert'), 'Not approved');
    assert.equal((await cluster().get(gitRepositories, 'site')).spec.approvedCommit, undefined);
    await visit.press('Cancel');
    await visit.find('region', `Commit ${second.slice(0, 10)} waits for approval`).waitFor();
    await visit.press('Approve');
    await visit.fill(/^Type/, 'site');
    await visit.press('Approve');
    await visit.see(visit.find('region', 'Applied commit'), 'Second');
    assert.deepEqual((await cluster().get(configMaps, 'a')).data, { value: '2' });

    // The dry run that finds the conflict is refused.
    visit.expect(/status of 403/);
    await visit.open('configmaps/default/a/yaml');
    await visit.see(visit.find('note', 'From Git'), /a.yaml in repository site.*refused/);
    await visit.choose('a', 'Delete');
    await visit.see(visit.find('dialog'), /From Git: a.yaml.*would undo it/);
    await visit.click(visit.find('link', 'site', visit.find('dialog')));
    await visit.press('Suspend');
    await visit.see(visit.find('main'), /site\s*Suspended.*Resume/);
    await visit.open('configmaps/default/a');
    await visit.choose('a', 'Delete');
    await visit.see(visit.find('dialog'), /From Git: a.yaml.*undoes this when it is resumed/);
  });
});
