import path from 'node:path';

/** A set of test hosts on this machine: each member is a `musterd` in a network namespace of its own. */
export interface LabSpec {
  /** As `claimCheckoutNumber` says. */
  readonly checkout: number;
  /** Part of every name that the machine knows, so that labs stand side by side: at most 7 characters. */
  readonly name: string;
  /** Everything that the members write lives below. */
  readonly directory: string;
  /** Third octet of the lab's own subnet, which is 10.77.x.0/24 in the first checkout of a machine. */
  readonly subnet: number;
  /** Runs member N at this port of 127.0.0.N instead, with simulated instances. That needs no privileges. */
  readonly loopbackPort?: number | undefined;
}

export interface LabMember {
  readonly name: string;
  readonly dataDirectory: string;
  readonly logFile: string;
  readonly pidFile: string;
  readonly namespace: string;
  /** The member runs in this machine's own network, and `namespace` does not exist. */
  readonly isOnLoopback?: boolean;
  readonly ipAddress: string;
  /** `host:port` of the member's one port. */
  readonly address: string;
}

const firstSecondOctet = 77;
const firstHostNumber = 10;
const memberPort = 8443;

/** The largest lab that `npm start` offers; tests may use more. */
export const maxDemoMembers = 9;

export function describeMember(spec: LabSpec, index: number): LabMember {
  const name = `n${index}`;
  const isOnLoopback = spec.loopbackPort !== undefined;
  const ipAddress = isOnLoopback ? `127.0.0.${index}` : `${describeNetwork(spec)}.${firstHostNumber + index}`;
  return {
    name,
    dataDirectory: path.join(spec.directory, name),
    logFile: path.join(spec.directory, `${name}.log`),
    pidFile: path.join(spec.directory, `${name}.pid`),
    namespace: `${describeNamespacePrefix(spec)}${name}`,
    isOnLoopback,
    ipAddress,
    address: `${ipAddress}:${spec.loopbackPort ?? memberPort}`,
  };
}

/** Interfaces and namespaces that are the lab's and no member's. */
export function describeHub(spec: LabSpec) {
  return {
    namespace: `${describeNamespacePrefix(spec)}hub`,
    bridge: 'br0',
    hostLink: `ms${spec.checkout}-${spec.name}`,
    hostAddress: `${describeNetwork(spec)}.1/24`,
    subnet: `${describeNetwork(spec)}.0/24`,
  };
}

/** What the names of all network namespaces of the lab begin with. */
export function describeNamespacePrefix(spec: LabSpec): string {
  return `muster${spec.checkout}-${spec.name}-`;
}

/** The first three octets of all addresses of the lab. */
export function describeNetwork(spec: Pick<LabSpec, 'checkout' | 'subnet'>): string {
  return `10.${firstSecondOctet + spec.checkout}.${spec.subnet}`;
}
