import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { linkLocalAddress } from '../../../base/net/eui64.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { expectRoute } from '../../drift/expectation.ts';
import { enforcedHostStateOf } from '../../drift/enforced-host-state.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { readText } from '../../exec/read-text.ts';
import type { RemoteNicRoute, NetworkRef } from '../driver.ts';
import { enforceNetworkExpectations } from '../enforce-network-expectations.ts';
import { routeProtocols } from '../route-protocols.ts';

// These routes have a lower priority than the route that an instance gets when it arrives on this member.
const metric = 2_000;

/** Sets the routes to subnets behind remote NICs. A file records them, so that no command runs if there are none. */
export async function setRemoteNicRoutes(
  { commands, directory }: { readonly commands: CommandRunner; readonly directory: string },
  network: NetworkRef,
  routes: readonly RemoteNicRoute[],
  signal: AbortSignal,
): Promise<void> {
  const own = `dev ${network.interface} proto ${routeProtocols.far}`;
  const expected = routes.flatMap(({ subnet, hwaddr, ipv4Address }) => {
    const gateway = subnet.includes(':') ? linkLocalAddress(hwaddr) : ipv4Address;
    return gateway === undefined
      ? []
      : { subnet, gateway, link: network.interface, protocol: routeProtocols.far, flags: `metric ${metric}` };
  });
  const wanted = expected
    .map(({ subnet, gateway, flags }) => `route replace ${subnet} via ${gateway} ${own} ${flags}\n`)
    .join('');
  const path = remoteNicRoutesFile(directory);
  const set = (text: string) =>
    commands.run({ program: 'ip', args: ['-force', '-batch', '-'], input: { kind: 'text', text } }, signal);
  if ((await readText(path)) === wanted) {
    // Unchanged routes are set again, because the kernel drops them together with the link's addresses.
    if (wanted !== '') await set(wanted);
  } else {
    await enforcedHostStateOf(commands).release(path);
    await replaceFile(path, 'changing\n');
    await set(['0.0.0.0/0', '::/0'].map((all) => `route flush root ${all} ${own}\n`).join('') + wanted);
    await (wanted === '' ? rm(path) : replaceFile(path, wanted));
  }
  if (wanted !== '') enforceNetworkExpectations(commands, path, network, [expected.map(expectRoute)]);
}

export function remoteNicRoutesFile(directory: string): string {
  return join(directory, 'far-routes');
}
