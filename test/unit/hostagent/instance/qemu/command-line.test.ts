import assert from 'node:assert/strict';
import type { Image } from '../../../../../src/api/generated/image.ts';
import type { InstanceSpec } from '../../../../../src/api/generated/instance.ts';
import { expandWithExistingProfiles } from '../../../../../src/api/instance/expand-instance.ts';
import type { RuntimeSpec, MachineSpec } from '../../../../../src/hostagent/instance/driver.ts';
import { vhostPreservesNicFeatures } from '../../../../../src/hostagent/instance/qemu/can-use-vhost.ts';
import { assignDeviceSlots } from '../../../../../src/hostagent/instance/qemu/devices/bays.ts';
import { digestHardware } from '../../../../../src/hostagent/instance/qemu/migration/layout.ts';
import {
  buildQemuLaunch,
  type LaunchSettings,
} from '../../../../../src/hostagent/instance/qemu/qemu-args.ts';
import { buildRootDriveConfig } from '../../../../../src/hostagent/instance/qemu/root-drive.ts';
import { resolveMachine } from '../../../../../src/hostagent/instance/spec/resolve-machine.ts';
import { translateInstance } from '../../../../../src/lxd/translate-instance.ts';
import { buildInstance } from '../../../../support/build-objects.ts';

const version1: MachineSpec = { hasSecureBoot: false };
const version2: MachineSpec = { ...version1, version: 2 };
const uid = '11111111-2222-3333-4444-555555555555';
const spec: RuntimeSpec = {
  name: 'default_vm',
  uid,
  epoch: 1,
  hostname: 'vm',
  rootfs: '/r',
  environment: {},
  limits: { cpuCount: 2 },
  devices: [{ type: 'nic', id: 'tap0', name: 'eth0', bridge: 'br0', hwaddr: '00:16:3e:00:00:01' }],
};

/** One line for each option, those of muster-vm first. */
function listLines(
  changes: Partial<RuntimeSpec>,
  settings?: LaunchSettings,
  accelerator: 'kvm' | 'tcg' = 'kvm',
): string[] {
  const { options, words } = buildQemuLaunch({ ...spec, ...changes }, ['tap0'], accelerator, settings);
  return [...options, ...words.join(' ').split(/ (?=-)/)];
}

const port = (id: string, chassis: number, address: string): string =>
  `-device pcie-root-port,id=${id},chassis=${chassis},addr=${address},multifunction=on,io-reserve=0`;
const nic =
  '"driver":"virtio-net-pci","id":"tap0","netdev":"tap0","mac":"00:16:3e:00:00:01","bus":"port4","romfile":""';

/** Changing what the guest sees here breaks existing VMs and their saved memory. Add a hardware version instead. */
const linesOfVersion1 = `--socket=monitor
--socket=agent
--socket=qga
--tap=tap0
--kvm
/usr/bin/qemu-system-x86_64
-S
-nodefaults
-no-user-config
-display none
-vnc none
-name default_vm
-uuid ${uid}
-msg timestamp=on
-trace vm_state_notify
-sandbox on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny
-machine pc-q35-7.2,sata=off,vmport=off,smm=off
-accel kvm
-cpu host,vmx=off,svm=off,host-phys-bits=on,host-phys-bits-limit=39
-smp 2,maxcpus=16,sockets=1,cores=16,threads=1
-global ICH9-LPC.disable_s3=1
-global ICH9-LPC.disable_s4=1
-boot strict=on
-drive if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd
-drive if=pflash,id=vars,node-name=vars-disk,format=raw,file=uefi.vars
-smbios type=2,manufacturer=Muster,product=Muster
-object {"qom-type":"memory-backend-memfd","id":"pc.ram","size":1073741824,"share":true}
-machine memory-backend=pc.ram
-m 1073741824B,slots=16,maxmem=35433480192B
${[0, 1, 2, 3, 4].map((at) => port(`port${at}`, at + 1, `2.${at}`)).join('\n')}
-chardev socket,id=serial,fd=100
-serial chardev:serial
-chardev socket,id=monitor,fd=102,server=on,wait=off
-chardev socket,id=agent,fd=103,server=on,wait=off
-chardev socket,id=qga,fd=104,server=on,wait=off
-mon chardev=monitor,mode=control
${buildRootDriveConfig({}).join(' ')}
-drive if=none,id=config,format=raw,readonly=on,file=/config.iso
-device virtio-blk-pci,bus=port1,drive=config,serial=config,num-queues=1
-device virtio-serial-pci,bus=port2,max_ports=3
-device virtserialport,chardev=agent,name=dev.muster.agent
-device virtserialport,chardev=qga,name=org.qemu.guest_agent.0
-device virtio-rng-pci,bus=port3
-device VGA,addr=1,romfile=,xres=800,yres=600
-device virtio-tablet-pci,addr=4
-device virtio-scsi-pci,id=scsi,addr=5,num_queues=1
-device virtio-blk-pci,bus=port0,drive=root,serial=root,bootindex=0,num-queues=1
${[0, 1, 2, 3, 4, 5, 6, 7].map((at) => port(`card${at}`, 100 + at, `6.${at}`)).join('\n')}
-netdev tap,id=tap0,fd=105
-device {${nic}}`.split('\n');

