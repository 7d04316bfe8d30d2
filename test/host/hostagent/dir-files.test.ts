import assert from 'node:assert/strict';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { runInVolume } from '../../support/contracts/transfer-contract.ts';
import { createTestHost } from '../../support/host/test-host.ts';

const { signal } = new AbortController();
const volume = 'default_web_1';

const furnish = `
mkdir etc a b linked; echo a >a/twin; echo b >b/twin; touch -r a/twin b/twin
for name in etc/same sly mode owner capable gone first joined apart linked/file; do echo old >$name; done
ln first second; touch -r joined apart; chown 7:8 etc; chmod 2550 etc
`;
const meddle = `
cp -p sly was; echo new >sly; touch -r was sly; mv a c; mv b a; mv c b; chmod 777 mode etc; chown 3 owner
setcap cap_net_raw=ep capable; rm gone second; cp -p first second; ln -f joined apart; mv linked away; ln -s away linked
`;
const describeFiles = `find . -printf '%p %y %m %U:%G %n %T@\\n' | sort; grep -r . | sort; getcap capable`;

describe('host: hostagent: the files of a volume on dir', function () {
  this.timeout(60_000);

  it('leave no empty pool directory after an interrupted removal, unless the user chose that directory', async () => {
    using stack = new DisposableStack();
    const test = stack.adopt(await createTestHost('emptied'), (one) => one.dispose());
    const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
    const { places, storage } = await createHost({ commands, clock, dataDir: test.dataDir });
    const sources = [storage.dir.defaultSource(places.pools, 'own'), join(test.dataDir, 'named')];
    for (const source of sources) {
      mkdirSync(source, { recursive: true });
      await storage.dir.apply({ name: 'own', uid: 'p1', source }, { action: 'deletePool' }, signal);
    }
    assert.deepEqual(sources.map(existsSync), [false, true]);
  });

  for (const isShared of [false, true]) {
    it(`are kept by a restore only if unchanged, and deleted without affecting others (${isShared ? 'shared' : 'own'} ids)`, async () => {
      using stack = new DisposableStack();
      const test = stack.adopt(await createTestHost('restore'), (one) => one.dispose());
      const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
      const { storage } = await createHost({
        commands,
        clock,
        dataDir: test.dataDir,
      });
      // Whatever this machine has, the pool is where copies share no blocks.
      const disk = join(test.dataDir, 'disk');
      mkdirSync(disk);
      test.run('sh', '-ec', 'mkfs.ext4 -q "$0.img" 16M; mount -o loop "$0.img" "$0"', disk);
      const end = { driver: storage.dir, pool: { name: 'own', uid: 'p1', source: join(disk, 'own') } };
      const apply = (step: StorageStep) => end.driver.apply(end.pool, step, signal);
      const inside = (script: string) => runInVolume(end, volume, script);
      await apply({ action: 'createPool' });
      await apply({
        action: 'createVolume',
        volume: { name: volume, from: { kind: 'nothing' }, ...(isShared ? { isShared } : {}) },
      });
      const held = await inside(furnish + describeFiles);
      await apply({ action: 'createSnapshot', volume, snapshot: 's' });
      const inode = await inside(`${meddle} ls -i etc/same`);

      await apply({ action: 'restoreSnapshot', volume, snapshot: 's' });
      assert.equal(await inside(describeFiles), held);
      assert.equal(await inside('ls -i etc/same'), inode);

      const theirs = join(disk, 'theirs');
      const mounted = (entry: string): string => join(end.pool.source, 'instances', entry, 'rootfs', 'a');
      await inside(`ln -s ${theirs} out; mkdir -p ${'deep/'.repeat(150)}`);
      test.run(
        'sh',
        '-ec',
        'mkdir "$0"; touch "$0/file"; mount -t tmpfs theirs "$1"; touch "$1/file"',
        theirs,
        mounted(volume),
      );
      await assert.rejects(apply({ action: 'deleteVolume', name: volume }), /different device/);
      test.run('sh', '-ec', 'ls "$0/file" "$1/file"; umount "$1"', theirs, mounted(`.old-${volume}`));
      await apply({ action: 'deleteVolume', name: volume });
      assert.equal(test.run('ls', '-A', join(end.pool.source, 'instances')), '');
    });
  }
});
