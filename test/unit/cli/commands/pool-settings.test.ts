import assert from 'node:assert/strict';
import { readPoolSettings } from '../../../../src/cli/commands/pool-settings.ts';

describe('cli/commands/pool-settings', () => {
  it('makes fields of LXD’s keys', () => {
    assert.deepEqual(
      readPoolSettings({
        'lvm.use_thinpool': 'true',
        'lvm.thinpool_name': 'data',
        'lvm.vg.force_reuse': 'false',
      }),
      { takeOver: false, lvm: { provisioning: 'Thin', thinPool: 'data' } },
    );
  });

  it('refuses by name what it does not know', () => {
    assert.throws(() => readPoolSettings({ 'source.wipe': 'true' }), /no setting "source.wipe"/);
    assert.throws(
      () => readPoolSettings({ 'lvm.use_thinpool': 'maybe' }),
      /lvm.use_thinpool is true or false/,
    );
  });
});
