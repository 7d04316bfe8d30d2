import assert from 'node:assert/strict';
import { describeGroup } from '../../../../src/hostagent/storage/lvm/lvm-commands.ts';
import { deletePool } from '../../../../src/hostagent/storage/lvm/lvm-pool.ts';
import { createPoolFiles } from '../../../../src/hostagent/storage/pool-files.ts';
import { neverAborted } from '../../../support/build-objects.ts';

describe('hostagent/storage/lvm/lvm-pool', () => {
  it('wipes the disk of a deleted pool under its current device name', async () => {
    const changes: string[] = [];
    const files = createPoolFiles({
      run({ program, args }) {
        if (program !== 'lvm' && program !== 'flock') changes.push([program, ...args].join(' '));
        const pv = program === 'lvm' ? [{ pv_name: '/dev/sdc', vg_name: '' }] : [];
        return Promise.resolve(JSON.stringify({ report: [{ pv }] }));
      },
    });
    await deletePool(describeGroup(files, { name: 'thin', uid: 'u', source: '/dev/sdb' }, neverAborted));
    assert.deepEqual(changes, [
      'dd if=/dev/zero of=/dev/sdc bs=4194304 count=1 conv=fsync,nocreat status=none',
    ]);
  });
});
