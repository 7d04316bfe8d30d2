import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { labelFormat } from '../../../src/backup/backup-index.ts';
import { openDirectoryShelf } from '../../../src/backup/directory-shelf.ts';
import { takeBackup } from '../../../src/backup/take-backup.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { buildInstance } from '../../support/build-objects.ts';
import { answerWith } from '../../support/controllers/answer-with.ts';

const label = {
  ...{ id: 'one', clusterId: 'c', schedule: 'nightly', startedAt: '2026-01-01T00:00:00Z' },
  ...({ format: labelFormat, state: 'Unfinished', isEncrypted: false } as const),
};
const build = (name: string, renamedFrom?: string) => ({
  ...buildInstance(name, { status: { imageDigest: 'd', renamedFrom } }),
  metadata: { namespace: 'blue', name, uid: name },
});

describe('backup: an instance that goes before its turn', () => {
  let directory = '';
  beforeEach(async () => (directory = await mkdtemp(path.join(tmpdir(), 'muster-backup-'))));
  afterEach(() => rm(directory, { recursive: true }));

  const cases = [
    ['is not missed when it was deleted', 'tell', [], false],
    ['is missed when it was renamed', 'tell', [build('shop', 'web')], true],
    ['is missed when it was renamed while the store was tried', 'tryStore', [build('shop', 'web')], true],
  ] as const;
  for (const [name, moment, after, isMissed] of cases) {
    it(name, async () => {
      const objects = [build('web')];
      const pass = (now: typeof moment) => () => {
        if (now === moment) objects.splice(0, 1, ...after);
        return Promise.resolve();
      };
      const deps = {
        ...{ clusterApi: answerWith(objects), clock: systemClock, findEndpoint: () => undefined },
        packStore: () => Promise.resolve(Readable.from([Buffer.from('store')])),
        tryStore: pass('tryStore'),
      };
      const order = { shelf: openDirectoryShelf(directory), key: undefined, label, tell: pass('tell') };
      const taken = await takeBackup(deps, order, new AbortController().signal);
      assert.equal(taken.label.state, isMissed ? 'Partial' : 'Complete');
      assert.equal(taken.index.missing[0]?.reason.includes('renamed to shop') ?? false, isMissed);
    });
  }
});
