import type { InstanceDevice, InstanceResources } from '../../../src/api/generated/instance.ts';
import type { InstanceLimits } from '../../../src/hostagent/instance/driver.ts';
import type { LiveField } from '../../../src/hostagent/instance/spec/spec-changes.ts';

/** A part of a container's spec. */
export interface Setting {
  readonly devices?: Readonly<Record<string, InstanceDevice>>;
  readonly resources?: InstanceResources;
}

/** The settings that a running container is given, one after the other. It begins and ends without any of them. */
export type Row = readonly Setting[];

/** Why no row can exist. */
type Excuse = string;

export const subnets = { muster0: '10.91.66.1/25', muster1: '10.91.66.129/25' };

export const disk = (path: string, source: string, more: object = {}): InstanceDevice => ({
  type: 'disk',
  disk: { path, source, ...more },
});
export const tmpfs = (path: string, more: object = {}): InstanceDevice =>
  disk(path, 'tmpfs:', { size: '1Mi', ...more });
const volume = (path: string, name: string, more: object = {}): InstanceDevice => ({
  type: 'disk',
  disk: { path, volume: name, ...more },
});
const node = (
  source: string,
  more: object,
  type: 'unix-block' | 'unix-char' = 'unix-char',
): InstanceDevice => ({
  type,
  unixDevice: { source, ...more },
});
const nic = (more: object = {}): InstanceDevice => ({ type: 'nic', nic: { network: 'muster0', ...more } });
const proxy = (listen: string, more: object = {}): InstanceDevice => ({
  type: 'proxy',
  proxy: { listen, connect: 'tcp:127.0.0.1:8090', ...more },
});
const root = (more: object): InstanceDevice => ({
  type: 'disk',
  disk: { path: '/', pool: 'default', ...more },
});
const ofDevices = (...steps: NonNullable<Setting['devices']>[]): Row => steps.map((devices) => ({ devices }));
const ofResources = (...steps: InstanceResources[]): Row => steps.map((resources) => ({ resources }));

/** `share` is a granted host directory with the directories `a` and `b`, and `block` a granted block device. */
export function listRows(share: string, block: string) {
  const a = `${share}/a`;
  const b = `${share}/b`;
  const devices: Record<InstanceDevice['type'], Excuse | Row> = {
    none: ofDevices({ eth0: { type: 'none' } }),
    disk: ofDevices(
      {
        host: disk('/host', a),
        file: disk('/etc/lent', `${a}/mark`),
        volume: volume('/volume', 'one'),
        tmpfs: tmpfs('/scratch'),
        zero: disk('/mnt/zero', '/dev/zero'),
        null: disk('/dev/null', '/dev/null'),
        absent: disk('/absent', `${share}/absent`, { required: false }),
      },
      {
        host: disk('/host', b, { readOnly: true, shifted: true, recursive: true }),
        file: disk('/etc/lent', `${b}/mark`),
        volume: volume('/volume', 'two', { readOnly: true }),
        tmpfs: tmpfs('/scratch', { size: '2Mi', mode: '1777', uid: 7 }),
        zero: disk('/mnt/zero', '/dev/full'),
      },
    ),
    nic: ofDevices(
      {
        eth1: nic({ ingressLimit: '8Mbit' }),
        eth2: nic({ mtu: 1_400 }),
        eth3: nic({ hostName: 'veth-one' }),
      },
      {
        eth1: nic({ mtu: 1_300, egressLimit: '16Mbit' }),
        eth2: nic(),
        eth3: nic({
          network: 'muster1',
          name: 'lan',
          isolated: true,
          queueLength: 77,
          hwaddr: '02:00:00:00:66:01',
        }),
      },
    ),
    'unix-char': ofDevices(
      {
        char: node('/dev/null', { path: '/dev/modem' }),
        tun: node('/dev/zero', { path: '/dev/net/tun' }),
        fuse: node('/dev/null', { path: '/dev/fuse', required: false }),
      },
      { char: node('/dev/zero', { path: '/dev/modem', mode: '0600', uid: 7, gid: 8 }) },
    ),
    'unix-block': ofDevices(
      { block: node(block, { path: '/dev/disk0' }, 'unix-block') },
      { block: node(block, { path: '/dev/disk1', gid: 6 }, 'unix-block') },
    ),
    proxy: ofDevices(
      { in: proxy('tcp:127.0.0.1:8080'), out: proxy('unix:/out.sock', { bind: 'instance' }) },
      {
        in: proxy('udp:127.0.0.1:8081'),
        out: proxy('unix:/out.sock', { bind: 'instance', mode: '0600' }),
        port: proxy('tcp:127.0.0.1:9090', { bind: 'instance' }),
      },
    ),
    gpu: 'needs hardware; it resolves to the same nodes as unix-char',
    usb: 'needs hardware; it resolves to the same nodes as unix-char',
    tpm: 'needs a kernel module; its nodes are mounted like those of unix-char',
    pci: 'only for VMs, where it waits for the next start',
    infiniband: 'not supported',
    'unix-hotplug': 'not supported',
  };
  const limits: Record<keyof InstanceLimits, Excuse | Row> = {
    cpuCount: ofResources({ cpus: 1 }, { cpus: 2 }),
    cpuTime: ofResources({ cpuAllowance: '25ms/50ms' }, { cpuAllowance: '400ms/500ms' }),
    cpuPercent: ofResources({}, {}, { cpuAllowance: '50%' }, { cpuAllowance: '20%' }),
    cpuPriority: ofResources({ cpuPriority: 3 }, { cpuPriority: 7 }),
    cpuSet: ofResources({}, {}, { cpuSet: '0-1' }, { cpuSet: '0-0' }),
    memoryBytes: ofResources(
      { memory: '128Mi' },
      { memory: '512Mi' },
      { memory: '96Mi' },
      { memory: '96Mi' },
    ),
    softMemoryBytes: ofResources({ softMemory: '64Mi' }, { softMemory: '80Mi' }),
    swapBytes: ofResources({ swap: '0' }, { swap: '64Mi' }, { swap: '0' }),
    processCount: ofResources({ processes: 100 }, { processes: 200 }),
    diskRead: ofDevices({ root: root({ readLimit: '100MiB' }) }, { root: root({ readLimit: '5000iops' }) }),
    diskWrite: ofDevices(
      {},
      {},
      { root: root({ writeLimit: '5000iops' }) },
      { root: root({ writeLimit: '100MiB' }) },
    ),
    diskBytes: "only for VMs; a container's pool enforces its size",
  };
  const fields: Record<LiveField, Readonly<Record<string, Excuse | Row>>> = { devices, limits };
  return fields;
}

