import { linkLocalAddress } from '../../../base/eui64.ts';
import type { CommandRunner } from '../../exec/command.ts';
import type { FarRoute, NetworkRef } from '../driver.ts';

/** Marks in the kernel the routes to subnets behind instances of other members. */
export const farProtocol = '178';
// Behind the route that an instance gets when it arrives here.
const metric = 2_000;

export class FarRoutes {
  readonly #commands: CommandRunner;
  /** By interface. What is not here may have any, from before this process. */
  readonly #known = new Map<string, string>();

  constructor(commands: CommandRunner) {
    this.#commands = commands;
  }

  async put(
    { interface: name }: NetworkRef,
    routes: readonly FarRoute[],
    signal: AbortSignal,
  ): Promise<void> {
    const own = `dev ${name} proto ${farProtocol}`;
    const wanted = routes
      .map(({ subnet, hwaddr, ipv4Address }) => {
        const gateway = subnet.includes(':') ? linkLocalAddress(hwaddr) : ipv4Address;
        return gateway === undefined
          ? ''
          : `route replace ${subnet} via ${gateway} ${own} metric ${metric}\n`;
      })
      .join('');
    const isSame = this.#known.get(name) === wanted;
    // Others are set again: the kernel drops them with the link's addresses.
    if (isSame && wanted === '') return;
    const stale = isSame ? [] : ['0.0.0.0/0', '::/0'].map((all) => `route flush root ${all} ${own}\n`);
    this.#known.delete(name);
    const input = { kind: 'text', text: stale.join('') + wanted } as const;
    await this.#commands.run({ program: 'ip', args: ['-force', '-batch', '-'], input }, signal);
    this.#known.set(name, wanted);
  }
}
