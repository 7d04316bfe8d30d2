import assert from 'node:assert/strict';
import { updatePage } from '../../../bench/storage/update-page.ts';

describe('bench/storage/update-page', () => {
  it('renews the rows of one driver, and keeps those of the others', () => {
    const row = (driver: string, ms: number) => ({ driver, what: 'create', oursMs: [ms], theirsMs: [2000] });
    const first = updatePage(
      '',
      [row('dir', 1000), row('ceph', 1000), { ...row('cephfs', 500), theirsMs: 'cannot' }],
      { megabytes: 500, load: 1 },
    );
    const second = updatePage(first, [row('ceph', 3000)], { megabytes: 100, load: 2 });
    assert.deepEqual(second.replaceAll(/ +/g, ' ').match(/^\| \w+: \w+ \| [\d,]+ \|.*/gm), [
      '| dir: create | 1,000 | 2,000 | 50 | 1 | 500 | 1.0 |',
      '| cephfs: create | 500 | cannot | – | 1 | 500 | 1.0 |',
      '| ceph: create | 3,000 | 2,000 | 150 | 1 | 100 | 2.0 |',
    ]);
  });
});