/** For each kind of outer mount, everything that can be below it: attached in both orders, changed, and detached in both. */
export function listNestedRows(share: string): Readonly<Record<string, Row>> {
  const outers = {
    volume: [volume('/v', 'one'), volume('/v', 'two')],
    directory: [disk('/d/', `${share}/a`, { shifted: true }), disk('/d', `${share}/b`, { shifted: true })],
    tmpfs: [tmpfs('/t'), tmpfs('/t', { size: '2Mi' })],
  } as const;
  const rows = Object.entries(outers).map(([kind, [first, second]]): readonly [string, Row] => {
    const at = `/${kind.charAt(0)}`;
    const inner = {
      [`${kind}-volume`]: volume(`${at}/volume`, 'three'),
      [`${kind}-deep`]: disk(`${at}/volume/deep`, `${share}/b`),
      // For the outer directory, this is what it has at that path anyway, but read-only.
      [`${kind}-directory`]: disk(`/${at}/sub`, `${share}/a/sub`, { readOnly: true }),
      [`${kind}-file`]: disk(`${at}/etc/file`, `${share}/b/mark`),
      [`${kind}-tmpfs`]: tmpfs(`${at}/tmpfs`),
      [`${kind}-node`]: node('/dev/null', { path: `${at}/dev/null` }),
      [`${kind}-socket`]: proxy(`unix:${at}/run/proxy.sock`, { bind: 'instance' }),
    };
    const withOuter = (outer: InstanceDevice) => ({ [kind]: outer });
    return [
      kind,
      ofDevices(
        withOuter(first),
        { ...inner, ...withOuter(first) },
        inner,
        { ...inner, ...withOuter(second) },
        { ...inner, ...withOuter(first) },
        withOuter(first),
      ),
    ];
  });
  const above = (more: object = {}) => ({ net: tmpfs('/dev/net', more), secrets: tmpfs('/secrets', more) });
  return {
    ...Object.fromEntries(rows),
    'default devices and files': ofDevices(above(), above({ size: '2Mi' })),
  };
}
