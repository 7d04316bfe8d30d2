import { maxSataDrives } from '../../../../api/instance/machines.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { deviceSlotCounts, bootIndexOf } from '../devices/bays.ts';
import { buildVgaDeviceArg } from './board.ts';
import { countQueues, hasAgentLoader, isVersion1 } from './version.ts';

/** The file names in QEMU's jail. */
export const guestFiles = { config: 'config.iso', loaderShare: 'loader', loaderCd: 'loader.iso' } as const;

/** udev starts an image's agent loader when it finds one of these ports. No data goes through them. */
const loaderPorts = ['org.linuxcontainers.incus', 'org.linuxcontainers.lxd', 'com.canonical.lxd'];
/** A loader whose kernel has no 9p looks for a CD with one of these serial numbers. */
const loaderSerials = ['incus_agent', 'lxd_agent'];

const toWords = (devices: readonly string[]): readonly string[] =>
  devices.flatMap((device) => ['-device', device]);

export function buildPciePortArgs(count: number): readonly string[] {
  return toWords(
    Array.from({ length: count }, (_, port) => {
      const address = `${2 + Math.floor(port / 8)}.${port % 8}`;
      return `pcie-root-port,id=port${port},chassis=${port + 1},addr=${address},multifunction=on,io-reserve=0`;
    }),
  );
}

/** Returns the devices that every VM has. They use the drive `root` and the chardevs `agent` and `qga`. */
export function buildFixedDeviceArgs(spec: RuntimeSpec): readonly string[] {
  const named = hasAgentLoader(spec) ? loaderPorts : [];
  const root = `drive=root,serial=root,bootindex=${bootIndexOf(spec, 'root')}`;
  return [
    ...['-drive', `if=none,id=config,format=raw,readonly=on,file=/${guestFiles.config}`],
    ...toWords([
      'virtio-blk-pci,bus=port1,drive=config,serial=config,num-queues=1',
      `virtio-serial-pci,bus=port2,max_ports=${3 + named.length}`,
      'virtserialport,chardev=agent,name=dev.muster.agent',
      'virtserialport,chardev=qga,name=org.qemu.guest_agent.0',
      ...named.map((name) => `virtserialport,name=${name}`),
      'virtio-rng-pci,bus=port3',
      buildVgaDeviceArg(spec),
      'virtio-tablet-pci,addr=4',
      `virtio-scsi-pci,id=scsi,addr=5,num_queues=${countQueues(spec)}`,
      isVersion1(spec)
        ? `virtio-blk-pci,bus=port0,${root},num-queues=1`
        : `scsi-hd,bus=scsi.0,scsi-id=0,lun=0,${root},device_id=root`,
      ...Array.from(
        { length: deviceSlotCounts.cards },
        (_, port) =>
          `pcie-root-port,id=card${port},chassis=${100 + port},addr=6.${port},multifunction=on,io-reserve=0`,
      ),
    ]),
    ...(hasAgentLoader(spec) ? loaderMedia : []),
    ...(spec.machine?.isWindows === true ? windowsDevices : []),
  ];
}

/** 9p blocks a migration only while it is mounted, and a loader unmounts it after copying. virtiofs would always block it. */
const loaderMedia = [
  ...['-fsdev', `local,id=loader,path=/${guestFiles.loaderShare},security_model=none,readonly=on`],
  ...['-device', 'virtio-9p-pci,bus=port0,fsdev=loader,mount_tag=config'],
  // The loaders' CDs come after the attached drives, so that the drives keep the first device names.
  ...loaderSerials.flatMap((serial, index) => [
    ...['-drive', `if=none,id=${serial},format=raw,readonly=on,file=/${guestFiles.loaderCd}`],
    '-device',
    `scsi-cd,bus=scsi.0,scsi-id=${deviceSlotCounts.drives + index},lun=0,drive=${serial},serial=${serial},device_id=${serial}`,
  ]),
];

/** The devices that Windows' installer has drivers for. SATA drives cannot be hot-plugged, so only their media change. */
const windowsDevices = toWords([
  ...Array.from({ length: maxSataDrives }, (_, port) => `ide-cd,id=cd${port},bus=ide.${port}`),
  'qemu-xhci,id=input,addr=7',
  'usb-tablet,bus=input.0',
]);
