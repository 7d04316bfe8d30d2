import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { parseDeviceNumber } from '../../../src/hostagent/device/node.ts';
import { portTable } from '../../../src/hostagent/network/port-rules.ts';
import { findCgroupFile } from './cgroup-file.ts';
import type { TestHost } from './test-host.ts';

/** What a container has, without the numbers that differ from one boot to the next. */
export type InsideView = Readonly<
  Record<'limits' | 'links' | 'listeners' | 'mounts' | 'rules', readonly string[]>
>;

/** Each by its name in cgroup v1 and v2. */
const limitFiles = [
  ['memory.limit_in_bytes', 'memory.max'],
  ['memory.soft_limit_in_bytes', 'memory.high'],
  ['memory.memsw.limit_in_bytes', 'memory.swap.max'],
  ['cpu.cfs_quota_us', 'cpu.max'],
  ['cpu.cfs_period_us', 'cpu.max'],
  ['../cpu.shares', '../cpu.weight'],
  ['pids.max', 'pids.max'],
  ['blkio.throttle.read_bps_device', 'io.max'],
  ['blkio.throttle.write_bps_device', 'io.max'],
  ['blkio.throttle.read_iops_device', 'io.max'],
  ['blkio.throttle.write_iops_device', 'io.max'],
] as const;

/** `pid` is the container's init. Each mount and socket is looked up by its path, so a hidden one shows. */
export function viewInside(host: TestHost, pid: number): InsideView {
  const root = `/proc/${pid}/root`;
  return {
    mounts: readLines(`/proc/${pid}/mountinfo`)
      .map((line) => line.split(' '))
      .filter(([, , , , path = '']) => !/^\/(proc|sys)\/|^\/dev\/(console|ptmx)$/.test(path))
      .map(([, , , , path = '', options]) => `${path} ${options} ${describePath(root + path)}`)
      .toSorted(),
    links: listLinks(host, pid),
    listeners: [...listListeners(host, pid), ...listHostListeners(host)].toSorted(),
    limits: [
      ...limitFiles.map(([v1, v2]) => `${v1} ${readFileSync(findCgroupFile(pid, v1, v2), 'utf8').trim()}`),
      `CPUs ${countCpus(pid)}`,
    ],
    rules: listRateLimits(host),
  };
}

/** Only those of existing interfaces: the network's next pass removes the table of an unplugged NIC. */
function listRateLimits(host: TestHost): readonly string[] {
  const links = JSON.parse(host.run('ip', '-json', 'link')) as { ifname: string }[]; // the format of ip
  return host
    .run('nft', '--stateless', 'list', 'ruleset', 'netdev')
    .split(/^table netdev /m)
    .filter((table) => links.some(({ ifname }) => table.startsWith(`${portTable(ifname)} `)))
    .flatMap((table) => table.match(/limit rate over \d+ \w*bytes\/second/g) ?? [])
    .toSorted();
}

function readLines(file: string): readonly string[] {
  return readFileSync(file, 'utf8').split('\n').filter(Boolean);
}

function describePath(path: string): string {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return 'hidden';
  const access = `${(found.mode & 0o7777).toString(8)} ${found.uid}:${found.gid}`;
  if (found.isSocket()) return `socket ${access}`;
  if (found.isFile()) return `file ${readFileSync(path, 'utf8')}`;
  if (found.isDirectory())
    return `directory ${access} ${existsSync(`${path}/mark`) ? readFileSync(`${path}/mark`, 'utf8') : 'unmarked'}`;
  const { major, minor } = parseDeviceNumber(found.rdev);
  return `${found.isBlockDevice() ? 'block' : 'char'} ${major}:${minor} ${access}`;
}

function listLinks(host: TestHost, pid: number): readonly string[] {
  const json = host.run('nsenter', `--net=/proc/${pid}/ns/net`, 'ip', '-json', 'link');
  const links = JSON.parse(json) as Record<string, string>[]; // the format of ip
  const ends = JSON.parse(host.run('ip', '-json', '-details', 'link')) as HostLink[]; // the same
  return links
    .filter(({ ifname }) => ifname !== 'lo')
    .map(({ address, ifname, link_index: peer, mtu, txqlen }) => {
      const end = ends.find(({ ifindex }) => ifindex === Number(peer));
      const isolated = end?.linkinfo?.info_slave_data?.isolated;
      return `${ifname} ${address} mtu ${mtu}/${end?.mtu} qlen ${txqlen} on ${end?.master} isolated ${isolated} ${end?.altnames?.join()}`;
    })
    .toSorted();
}

interface HostLink {
  readonly ifindex: number;
  readonly mtu: number;
  readonly master?: string;
  readonly altnames?: readonly string[];
  readonly linkinfo?: { readonly info_slave_data?: { readonly isolated?: boolean } };
}

function listListeners(host: TestHost, pid: number): readonly string[] {
  const output = host.run('nsenter', `--net=/proc/${pid}/ns/net`, 'ss', '-Hlntx');
  return listAddresses(output).map((address) =>
    address.startsWith('/') ? `${address} ${describePath(`/proc/${pid}/root${address}`)}` : address,
  );
}

function listHostListeners(host: TestHost): readonly string[] {
  return listAddresses(host.run('ss', '-Hlntu', 'src', '127.0.0.1')).map((address) => `host ${address}`);
}

function listAddresses(output: string): readonly string[] {
  return output.split('\n').flatMap((line) => line.trim().split(/\s+/)[4] ?? []);
}

/** Which CPUs a container gets is Muster's choice, unless the spec names them. */
function countCpus(pid: number): number {
  const [, mask = ''] = /^Cpus_allowed:\s*(\S+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return BigInt(`0x${mask.replaceAll(',', '')}`)
    .toString(2)
    .replaceAll('0', '').length;
}
