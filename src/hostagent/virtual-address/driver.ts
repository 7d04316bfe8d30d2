/** This host's configuration of the virtual address. */
export interface VirtualAddressSpec {
  readonly address: string;
  readonly interface: string;
  readonly routerId: number;
  /** The member's name, for the other routers' logs. */
  readonly memberName: string;
}

export interface HostLink {
  readonly name: string;
  readonly addresses: readonly { readonly address: string; readonly prefixLength: number }[];
}

/** Lets this host take part in the election for the virtual address while this member is ready. */
export interface VirtualAddressDriver {
  /** Whether keepalived is installed on the host. */
  isInstalled(): Promise<boolean>;
  listLinks(signal: AbortSignal): Promise<readonly HostLink[]>;
  /** Runs the service with this configuration. Idempotent. */
  ensure(spec: VirtualAddressSpec, signal: AbortSignal): Promise<void>;
  /** Signals readiness for a few seconds, so that a hung or dead member loses the address. */
  describeReady(): Promise<void>;
  describeNotReady(): Promise<void>;
  /** Stops the service and removes its files. */
  remove(signal: AbortSignal): Promise<void>;
}
