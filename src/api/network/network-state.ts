/** The `state` of a Network, as one member currently sees it. */
export interface NetworkState {
  /** The host's counters for the network's interface and tunnels. */
  readonly counters: Readonly<Record<string, Readonly<Record<'received' | 'sent', Counters>>>>;
  /** The DHCP leases of the NICs on this member. */
  readonly leases: readonly Lease[];
  readonly neighbours: readonly Neighbour[];
}

interface Counters {
  readonly bytes: number;
  readonly packets: number;
  readonly errors: number;
  readonly dropped: number;
}

interface Lease {
  /** The member's end of the NIC. */
  readonly port: string;
  readonly hwaddr: string;
  readonly addresses: readonly string[];
  /** Whether the NIC has requested its IPv4 address by DHCP. The address is reserved for it either way. */
  readonly isLent: boolean;
}

interface Neighbour {
  readonly address: string;
  readonly hwaddr: string | undefined;
  readonly state: string;
}
