import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { backupSchedules, gitRepositories, replicators } from '../../../src/api/generated/resources.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import { runMuster, tryMuster } from '../../support/clients/run-muster.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { restoreOnNewHosts } from '../../support/clusters/restore-cluster.ts';
import { useDeclaredCluster } from '../../support/declared/declared-cluster.ts';
import { assertOnlyAwaitsReplicas } from '../../support/declared/declared-site.ts';
import { build, buildDeclaredSet, database } from '../../support/declared/site-manifests.ts';
import { checkService } from '../../support/declared/two-sites.ts';
import { runningOn } from '../../support/workloads/healing.ts';

const names = ['db', 'web-0', 'web-1'];
const placeOf = ({ directory }: TestCluster): string => path.join(directory, 'backups');

describe('long: the restore of a cluster that runs from Git, beside forced applies', function () {
  this.timeout(400_000);
  this.bail(true); // each test continues where the previous one ended
  const open = useDeclaredCluster({
    name: 'drest',
    members: 2,
    listObjects: (cluster) => ({
      ...database,
      web: buildDeclaredSet('web', 2),
      nightly: build('BackupSchedule', 'nightly', {
        encryption: 'None',
        to: placeOf(cluster),
        member: 'n1',
        schedule: '0 0 1 1 *',
        suspend: false,
      }),
      replicator: build('Replicator', 'safe', { cluster: 'rome', schedule: '@yearly' }, 'default'),
    }),
  });

  async function assertCopiesAreHeldBack(): Promise<void> {
    const { cluster } = open();
    assert.equal((await cluster.get(backupSchedules, 'nightly')).spec.suspend, true);
    assert.equal((await cluster.get(replicators, 'safe')).spec.schedule, undefined);
  }

  it('keeps the repository, backups and replication suspended on new hosts', async () => {
    const { cluster, site } = open();
    await checkService(cluster, names, { left: 'first' });
    await mkdir(placeOf(cluster));
    await runMuster(cluster, ['backup', 'run', 'nightly']);
    await restoreOnNewHosts(cluster, [placeOf(cluster)], 2);
    await assertOnlyAwaitsReplicas(site.loop);
    await assertCopiesAreHeldBack();
    assert.equal(
      (await cluster.get(gitRepositories, 'site', { namespace: systemNamespace })).spec.suspend,
      true,
    );
    assert.match((await tryMuster(cluster, ['doctor'])).stdout, /muster git resume site -n muster-system/);
  });

  it('runs each instance once with its data, and resumes only what it is told to', async () => {
    const { cluster, site } = open();
    await runMuster(cluster, ['backup', 'restore', placeOf(cluster)]);
    await checkService(cluster, names, { found: 'first', left: 'second' });
    await runMuster(cluster, ['git', 'resume', 'site', '-n', systemNamespace]);
    await assertOnlyAwaitsReplicas(site.loop);
    await site.assertCalm();
    await assertCopiesAreHeldBack();
    await runMuster(cluster, ['backup', 'resume', 'nightly']);
    await site.assertCalm();
    assert.equal((await cluster.get(backupSchedules, 'nightly')).spec.suspend, false);
    await checkService(cluster, names, { found: 'second', left: 'third' });
    assert.deepEqual(
      names.map((name) => runningOn(cluster, name).length),
      [1, 1, 1],
    );
  });
});
