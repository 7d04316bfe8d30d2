import assert from 'node:assert/strict';
import { listPoolsWithDisks } from '../../../../src/hostagent/trash/list-pools-with-disks.ts';
import { buildInstance, buildProfile, buildVolume } from '../../../support/build-objects.ts';

const rootIn = (pool: string) => ({ root: { type: 'disk', disk: { path: '/', pool } } }) as const;

describe('hostagent/trash/list-pools-with-disks', () => {
  const cases = [
    { name: 'lists nothing on an empty member', want: [] },
    { name: 'follows the profile of an instance', instances: [buildInstance('web')], want: ['inherited'] },
    {
      name: "prefers an instance's own root disk",
      instances: [buildInstance('web', { spec: { devices: rootIn('own') } })],
      want: ['own'],
    },
    {
      name: 'lists the pool of a volume',
      volumes: [buildVolume('data')],
      want: ['local'],
    },
  ];
  for (const { name, instances = [], volumes = [], want } of cases) {
    it(name, () => {
      const pools = listPoolsWithDisks({
        instances: { list: () => instances },
        volumes: { list: () => volumes },
        profiles: { get: () => buildProfile('default', { spec: { devices: rootIn('inherited') } }) },
      });
      assert.deepEqual([...pools], want);
    });
  }
});
