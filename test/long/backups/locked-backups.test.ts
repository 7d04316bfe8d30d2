import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { Database, execIn, importDatabaseImage } from '../../support/workloads/database.ts';
import { describeBreakIn } from '../../support/workloads/describe-break-in.ts';

describe('long: locked backups of PostgreSQL under load', function () {
  this.timeout(1_200_000);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'lockdb', members: 1 });
  const database = new Database({ scale: 5, files: 1_000 });
  let expected: readonly string[] = [];
  before(async () => {
    await importDatabaseImage(cluster());
    for (const line of [
      'storage create fast btrfs size=4GiB',
      'volume create fast data',
      'launch postgres db --storage fast',
      'volume attach fast data db /srv/data',
    ])
      await runMuster(cluster(), line.split(' '), { timeoutMs: 600_000 });
    await database.create(execIn(cluster(), 'db'));
    expected = await database.mark();
  });
  after(() => database.endLoad());
  describeBreakIn(cluster, () => database.check(execIn(cluster(), 'db'), expected));
});
