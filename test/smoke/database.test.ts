import assert from 'node:assert/strict';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { useDatabase } from '../support/workloads/use-database.ts';

// `test/long/backups/database-*.test.ts` have every kind of copy and move.
describe('smoke: PostgreSQL under load, with its log on btrfs and its data in a dir pool', function () {
  this.timeout(900_000);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'smdb', members: 3 });
  before(() => runMuster(cluster(), ['storage', 'create', 'fast', 'btrfs', 'size=4GiB']));
  const { database, muster, exec, checkBackup, checkHealing } = useDatabase(
    cluster,
    { scale: 1, files: 100 },
    { root: 'fast', data: 'local' },
  );

  it('has its commits after a restore of a snapshot with volumes', async () => {
    const expected = await database.mark();
    await muster('snapshot db whole --with-volumes');
    await muster('restore db whole');
    await database.resume(exec(), expected);
    await muster('delete db/whole');
  });

  it('has its commits after a restore from a backup', checkBackup);
  it('reads only what has changed for the next backup, and shares the image with the first', async () => {
    await muster('backup set nightly --keep 1');
    assert.match(await muster('backup run nightly'), /\d{3}\.\dMiB of the disks were unchanged and not read/);
    await muster('backup verify ~/backups');
  });
  it('has its commits after a healing from its standby copy', checkHealing);
});
