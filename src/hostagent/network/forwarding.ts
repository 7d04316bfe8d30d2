import { type ExpectationGroup, expectFile, expectSysctl } from '../drift/expectation.ts';
import type { CommandRunner } from '../exec/command.ts';
import { isHostError } from '../exec/host-error.ts';

const forwardingFiles = {
  ipv4: '/proc/sys/net/ipv4/ip_forward',
  ipv6: '/proc/sys/net/ipv6/conf/all/forwarding',
} as const;

/** Uses commands, like all network code here, so that the change applies in the network namespace that they run in. */
export async function enableForwarding(
  commands: CommandRunner,
  family: 'ipv4' | 'ipv6',
  signal: AbortSignal,
): Promise<void> {
  if (family === 'ipv6') await ensureRouterAdvertisements(commands, signal);
  await writeSysctl(commands, [forwardingFiles[family]], '1', signal);
}

/** Returns what routing from this interface needs. */
export function expectForwarding(family: 'ipv4' | 'ipv6', link: string): ExpectationGroup {
  const ofHost = expectFile(`${family} forwarding`, forwardingFiles[family], '1');
  // As in `ensureRouterAdvertisements`, for the interfaces that have appeared or been reset since.
  const keepRoutes =
    'grep -rlx --include=accept_ra 1 /proc/sys/net/ipv6/conf | while read -r file; do echo 2 >"$file"; done; ';
  const fix = (family === 'ipv6' ? keepRoutes : '') + (ofHost.fix ?? '');
  return [{ ...ofHost, fix, link, isRequired: true }, expectSysctl(link, family, 'forwarding', 1)];
}

/**
 * Makes the host ignore router advertisements on the interface. Otherwise an instance on any bridge could give the host an IPv6
 * route, and an IPv6 gateway would accept its own advertisements.
 */
export async function ignoreAdvertisements(
  commands: CommandRunner,
  networkInterface: string,
  signal: AbortSignal,
): Promise<void> {
  // The file is missing where the kernel has no IPv6, or the MTU is too small for it.
  const file = `/proc/sys/net/ipv6/conf/${networkInterface}/accept_ra`;
  await commands.run({ program: 'sh', args: ['-c', '[ ! -e "$1" ] || echo 0 >"$1"', 'sh', file] }, signal);
}

/** Sets accept_ra to 2. With 1, a forwarding host ignores router advertisements, and would lose its own IPv6 route. */
async function ensureRouterAdvertisements(commands: CommandRunner, signal: AbortSignal): Promise<void> {
  const args = ['--recursive', '--files-with-matches', '--include=accept_ra', '--line-regexp', '1'];
  const files = await commands
    .run({ program: 'grep', args: [...args, '/proc/sys/net/ipv6/conf'] }, signal)
    .catch((error: unknown) => {
      if (!isHostError(error, 'CommandFailed')) throw error;
      return ''; // no interface accepts advertisements
    });
  const found = files.split('\n').filter((file) => file !== '');
  if (found.length > 0) await writeSysctl(commands, found, '2', signal);
}

async function writeSysctl(
  commands: CommandRunner,
  files: readonly string[],
  value: string,
  signal: AbortSignal,
): Promise<void> {
  await commands.run({ program: 'tee', args: files, input: { kind: 'text', text: value } }, signal);
}

interface IpNetconf {
  readonly family?: string;
  readonly interface?: string;
  readonly forwarding?: boolean;
}

/** Parses the output of `ip -j netconf show`. */
export function parseForwarding(text: string): {
  readonly forwardsIpv4: boolean;
  readonly forwardsIpv6: boolean;
} {
  const entries = JSON.parse(text) as readonly IpNetconf[]; // the format is defined by iproute2
  const has = (wanted: string): boolean =>
    entries.some(
      ({ family, interface: name, forwarding }) => name === 'all' && family === wanted && forwarding === true,
    );
  return { forwardsIpv4: has('inet'), forwardsIpv6: has('inet6') };
}