/** The lines that are only in `lines`, and the number of those that are only in `base`. */
function compare(base: readonly string[], lines: readonly string[]) {
  const added = lines.filter((line) => !base.includes(line));
  return { added, removedCount: base.length + added.length - lines.length };
}

describe('the command line of a VM under KVM', () => {
  it('is fixed for hardware version 1', () => {
    assert.deepEqual(listLines({ machine: version1 }), linesOfVersion1);
  });

  it('is fixed for hardware version 2', () => {
    assert.deepEqual(compare(linesOfVersion1, listLines({ machine: version2, diskId: '11111111-0' })), {
      added: [
        '--queues=4',
        '-device virtio-serial-pci,bus=port2,max_ports=6',
        '-device virtserialport,name=org.linuxcontainers.incus',
        '-device virtserialport,name=org.linuxcontainers.lxd',
        '-device virtserialport,name=com.canonical.lxd',
        '-device virtio-scsi-pci,id=scsi,addr=5,num_queues=4',
        '-device scsi-hd,bus=scsi.0,scsi-id=0,lun=0,drive=root,serial=root,bootindex=0,device_id=root',
        '-fsdev local,id=loader,path=/loader,security_model=none,readonly=on',
        '-device virtio-9p-pci,bus=port0,fsdev=loader,mount_tag=config',
        '-drive if=none,id=incus_agent,format=raw,readonly=on,file=/loader.iso',
        '-device scsi-cd,bus=scsi.0,scsi-id=32,lun=0,drive=incus_agent,serial=incus_agent,device_id=incus_agent',
        '-drive if=none,id=lxd_agent,format=raw,readonly=on,file=/loader.iso',
        '-device scsi-cd,bus=scsi.0,scsi-id=33,lun=0,drive=lxd_agent,serial=lxd_agent,device_id=lxd_agent',
        '-device vmgenid,guid=bb00c7c6-b839-542c-3bbb-1419c7bad308',
        '-netdev tap,id=tap0,fds=105:106:107:108',
        `-device {${nic},"mq":true,"vectors":10,"queue_reset":false}`,
      ],
      removedCount: 5,
    });
  });

  const nowMs = new Date(2030, 6, 1, 12).getTime();
  const second = {
    type: 'nic',
    id: 'tap1',
    name: 'eth1',
    bridge: 'br0',
    hwaddr: '00:16:3e:00:00:02',
  } as const;
  const cases: readonly [
    string,
    base: MachineSpec,
    Partial<RuntimeSpec>,
    LaunchSettings,
    added: string[],
    removedCount: number,
  ][] = [
    [
      'vhost-net on version 1',
      version1,
      {},
      { hasVhost: true },
      ['--vhost', '-netdev tap,id=tap0,fd=105,vhost=on,vhostfd=106'],
      1,
    ],
    [
      'vhost-net on version 2',
      version2,
      {},
      { hasVhost: true },
      ['--vhost', '-netdev tap,id=tap0,fds=105:106:107:108,vhost=on,vhostfds=109:110:111:112'],
      1,
    ],
    [
      'more CPUs, and no more queues',
      version2,
      { limits: { cpuCount: 32 } },
      {},
      ['-smp 32,maxcpus=32,sockets=1,cores=32,threads=1'],
      1,
    ],
    [
      'a baseline',
      version2,
      { cpuModel: 'EPYC-Rome,xsaves=off' },
      {},
      ['-cpu EPYC-Rome,xsaves=off,vmx=off,svm=off,enforce,host-phys-bits=on,host-phys-bits-limit=39'],
      1,
    ],
    [
      'a BIOS',
      version2,
      { machine: { ...version2, hasBios: true } },
      {},
      [
        '-bios /usr/share/seabios/bios-256k.bin',
        '-device VGA,addr=1,romfile=/usr/share/seabios/vgabios-stdvga.bin,xres=800,yres=600',
      ],
      3,
    ],
    [
      'Secure Boot and a TPM',
      version2,
      {
        machine: { ...version2, hasSecureBoot: true },
        devices: [...spec.devices, { type: 'tpm', id: 't' } as RuntimeSpec['devices'][number]],
      },
      {},
      [
        '--tpm',
        '-machine pc-q35-7.2,sata=off,vmport=off,smm=on',
        '-drive if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.secboot.fd',
        '-drive if=pflash,id=vars,node-name=vars-disk,format=raw,file=uefi-secure.vars',
        '-global driver=cfi.pflash01,property=secure,value=on',
        '-chardev socket,id=tpm,fd=101',
        '-tpmdev emulator,id=tpm,chardev=tpm',
        '-device tpm-crb,tpmdev=tpm',
      ],
      3,
    ],
    [
      'Windows, without the agent loader',
      version2,
      { machine: { ...version2, isWindows: true } },
      { nowMs },
      [
        '-machine pc-q35-7.2,sata=on,vmport=off,smm=off',
        '-cpu host,vmx=off,svm=off,host-phys-bits=on,host-phys-bits-limit=39,hv-relaxed=on,hv-vapic=on,hv-vpindex=on,hv-runtime=on,hv-time=on,hv-synic=on,hv-stimer=on,hv-stimer-direct=on,hv-tlbflush=on,hv-ipi=on,hv-spinlocks=0x1fff',
        '-rtc base=2030-07-01T12:00:00,driftfix=slew',
        '-device virtio-serial-pci,bus=port2,max_ports=3',
        ...[0, 1, 2, 3].map((at) => `-device ide-cd,id=cd${at},bus=ide.${at}`),
        '-device qemu-xhci,id=input,addr=7',
        '-device usb-tablet,bus=input.0',
      ],
      12,
    ],
    [
      'arriving memory that was hot-plugged',
      version2,
      {},
      { addedMib: [512], hotplugMib: 1_024 },
      [
        '-object {"qom-type":"memory-backend-memfd","id":"pc.ram","size":536870912,"share":true}',
        '-m 536870912B,slots=16,maxmem=1610612736B',
        '-object {"qom-type":"memory-backend-memfd","id":"memory0","size":536870912,"share":true}',
        '-device pc-dimm,memdev=memory0',
        '-incoming defer',
      ],
      2,
    ],
  ];
  for (const [what, machine, changes, settings, added, removedCount] of cases) {
    it(`has ${what}`, () => {
      assert.deepEqual(compare(listLines({ machine }), listLines({ machine, ...changes }, settings)), {
        added,
        removedCount,
      });
    });
  }

  it('numbers the descriptors of a second NIC after those of the first', () => {
    const lines = listLines({ machine: version2, devices: [...spec.devices, second] }, { hasVhost: true });
    assert(lines.includes('-netdev tap,id=tap1,fds=113:114:115:116,vhost=on,vhostfds=117:118:119:120'));
  });

  it('has no Hyper-V enlightenments under emulation', () => {
    assert(listLines({ machine: { ...version2, isWindows: true } }, {}, 'tcg').includes('-cpu Westmere'));
  });

  it('uses vhost-net only where it takes no feature from the NIC', () => {
    const kernels = ['5.15.0-9-generic', '6.1.0-37-amd64', '6.2.0', '6.12.48+deb13-amd64', '7.0'];
    const ask = (machine: MachineSpec) =>
      kernels.map((kernel) => vhostPreservesNicFeatures({ machine }, kernel));
    assert.deepEqual(ask(version1), [false, false, true, true, true]);
    assert.deepEqual(ask(version2), [true, true, true, true, true]);
  });
});

