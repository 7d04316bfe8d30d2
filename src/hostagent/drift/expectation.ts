import { containsSubnet } from '../../base/net/subnets.ts';
import { quoteForShell } from '../../base/quote-for-shell.ts';
import { readKernelFile } from '../exec/read-kernel-file.ts';
import type { Link } from '../system/list-links.ts';
import type { HostState, Route } from './host-state.ts';

/** One thing that Muster has set on the host, and how to see whether it is still so. */
export interface HostExpectation {
  /** Names it in Events and conditions, such as "the MTU of br0". */
  readonly what: string;
  readonly isMet: (state: HostState) => Promise<boolean> | boolean;
  /** A shell command that restores it. Without one, its owner's reconcile has to. */
  readonly fix?: string | undefined;
  /** The interface whose netlink events announce a change. */
  readonly link?: string;
  /** No event announces a change. */
  readonly isPolled?: true;
  /** While it is not met, the rest of its group is neither checked nor fixed. */
  readonly isRequired?: true;
  /** The ID of the instance's device that restores it by being attached again. */
  readonly device?: string;
  /** The instance serves without it. */
  readonly isMinor?: true;
}

/** What the kernel first reported of a device, for properties that Muster does not choose, such as an interface's index. */
export type Baseline = Record<string, number | undefined>;

/** Expectations in the order of their fixes. */
export type ExpectationGroup = readonly HostExpectation[];

export function expectLink(name: string): HostExpectation {
  return { ...expectLinkProperty(name, '', () => true), what: `interface ${name}`, isRequired: true };
}

/** `words` are those of `ip link set` that restore the property. */
export function expectLinkProperty(
  name: string,
  property: string,
  isMet: (link: Link) => boolean,
  words?: string,
): HostExpectation {
  return {
    what: `the ${property} of ${name}`,
    link: name,
    fix: words && `ip link set dev ${quoteForShell(name)} ${words}`,
    async isMet(state) {
      const link = (await state.links()).get(name);
      return link !== undefined && isMet(link);
    },
  };
}

export function expectUp(name: string): HostExpectation {
  return expectLinkProperty(name, 'state "up"', ({ flags }) => flags.includes('UP'), 'up');
}

export function expectMtu(name: string, mtu: number): HostExpectation {
  return expectLinkProperty(name, 'MTU', (link) => link.mtu === mtu, `mtu ${mtu}`);
}

/** `address` has a prefix length. */
export function expectAddress(name: string, address: string, flags = ''): HostExpectation {
  const hasAddress = ({ addr_info: all = [] }: Link): boolean =>
    all.some(({ local = '', prefixlen = 0 }) => `${local}/${prefixlen}` === address);
  return {
    ...expectLinkProperty(name, `address ${address}`, hasAddress),
    fix: `ip addr replace ${address} dev ${name} ${flags}`,
  };
}

export interface WantedRoute {
  readonly subnet: string;
  readonly link: string;
  readonly protocol: string;
  readonly gateway?: string | undefined;
  /** More words for `ip route`. */
  readonly flags?: string;
}

export function expectRoute({ subnet, link, protocol, gateway, flags = '' }: WantedRoute): HostExpectation {
  const [family, everything] = subnet.includes(':') ? ['-6', '::/0'] : ['-4', '0.0.0.0/0'];
  const isWanted = (route: Route): boolean =>
    route.dev === link &&
    isSameSubnet(route.dst === 'default' ? everything : route.dst, subnet) &&
    isSameSubnet(route.gateway ?? everything, gateway ?? everything);
  // The kernel's own route of an address may have a twin on another interface, which must stay.
  const verb = protocol === 'kernel' ? 'append' : 'replace';
  return {
    what: `the route to ${subnet}`,
    link,
    isMet: async (state) =>
      (await state.list<Route>('ip', `${family} route show table all proto ${protocol} type unicast`)).some(
        isWanted,
      ),
    fix: `ip route ${verb} ${subnet} ${gateway === undefined ? '' : `via ${gateway} `}dev ${link} proto ${protocol} ${flags}`,
  };
}

export function isSameSubnet(one: string, other: string): boolean {
  return containsSubnet(one, other) && containsSubnet(other, one);
}

export function expectSysctl(
  link: string,
  family: 'ipv4' | 'ipv6',
  name: string,
  value: number,
  isWanted?: (text: string) => boolean,
): HostExpectation {
  const path = `/proc/sys/net/${family}/conf/${link}/${name}`;
  return { ...expectFile(`net.${family}.conf.${link}.${name}`, path, `${value}`, isWanted), link };
}

/** Accepts the loose mode too, which systemd sets on each new interface. Without an address, both modes drop every packet. */
export function expectReversePathFilter(link: string): HostExpectation {
  return expectSysctl(link, 'ipv4', 'rp_filter', 1, (text) => text !== '0');
}

/** A missing file counts as met: the kernel lacks the feature, or its interface or cgroup is gone. */
export function expectFile(
  what: string,
  path: string,
  value: string,
  isWanted = (text: string): boolean => text === value,
): HostExpectation {
  return {
    what,
    isPolled: true,
    isMinor: true,
    fix: `echo ${quoteForShell(value)} >${quoteForShell(path)}`,
    isMet() {
      const text = readKernelFile(path);
      return text === undefined || isWanted(text.trim());
    },
  };
}
