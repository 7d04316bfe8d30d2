import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import type { StorageStep, VolumeOrigin } from '../../../src/hostagent/storage/driver.ts';
import { createTestHost } from '../../support/host/test-host.ts';

const { signal } = new AbortController();
const web = 'default_web_1';
const twin = 'default_twin_1';
const kept = { volume: web, snapshot: 'kept' };

// Names reach the journal within seconds, and what files hold only later. This reads what the disk has in between.
const readAfterFailure = `
sync "$0/own/instances"; cp "$0.img" "$0.failed"
e2fsck -fy "$0.failed" >/dev/null 2>&1; debugfs -R "cat /own/instances/$1/rootfs/letter" "$0.failed" 2>/dev/null`;

describe('host: hostagent: a power failure on dir', function () {
  this.timeout(60_000);

  it('leaves no empty file in an import, a snapshot, a copy or a restore', async () => {
    using stack = new DisposableStack();
    const test = stack.adopt(await createTestHost('power'), (one) => one.dispose());
    const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
    const { dataDir } = test;
    const { storage } = await createHost({ commands, clock, dataDir });
    const disk = join(dataDir, 'disk');
    mkdirSync(disk);
    test.run('sh', '-ec', 'mkfs.ext4 -q "$0.img" 16M; mount -o loop "$0.img" "$0"', disk);
    test.run(
      'sh',
      '-ec',
      'cd "$0"; mkdir rootfs; echo dear >rootfs/letter; tar -cf data.tar rootfs',
      dataDir,
    );
    const pool = { name: 'own', uid: 'p1', source: join(disk, 'own') };
    const assertSurvives = async (step: StorageStep, entry: string): Promise<void> => {
      await storage.dir.apply(pool, step, signal);
      assert.equal(test.run('sh', '-c', readAfterFailure, disk, entry).trim(), 'dear', step.action);
    };
    const assertMade = (name: string, from: VolumeOrigin) =>
      assertSurvives({ action: 'createVolume', volume: { name, from } }, name);

    await storage.dir.apply(pool, { action: 'createPool' }, signal);
    const image = { path: join(dataDir, 'data.tar'), compression: 'none', isData: true } as const;
    await assertMade(web, { kind: 'image', digest: `sha256:${'0'.repeat(64)}`, image });
    await assertSurvives({ action: 'createSnapshot', ...kept }, `${web}@kept`);
    await assertMade(twin, { kind: 'snapshot', ...kept });
    writeFileSync(join(pool.source, 'instances', web, 'rootfs/letter'), 'spoilt');
    await assertSurvives({ action: 'restoreSnapshot', ...kept }, web);
  });
});
