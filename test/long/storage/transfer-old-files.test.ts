import assert from 'node:assert/strict';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { received, runInVolume, sent, transferOnce } from '../../support/contracts/transfer-contract.ts';
import { elapse } from '../../support/elapse.ts';
import { createTestHost } from '../../support/host/test-host.ts';

// Files that changed in the last two minutes are always read again, and nothing but time makes a file older.
const agingMs = 122_000;

describe('long: the last pass of a transfer', () => {
  it('skips unchanged old files, but transfers changed ones with the same size and mtime', async () => {
    using cleanUp = new DisposableStack();
    const test = cleanUp.adopt(await createTestHost('old'), (made) => made.dispose());
    const commands = cleanUp.adopt(createCommandBroker(silentLogger), (made) => made.close());
    const { places, storage } = await createHost({
      commands,
      clock: systemClock,
      dataDir: test.dataDir,
    });
    const end = { driver: storage.dir, pool: { name: 'old', uid: 'old', source: `${places.pools}/old` } };
    await end.driver.apply(end.pool, { action: 'createPool' }, neverAborted);
    await end.driver.apply(
      end.pool,
      { action: 'createVolume', volume: { name: sent, from: { kind: 'nothing' } } },
      neverAborted,
    );
    await runInVolume(
      end,
      sent,
      'mkdir app next; echo 1 >app/v; echo 2 >next/v; echo a >sly; echo b >calm; touch -d @1 */v sly',
    );
    await elapse(agingMs, 'expiry');

    await transferOnce(end, end, true);
    const describeCalm = "stat -c '%i %z'";
    const before = test.run('sh', '-c', `${describeCalm} ${end.pool.source}/instances/.in-*/rootfs/calm`);
    await runInVolume(end, sent, 'mv app was; mv next app; echo z >sly; touch -d @1 sly');
    await transferOnce(end, end, false);
    assert.equal(await runInVolume(end, received, `cat app/v sly; ${describeCalm} calm`), `2\nz\n${before}`);
  });
});