describe('the virtual hardware of a VM', () => {
  const windowsImage = { status: { properties: { os: 'Windows' } } } as unknown as Image; // only this is read
  const cases: readonly [InstanceSpec, Image | undefined, Partial<MachineSpec>][] = [
    [{}, windowsImage, {}],
    [{ hardwareVersion: 1 }, undefined, {}],
    [{ hardwareVersion: 2 }, undefined, { version: 2 }],
    [{ hardwareVersion: 2 }, windowsImage, { version: 2, isWindows: true }],
    [{ hardwareVersion: 2, guestOS: 'Other' }, windowsImage, { version: 2 }],
    [{ guestOS: 'Windows', boot: { firmware: 'BIOS' } }, undefined, { isWindows: true, hasBios: true }],
  ];
  for (const [given, image, expected] of cases) {
    it(`follows ${JSON.stringify(given)}${image ? ' with an image of Windows' : ''}`, () => {
      const instance = buildInstance('vm', { spec: { type: 'virtual-machine', image: 'os', ...given } });
      assert.deepEqual(
        resolveMachine(
          instance,
          expandWithExistingProfiles(instance, () => undefined),
          image,
        ),
        { ...version1, ...expected },
      );
    });
  }

  it('follows the keys of LXD and Incus', () => {
    const config = { 'security.csm': 'true', 'image.os': 'Windows' };
    const { spec: translated, left } = translateInstance({ name: 'vm', type: 'virtual-machine', config });
    assert.deepEqual([translated.boot, translated.guestOS, left], [{ firmware: 'BIOS' }, 'Windows', []]);
  });

  it('is included in the compatibility check for resuming saved memory', () => {
    const machines: MachineSpec[] = [
      version1,
      version2,
      { ...version2, hasBios: true },
      { ...version2, isWindows: true },
    ];
    assert.equal(new Set(machines.map((machine) => digestHardware({ ...spec, machine }))).size, 4);
  });

  it('has four SATA drives for the CDs of Windows', () => {
    const drive = (id: string, medium: string) =>
      ({ type: 'drive', id, name: id, medium }) as RuntimeSpec['devices'][number]; // only these are read
    const windows = { ...version2, isWindows: true } as const;
    const { drives } = assignDeviceSlots(undefined, [drive('a', 'block'), drive('b', 'iso')], windows);
    assert.deepEqual(drives.slice(0, 5), ['b', '', '', '', 'a']);
    const cds = ['a', 'b', 'c', 'd', 'e'].map((id) => drive(id, 'iso'));
    assert.throws(() => assignDeviceSlots(undefined, cds, windows), /a slot for a CD: all 4 are taken/);
  });
});
