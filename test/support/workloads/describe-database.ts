import assert from 'node:assert/strict';
import { transfers } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../clients/run-muster.ts';
import { useLinkedClusters } from '../clusters/linked-clusters.ts';
import { useAdopt } from '../old-hosts/adopt-prompt.ts';
import { furnish } from '../old-hosts/furnish.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import type { TestCluster } from '../cluster.ts';
import { type OldDaemon, startOldDaemon } from '../old-hosts/old-daemon.ts';
import { Database, execIn } from './database.ts';
import { killHost } from './healing.ts';
import { letIn } from './replication.ts';
import { useDatabase } from './use-database.ts';

const size = { scale: 68, files: 100_000 };

/** Takes a database of 1 GB through every mechanism that copies a disk. It uses this subnet and the next. */
export function describeDatabase(driver: 'btrfs' | 'dir'): void {
  const pool = driver === 'dir' ? 'local' : 'fast';
  const prepare = async (cluster: TestCluster): Promise<void> => {
    if (driver === 'btrfs') await runMuster(cluster, ['storage', 'create', pool, driver, 'size=16GiB']);
  };

  describe(`long: PostgreSQL under load in a ${driver} pool`, function () {
    this.timeout(1_800_000);
    this.bail(true); // each case continues from the previous one
    let lxd: OldDaemon | undefined;
    after(() => lxd?.stop());
    const open = useLinkedClusters({
      a: { name: `d${driver}a`, members: 3, prepare },
      b: { name: `d${driver}b`, members: 1, prepare },
    });
    const cluster = () => open().a;
    const inB = (line: string) => runMuster(open().b, line.split(' '));
    const { database, muster, exec, checkCopy, checkBackup, checkHealing, checkMove } = useDatabase(
      cluster,
      size,
      { root: pool, data: pool },
    );
    const single = new Database(size);
    before(() => Promise.all([letIn(open().a, 'b'), letIn(open().b, 'a')]));
    after(() => single.endLoad());

    it('survives a copy', () => checkCopy('copy db result --with-volumes', 'start result'));
    it('survives an export', () =>
      checkCopy('export db ~/db.tar --with-volumes', 'import ~/db.tar result', 'start result'));
    it('survives a backup', checkBackup);

    it('survives deletion and recovery from the trash', async () => {
      await muster('delete db --force');
      await muster(`volume delete ${pool} data`);
      await muster('trash restore --volume data');
      await muster('trash restore --instance db');
      await muster('start db');
      await database.resume(exec());
    });

    it('survives a Transfer', async () => {
      const expected = await database.mark();
      await muster('copy db b:db');
      await inB('start db');
      await database.check(execIn(open().b, 'db'), expected);
      await inB('delete db --force');
      await inB(`volume delete ${pool} data`);
    });

    it('survives publishing, on one disk', async () => {
      await muster(`launch postgres single --target n2 --storage ${pool}`);
      await single.create(exec('single'));
      const expected = await single.mark();
      await muster('publish single');
      await muster(`launch single result --target n2 --storage ${pool}`);
      await single.check(exec('result'), expected);
      await muster('delete result --force');
      await muster('image delete single');
    });

    it('survives a migration to LXD, on one disk', async () => {
      const host = cluster().lab.member(2);
      lxd = await startOldDaemon('lxd', host);
      await furnish([lxd]);
      await lxd.client('remote', 'add', 'muster', `unix:${host.dataDirectory}/lxd/unix.socket`);
      const expected = await single.mark();
      const line = 'copy muster:single local:adopted --quiet --mode relay --stateless --storage default';
      await runCommand(lxd.clientProgram, line.split(' '), { timeoutMs: 900_000 });
      await muster('delete single --force');
      await muster('trash purge --all --yes');
      await lxd.client('start', 'adopted');
      await single.resume([lxd.clientProgram, 'exec', 'adopted', '--'], expected);
    });

    it('loses no commit in an adoption, on one disk', async () => {
      const { wordsOf, adopt } = useAdopt(cluster, () => lxd ?? assert.fail('LXD has not started'));
      const [program, ...words] = wordsOf(`take adopted --map pool/default=${pool}`);
      await runCommand(program, words, { env: cluster().kubectlEnv, timeoutMs: 900_000 });
      await single.check(exec('adopted'), single.acknowledged);
      await adopt('confirm adopted');
      await muster('delete adopted --force');
      await lxd?.stop();
    });

    it('survives a standby copy and a healing', checkHealing);
    it('loses no commit in a move', checkMove);

    it('survives a Replicator and a failover', async () => {
      // A stopped second user must not separate the volume from the database.
      await muster('create busybox twin --target n1');
      await muster(`volume attach ${pool} data twin /data`);
      await inB('project demote-replica default --from a');
      await muster('project promote-replica default');
      await muster('replicator create safe cluster=b');
      const expected = await database.mark();
      await muster('replicator run safe');
      const { status } = await cluster().get(transfers, 'safe.to.b.db');
      assert.deepEqual(status?.capture, { consistency: 'Instant' });
      await Promise.all((await cluster().lab.listMembers()).map(killHost));
      await inB('project promote-replica default --force');
      await database.check(execIn(open().b, 'db'), expected);
    });
  });
}
