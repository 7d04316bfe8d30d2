import assert from 'node:assert/strict';

import { instances, instanceSets } from '../../src/api/generated/resources.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import { useTestCluster } from '../support/cluster.ts';
import { applyImage } from '../support/workloads/instances.ts';

describe('smoke: a rollout on the web page', function () {
  this.timeout(240_000);
  const cluster = useTestCluster({ name: 'smweb', subnet: 237, members: 1, prepare: applyImage });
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
        spec: { replicas: 1, template: { spec: { image: 'busybox' } } },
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
      await visit.fill('Lock for (days)', '');
      await visit.fill('Directory or bucket', '/mnt/backups');
      await visit.fill('Member', 'n1');
      assert.equal(await visit.page.getByLabel('Lock for (days)').count(), 0);
      await visit.press(/^Create/);
      await visit.see(visit.find('main'), 'Unscheduled');
    },
  );
});
