// Test hosts that are whole systems: Debian with systemd, each on an overlay and in namespaces of its own, on a wire with no
// route out. They share the machine's kernel, and with it its loop devices and all of /sys/block.
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { claimCheckoutNumber, describeTestDirectory } from '../../../scripts/lab/checkout.ts';
import type { Stack } from '../../../scripts/lab/debian-layers.ts';
import { ensureHub, removeNetworks } from '../../../scripts/lab/host-network.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub, describeMember, describeNetwork, type LabSpec } from '../../../scripts/lab/spec.ts';
import { BareHost } from './bare-host.ts';
import { ensureHostLayers, type Furnishing } from './host-layers.ts';
import { claimSubnet } from '../../../scripts/lab/claim-subnet.ts';

export interface HostOptions {
  readonly suite?: string;
  readonly furnishing?: Furnishing;
  /** What else is installed. */
  readonly packages?: readonly string[];
  /** The system to boot, in place of the three above. */
  readonly stack?: Stack;
  /** Sizes of empty disks, as `truncate` takes them. */
  readonly disks?: readonly string[];
  /** A second NIC, `eth1`, without an address, on a wire whose router has `uplinkGateway`. */
  readonly hasUplink?: boolean;
}

export const uplinkGateway = '198.51.100.1/24';
const withheld = '-sys_module,-sys_time,-sys_rawio,-syslog,-wake_alarm,-mac_admin,-audit_control,-audit_read';

/** The hosts `n1`, `n2` and so on of one name; another process that uses the name has the same ones. */
export class BareHosts {
  private readonly spec: LabSpec;

  constructor(name: string) {
    this.spec = {
      name,
      subnet: claimSubnet(name),
      checkout: claimCheckoutNumber(),
      directory: describeTestDirectory(name),
    };
  }

  /** The machine's own address on their wire. */
  get machineAddress(): string {
    return `${describeNetwork(this.spec)}.1`;
  }

  /** The network namespace of both wires, and so of the uplink's router. */
  get hubNamespace(): string {
    return describeHub(this.spec).namespace;
  }

  /** `/mnt` on every host. */
  get sharedDirectory(): string {
    return path.join(this.spec.directory, 'shared');
  }

  host(number: number): BareHost {
    const { dataDirectory, ipAddress } = describeMember(this.spec, number);
    return new BareHost(dataDirectory, ipAddress);
  }

  /** Removes what an earlier run has left, and boots that many new hosts. */
  async create(count: number, options: HostOptions = {}): Promise<readonly BareHost[]> {
    await this.remove();
    await mkdir(this.sharedDirectory, { recursive: true });
    await ensureHub(this.spec);
    // Without an address of its own, it would take that of a host that boots.
    const uplink = [
      'link add br1 address 02:00:00:00:01:fe type bridge',
      `address add ${uplinkGateway} dev br1`,
      'link set br1 up',
    ];
    await runCommand('ip', ['-n', this.hubNamespace, '-batch', '-'], { input: uplink.join('\n') });
    await ensureLayersFor(options);
    return Promise.all(Array.from({ length: count }, (_, index) => this.add(index + 1, options)));
  }

  /** Boots one more, after `create`. */
  async add(number: number, options: HostOptions = {}): Promise<BareHost> {
    const host = this.host(number);
    const { name, address, directory } = host;
    const settings = {
      name,
      number,
      address,
      withheld,
      hub: this.hubNamespace,
      shared: this.sharedDirectory,
      namespace: describeMember(this.spec, number).namespace,
      layers: (await ensureLayersFor(options)).join(':'),
      has_uplink: options.hasUplink === true ? 'yes' : '',
    };
    await mkdir(directory);
    const lines = Object.entries(settings).map(([key, value]) => `${key}='${value}'\n`);
    await writeFile(path.join(directory, 'settings'), lines.join(''));
    for (const [index, size] of (options.disks ?? []).entries())
      await runCommand('sh', [
        '-euc',
        attachScript,
        'attach',
        path.join(directory, `disk-${index + 1}`),
        size,
      ]);
    await host.boot();
    return host;
  }

  async remove(): Promise<void> {
    const { directory } = this.spec;
    const names = (await readdir(directory).catch(() => [])).filter((name) => /^n\d+$/.test(name));
    const hosts = names.map((name) => this.host(Number(name.slice(1))));
    await Promise.all(hosts.map((host) => host.powerOff()));
    await removeNetworks(this.spec, { keepGuard: false });
    await runCommand('sh', ['-euc', removeScript, 'remove', directory], { timeoutMs: 300_000 });
  }
}

async function ensureLayersFor({
  suite = 'trixie',
  furnishing = 'for muster',
  packages,
  stack,
}: HostOptions) {
  return stack ?? ensureHostLayers(suite, furnishing, packages);
}

const attachScript = 'truncate -s "$2" "$1.img"; losetup --find --show "$1.img" >"$1.device"';

// Also the loop devices that hosts have made for themselves. Those are known by their inode: their names are from inside.
// A test that destroys a disk leaves an empty file.
const removeScript = `
  [ -d "$1" ] || exit 0
  find "$1" -xdev -type f '(' -size +1M -o -name 'disk-*.img' ')' -exec losetup --noheadings --output NAME --associated {} \\; | xargs -r losetup --detach
  rm -rf --one-file-system "$1"`;
