// Lists a host's state without knowing what Muster sets, so that a drift test finds its own cases.
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { findProcessesIn, findProcessesOf } from '../../../scripts/lab/processes.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import type { Link } from '../../../src/hostagent/system/list-links.ts';
import type { TestCluster } from '../cluster.ts';

/** Each fact, with the commands that each make it untrue. */
export type HostFacts = ReadonlyMap<string, readonly string[]>;
type Fact = readonly [string, readonly string[]];
type Row = Readonly<Record<string, string | undefined>>;

interface PortVlans {
  readonly ifname: string;
  readonly vlans: readonly { readonly vlan: number }[];
}

const listings = [
  'ip -j -d addr',
  'ip -j -4 route',
  'ip -j -6 route',
  'ip -j neigh show proxy',
  'bridge -j fdb show state permanent',
  'bridge -j vlan show',
  'nft --stateless list ruleset',
  "grep -rs '' /proc/sys/net/ipv4/conf /proc/sys/net/ipv6/conf",
  'for name in $(ip -o link | grep -o "muster_wg[0-9a-f]*"); do wg show $name peers | sed "s/^/$name /"; done',
];

export async function runOnHost(cluster: TestCluster, script: string, member = 1): Promise<string> {
  const { code, stderr, stdout } = await cluster.onHost(cluster.lab.member(member), ['sh', '-c', script]);
  assert.equal(code, 0, `${script}: ${stderr}`);
  return stdout;
}

/** A member's host, in a test cluster or in a VM. */
export interface DriftHost {
  readonly run: (script: string) => Promise<string>;
  readonly dataDirectory: string;
  readonly logFile: string;
  readonly getInstance: (name: string) => Promise<Instance>;
  readonly listPids: () => Promise<readonly number[]>;
}

export function describeFirstHost(cluster: TestCluster): DriftHost {
  const { dataDirectory, logFile, namespace } = cluster.lab.member(1);
  return {
    dataDirectory,
    logFile,
    run: (script) => runOnHost(cluster, script),
    getInstance: (name) => cluster.get(instances, name),
    // A proxy runs in its instance's network namespace.
    listPids: async () =>
      [
        ...(await findProcessesIn(namespace)),
        ...(await findProcessesOf(`${dataDirectory}/machines`)),
        ...(await findProcessesOf(`${dataDirectory}/instances`)),
      ].map(({ pid }) => pid),
  };
}

/** `pids` are the first processes of the containers whose limits and mounts count. */
export async function listHostFacts(host: DriftHost, pids: readonly number[]): Promise<HostFacts> {
  const texts = (await host.run(listings.join('; echo @@@; '))).split('@@@\n');
  const [links, routes4, routes6, proxies, fdb, ports] = texts
    .slice(0, 6)
    .map((text) => JSON.parse(text) as unknown) as [Link[], Row[], Row[], Row[], Row[], PortVlans[]];
  const [rules = '', sysctls = '', peers = ''] = texts.slice(6);
  return new Map<string, readonly string[]>([
    ...describeRules(rules),
    ...[...routes4, ...routes6]
      .filter(({ dst }) => dst !== 'fe80::/64')
      .map(({ dev, dst, gateway = '' }): Fact => [
        `route ${dst} ${gateway} on ${dev}`,
        [`ip route delete ${dst} dev ${dev}`],
      ]),
    ...proxies.map(({ dev, dst }): Fact => [
      `proxy ${dst} on ${dev}`,
      [`ip neigh delete proxy ${dst} dev ${dev}`],
    ]),
    ...fdb
      .filter(({ dst }) => dst !== undefined)
      .map(({ dst, ifname, mac }): Fact => [
        `peer ${dst} of ${ifname}`,
        [`bridge fdb delete ${mac} dev ${ifname} dst ${dst}`],
      ]),
    // The kernel gives every port the first VLAN.
    ...ports.flatMap(({ ifname, vlans }) =>
      vlans
        .filter(({ vlan }) => vlan !== 1)
        .map(({ vlan }): Fact => [
          `${ifname} has VLAN ${vlan}`,
          [`bridge vlan delete dev ${ifname} vid ${vlan}`],
        ]),
    ),
    ...(peers.match(/.+/g) ?? []).map((line): Fact => [
      `peer ${line}`,
      [`wg set ${line.replace(' ', ' peer ')} remove`],
    ]),
    ...describeSysctls(sysctls),
    ...pids.flatMap(describeContainer),
    ...describePoolMounts(host),
    ...(await describeProcesses(host)),
    ...links.flatMap(describeLink),
    // Last, because an instance may not get its interface back while another step fails.
    ...links
      .filter(({ flags }) => flags.includes('UP'))
      .toSorted((a, b) => Number(isOfInstance(a)) - Number(isOfInstance(b)))
      .map(({ ifname }): Fact => [`interface ${ifname}`, [`ip link delete dev ${ifname}`]]),
  ]);
}

function isOfInstance({ ifname }: Link): boolean {
  return /^mv[\da-f]+$/.test(ifname);
}

