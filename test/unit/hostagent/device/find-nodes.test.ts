import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { InstanceDevice } from '../../../../src/api/generated/instance.ts';
import { findDeviceNodes } from '../../../../src/hostagent/device/find-device-nodes.ts';

const amd = ['dri/card0', 'dri/renderD128', 'kfd'];
const nvidia = ['dri/card1', 'nvidia3', 'nvidiactl'];
const [hub, key, mouse] = ['bus/usb/001/001', 'bus/usb/001/002', 'bus/usb/001/003'] as const;
const amdProperties = 'DRIVER=amdgpu\nPCI_ID=1002:73BF\nPCI_SLOT_NAME=0000:01:00.0\n';
const files = {
  'sys/class/drm/card0/device/uevent': amdProperties,
  'sys/class/drm/renderD128/device/uevent': amdProperties,
  'sys/class/drm/card1/device/uevent': 'DRIVER=nvidia\nPCI_ID=10DE:2204\nPCI_SLOT_NAME=0000:02:00.0\n',
  'sys/class/drm/card2/device/uevent': 'DRIVER=vc4\n',
  'proc/driver/nvidia/gpus/0000:02:00.0/information': 'Model: \t\t a card\nDevice Minor: \t 3\n',
  'sys/bus/usb/devices/usb1/uevent': `DEVNAME=${hub}\nPRODUCT=1d6b/2/601\nTYPE=9/0/1\n`,
  'sys/bus/usb/devices/1-1/uevent': `DEVNAME=${key}\nPRODUCT=1050/407/1\nTYPE=0/0/0\n`,
  'sys/bus/usb/devices/1-1/serial': 'A1\n',
  'sys/bus/usb/devices/1-1:1.0/uevent': 'PRODUCT=1050/407/1\nTYPE=0/0/0\n',
  'sys/bus/usb/devices/1-2/uevent': `DEVNAME=${mouse}\nPRODUCT=46d/c077/1\nTYPE=0/0/0\n`,
  ...Object.fromEntries([...amd, ...nvidia, 'dri/card2', hub, key, mouse].map((node) => [`dev/${node}`, ''])),
};

const cases: readonly (readonly [
  InstanceDevice,
  granted: string,
  want: readonly string[] | 'DeviceNotHere',
])[] = [
  [{ type: 'gpu' }, '*', [...amd, ...nvidia, 'dri/card2']],
  [{ type: 'gpu' }, '0000:02:00.0', nvidia],
  [{ type: 'gpu', gpu: { productId: '73bf' } }, '*', amd],
  [{ type: 'gpu', gpu: { pci: '0000:01:00.0' } }, '*', amd],
  [{ type: 'gpu', gpu: { vendorId: '1002' } }, '0000:02:00.0', 'DeviceNotHere'],
  [{ type: 'usb' }, '*', [key, mouse]],
  [{ type: 'usb' }, '046d:*', [mouse]],
  [{ type: 'usb' }, '1050:0408', []],
  [{ type: 'usb', usb: { serial: 'A1' } }, '*', [key]],
  [{ type: 'usb', usb: { vendorId: '1050', required: true } }, '046d:c077', 'DeviceNotHere'],
];

describe('findDeviceNodes', () => {
  let root = '';
  before(() => {
    root = mkdtempSync(join(tmpdir(), 'muster-sys-'));
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
  });
  after(() => {
    rmSync(root, { recursive: true });
  });

  for (const [device, granted, want] of cases) {
    it(`${JSON.stringify(device)} where ${granted} is granted`, async () => {
      const { nodes, trouble } = await findDeviceNodes(
        new Map([['one', device]]),
        { gpus: [granted], usb: [granted] },
        root,
      );
      const paths = nodes.map(({ spec }) => spec.path.slice('/dev/'.length));
      assert.deepEqual(
        trouble?.reason ?? paths.toSorted(),
        typeof want === 'string' ? want : want.toSorted(),
      );
    });
  }
});
