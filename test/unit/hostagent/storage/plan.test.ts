import assert from 'node:assert/strict';
import { buildUnpackCommand } from '../../../../src/hostagent/storage/content/unpack-image.ts';
import type { PoolObservation } from '../../../../src/hostagent/storage/driver.ts';
import { explainMissingPool } from '../../../../src/hostagent/storage/plan.ts';

const image = { path: '/data/images/ab/image', compression: 'xz' } as const;
const absent: PoolObservation = {
  exists: false,
  volumes: [],
  snapshots: [],
  images: [],
  hasLeftovers: false,
};
const empty: PoolObservation = { ...absent, exists: true };
const full: PoolObservation = { ...empty, volumes: [{ name: 'default_web_1', rootfs: '/r' }] };

describe('hostagent/storage/plan: a previously created pool', () => {
  const pool = { name: 'fast', source: '/srv/fast' };
  const cases = [
    { name: 'is no trouble while it is there', observed: full, want: undefined },
    {
      name: 'is missing when nothing is there',
      observed: absent,
      want: /created at \/srv\/fast, but its files are missing/,
    },
    {
      name: 'is missing when another one is there',
      observed: { ...absent, occupant: 'u7' },
      want: /pool u7 is there instead/,
    },
  ];
  for (const { name, observed, want } of cases) {
    it(name, () => {
      const said = explainMissingPool(pool, observed);
      if (want === undefined) assert.equal(said, undefined);
      else assert.match(said ?? '', want);
    });
  }
});

describe('hostagent/storage/content/unpack-image', () => {
  it('unpacks as the containers’ root, from a file that it could not open itself', () => {
    const command = buildUnpackCommand(image, '/pool/.new-web', { base: 1_000_000, count: 65_536 });
    assert.match(command.args.join(' '), /muster-disk as 1000000 65536 bash -c .* tar --extract /s);
    assert.deepEqual(command.input, { kind: 'file', path: image.path });
    assert(command.args.includes('--xz'));
  });
});
