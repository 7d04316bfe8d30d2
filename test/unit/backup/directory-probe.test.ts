import assert from 'node:assert/strict';
import { createDirectoryProbe } from '../../../src/backup/directory-probe.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('backup: a directory that does not answer', () => {
  it('probes a hanging directory only once for many runs, and uses it again when it is back', async () => {
    const clock = new FakeClock();
    const back = Promise.withResolvers<undefined>();
    const asked = [] as string[];
    const probe = createDirectoryProbe(clock, (directory) => {
      asked.push(directory);
      return back.promise;
    });
    for (const directory of ['/nfs/a', '/nfs/a', '/nfs/b']) {
      const refused = assert.rejects(probe(directory, neverAborted), /the directory \/nfs\/a/);
      await clock.advance(60_000);
      await refused;
    }
    back.resolve(undefined);
    await probe('/nfs/b', neverAborted);
    assert.deepEqual(asked, ['/nfs/a', '/nfs/b']);
  });
});
