import assert from 'node:assert/strict';
import { dropFaultySettings } from '../../../src/restore/plan/drop-faulty-settings.ts';

const disk = (source: string, path: string) => ({ type: 'disk', disk: { source, path } }) as const;

describe('restore/plan/drop-faulty-settings', () => {
  it('leaves out only what admission would refuse, and says so', () => {
    const devices = { b: disk('/b', '/srv'), a: disk('/a', '/srv'), node: disk('/dev/kmsg', '/x') };
    const { spec, notes } = dropFaultySettings({
      spec: { devices, raw: { lxc: 'lxc.aa_profile = unconfined\nlxc.cap.drop =' } },
      notes: ['earlier'],
    });
    assert.deepEqual(spec, { devices: { b: devices.b }, raw: { lxc: 'lxc.cap.drop =' } });
    assert.match(notes.join('\n'), /^earlier\ndevice "a".*\ndevice "node".*\nlxc.aa_profile.*$/);
  });
});
