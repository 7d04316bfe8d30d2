import assert from 'node:assert/strict';
import type { Subject } from '../../../src/backup/backup-index.ts';
import { explainAbsence } from '../../../src/backup/explain-absence.ts';
import { buildInstance } from '../../support/build-objects.ts';

describe('backup/explain-absence', () => {
  const web: Subject = { kind: 'Instance', namespace: 'blue', name: 'web', uid: 'first' };
  const atStart = [web, { ...web, name: 'db', uid: 'known' }];
  const cases = [
    ['misses one that was renamed', 'blue', 'new', 'web', true],
    ['misses one that was renamed twice', 'blue', 'new', 'between', true],
    ['does not take a new instance for its heir', 'blue', 'new', undefined, false],
    ['does not mind a rename before the backup', 'blue', 'known', 'web', false],
    ['does not mind a rename in another namespace', 'red', 'new', 'web', false],
  ] as const;
  for (const [name, namespace, uid, renamedFrom, isMissed] of cases) {
    it(name, () => {
      const other = {
        ...buildInstance('shop', { status: { renamedFrom } }),
        metadata: { name: 'shop', namespace, uid },
      };
      assert.equal(explainAbsence(web, [other], atStart)?.includes('renamed to shop') ?? false, isMissed);
    });
  }
});