function describeLink({
  addr_info: addresses = [],
  flags,
  group,
  ifname,
  linkinfo,
  master,
  mtu,
}: Link): Fact[] {
  const properties: readonly (readonly [isSet: boolean, name: string, words: string])[] = [
    [flags.includes('UP'), 'up', 'down'],
    // Open vSwitch keeps the MTU of its own interfaces.
    [
      flags.includes('UP') && !/^(muster_probes|muster_tunnels|muster_wire|mo)/.test(ifname),
      `mtu ${mtu}`,
      'mtu 1300',
    ],
    [master !== undefined, `master ${master}`, 'nomaster'],
    [group !== 'default', `group ${group}`, 'group default'],
    [flags.includes('ALLMULTI') && master === undefined, 'allmulticast', 'allmulticast off'],
    ...['hairpin', 'isolated'].map(
      (name) => [linkinfo?.info_slave_data?.[name] === true, name, `type bridge_slave ${name} off`] as const,
    ),
    ...['nf_call_iptables', 'nf_call_ip6tables'].map(
      (name) => [linkinfo?.info_data?.[name] === 1, name, `type bridge ${name} 0`] as const,
    ),
  ];
  return [
    ...properties
      .filter(([isSet]) => isSet)
      .map(([, name, words]): Fact => [`${ifname} has ${name}`, [`ip link set dev ${ifname} ${words}`]]),
    // The kernel derives the long link-local addresses by itself.
    ...addresses
      .filter(({ local = '' }) => !/^fe80::.*:/.test(local))
      .map(({ local, prefixlen }): Fact => [
        `${ifname} has ${local}/${prefixlen}`,
        [`ip addr delete ${local}/${prefixlen} dev ${ifname}`],
      ]),
  ];
}

/** A table that belongs to a process cannot be changed, and goes with that process. */
function describeRules(ruleset: string): Fact[] {
  return [...ruleset.matchAll(/^table (\S+ \S+) \{(.*?)^\}/gms)].flatMap(([, table, body = '']): Fact[] => {
    if (body.includes('flags owner')) return [[`table ${table}`, []]];
    const blocks = [...body.matchAll(/^\t(chain|set) (\S+) \{(.*?)^\t\}/gms)].filter(
      ([text]) => !/flags dynamic|chain rules_/.test(text),
    );
    return [
      [`table ${table}`, [`nft delete table ${table}`]],
      ...blocks.map(([text, kind, name, content = '']): Fact => {
        const flush = /^\t\t(?!type |flags )\S/m.test(content) ? [`nft flush ${kind} ${table} ${name}`] : [];
        return [
          `${table} ${text}`,
          kind === 'set' || !content.includes(' hook ')
            ? flush
            : [...flush, `nft insert rule ${table} ${name} accept`],
        ];
      }),
    ];
  });
}

/** Those that differ from the default of new interfaces, and forwarding. The MTU and the address generation mirror the link. */
function describeSysctls(text: string): Fact[] {
  const values = new Map((text.match(/.+/g) ?? []).map((line) => line.split(':') as [string, string]));
  return [...values].flatMap(([path, value]): Fact[] => {
    const usual = path.endsWith('/all/forwarding')
      ? '0'
      : values.get(path.replace(/conf\/[^/]+/, 'conf/default'));
    const isOwn = !/\/(accept_dad|addr_gen_mode|mtu|use_tempaddr)$/.test(path) && value !== usual;
    return isOwn ? [[`${path} is ${value}`, [`echo ${usual} >${path}`]]] : [];
  });
}

function describeContainer(pid: number): Fact[] {
  const read = (path: string) => readFileSync(path, 'utf8');
  const cgroups = new Set(read(`/proc/${pid}/cgroup`).match(/(?<=:)\/.+/g));
  const limits = [...cgroups].flatMap((cgroup) =>
    globSync(
      `/sys/fs/cgroup{,/*}${cgroup}/{cpu.cfs_quota_us,cpu.max,memory.limit_in_bytes,memory.max,pids.max}`,
    ).filter((path) => /^\d{1,15}\s/.test(read(path))),
  );
  return [
    ...limits.map((path): Fact => [
      `${path} is ${read(path)}`,
      [`echo ${path.endsWith('.max') ? 'max' : '-1'} >${path}`],
    ]),
    ...(read(`/proc/${pid}/mounts`).match(/(?<= )\/(mnt|dev\/added)\S*/g) ?? []).map((path): Fact => [
      `${pid} has mounted ${path}`,
      [`nsenter -t ${pid} -m -p umount -l ${path}`],
    ]),
    // A NIC that is inside the container goes with its interface on the host.
    ...(read(`/proc/${pid}/net/dev`).match(/net\d(?=:)/g) ?? []).map((name): Fact => [
      `${pid} has ${name}`,
      [],
    ]),
  ];
}

function describePoolMounts({ dataDirectory }: DriftHost): Fact[] {
  const paths = readFileSync('/proc/self/mounts', 'utf8')
    .split(/\s/)
    .filter((word) => word.startsWith(`${dataDirectory}/pools/`));
  return paths.map((path) => [`mount ${basename(path)}`, [`umount -l ${path}`]]);
}

/** The daemons that outlive musterd, apart from the instances' own supervisors. */
async function describeProcesses(host: DriftHost): Promise<Fact[]> {
  const pids = [...new Set(await host.listPids())];
  if (pids.length === 0) return [];
  const all = (await host.run(`ps -ww -o pid=,ppid=,args= -p ${pids.join()}`)).match(/.+/g) ?? [];
  // A monitor of Open vSwitch only stands between its daemon and init.
  const lines = all.filter((line) => !line.includes('monitoring pid'));
  const parents = lines.map((line) => Number.parseInt(line, 10));
  return lines.flatMap((line): Fact[] => {
    const [pid, parent, ...words] = line.trim().split(/\s+/);
    const isOwn =
      !parents.includes(Number(parent)) &&
      Number(parent) !== process.pid &&
      !/lxc monitor|muster-(guard|lxc)|muster-vm start|qemu-system|swtpm|<defunct>/.test(line);
    return isOwn
      ? [
          [
            `process ${words.join(' ')}`,
            [`kill -9 ${pid}; while grep -qs . /proc/${pid}/cmdline; do :; done`],
          ],
        ]
      : [];
  });
}
