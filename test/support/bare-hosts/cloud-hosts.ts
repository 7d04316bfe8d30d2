import { spawn, type ChildProcess } from 'node:child_process';

import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { eventually } from '../eventually.ts';
import type { BareHost } from './bare-host.ts';
import { uplinkGateway, type BareHosts } from './bare-hosts.ts';
import type { openTerminal } from './terminal.ts';

export const cloudHardware = {
  suite: 'trixie',
  furnishing: 'for muster-cloud',
  disks: ['4G', '8G', '8G'],
  hasUplink: true,
} as const;
export const cloudWaitMs = 8 * 60_000;

export const diskOf = ({ name }: BareHost, number: number): string =>
  `/dev/disk/by-id/${name}-disk-${number}`;

/** Registers mocha's hooks for three bare Debian 13 hosts with empty disks and an uplink, and builds the packages for them. */
export function useCloudHosts(lab: BareHosts) {
  const first = lab.host(1);
  const run = (script: string, host = first) => host.run(script, { timeoutMs: cloudWaitMs });
  let packages: readonly string[] = [];
  let nameServer: ChildProcess | undefined;

  before(async () => {
    packages = Object.values(await buildPackages({ suite: cloudHardware.suite, architecture: 'amd64' }));
    await lab.create(3, cloudHardware);
    // The router of the uplink is its name server too, and knows no name.
    const flags = ['--no-daemon', '--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--address=/#/'];
    nameServer = spawn('ip', ['netns', 'exec', lab.hubNamespace, 'dnsmasq', ...flags], { stdio: 'ignore' });
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    const { stdout } = await first.try(
      'muster cloud status || :; muster cloud disk list; muster list; journalctl -u muster -n 30 -o cat | cut -c1-500',
    );
    console.log(stdout);
  });
  after(async () => {
    nameServer?.kill();
    await lab.remove();
  });

  return {
    run,
    install: (host: BareHost) => host.install(packages),
    ceph: (words: string) => run(`ceph --conf /var/lib/muster/ceph/ceph.conf ${words}`),
    /** Polls slowly: an attempt starts two programs, and the hosts have two CPUs between them. */
    waitFor: <T>(what: string, attempt: () => Promise<T>) =>
      eventually(what, cloudWaitMs, () =>
        attempt().catch(async (error: unknown) => {
          await run('sleep 3');
          throw error;
        }),
      ),
  };
}

/** Accepts CephFS and OVN in `muster cloud init`, with the hosts' uplink. */
export async function answerServiceQuestions(init: ReturnType<typeof openTerminal>): Promise<void> {
  for (const question of [/CephFS/, /OVN, for/]) await init.answer(question);
  for (const name of ['n1', 'n2', 'n3']) await init.answer(new RegExp(`Uplink interface of ${name}`));
  await init.answer(/IPv4 gateway/, uplinkGateway);
  await init.answer(/Free uplink addresses/, '198.51.100.100-198.51.100.199');
  for (const question of [/IPv6 gateway/, /Name servers/]) await init.answer(question);
}
