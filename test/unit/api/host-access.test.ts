import assert from 'node:assert/strict';
import type { ExpandedInstance } from '../../../src/api/instance/expand-instance.ts';
import {
  findHostAccess,
  listDeniedHostAccess,
  findGrantedPath,
} from '../../../src/api/instance/host-access.ts';

const findDenied = (...given: Parameters<typeof listDeniedHostAccess>) =>
  listDeniedHostAccess(...given).map(({ what }) => what);

describe('api/instance/host-access', () => {
  const access = {
    ...findHostAccess(undefined, { name: 'web' }),
    nodes: ['/dev/zfs'],
    datasets: ['tank/blue'],
  };
  for (const [dataset, isGranted] of [
    ['tank/blue', true],
    ['tank/blue/web', true],
    ['tank/blueberry', false],
    ['tank', false],
  ] as const) {
    it(`${isGranted ? 'allows' : 'denies'} the dataset ${dataset} under a grant of tank/blue`, () => {
      const devices: ExpandedInstance['devices'] = new Map([
        ['own', { type: 'unix-char', unixDevice: { source: '/dev/zfs', dataset } }],
      ]);
      assert.deepEqual(
        findDenied({ devices, resources: {}, security: {} }, access),
        isGranted ? [] : [`the dataset ${dataset}`],
      );
    });
  }

  it('grants no path that leaves its directory through ".."', () => {
    const granted = { ...access, paths: ['/srv/share'] };
    assert.deepEqual(
      ['../outside', 'a/../../share', 'a/../b'].map((below) =>
        findGrantedPath(granted, `/srv/share/${below}`),
      ),
      [undefined, undefined, '/srv/share'],
    );
  });
});
