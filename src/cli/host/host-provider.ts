import type { HostRecord } from './host-record.ts';

/** A provider of hosts. It keeps no state: a host's resources are found by the random tag (`claim`) in the host's record. */
export interface HostProvider {
  /** The fields that identify this provider. They are stored in the record of each of its hosts. */
  readonly where: Pick<HostRecord, 'namespace' | 'place' | 'placeId' | 'source'>;
  /** Returns the host's current state, and changes nothing. */
  observe(host: HostRecord): Promise<HostState>;
  /** Creates the missing parts of an `unstarted` host, and boots it. Throws `HostRequestRefusedError` if the provider refuses. */
  start(host: HostRecord, userData: string): Promise<void>;
  /** Returns printable lines that help to explain why the host has not come up. */
  explain(host: HostRecord): Promise<readonly string[]>;
  /** Removes every resource that is tagged with the host's claim. Succeeds if there is none. */
  remove(host: HostRecord): Promise<void>;
}

export interface HostState {
  /** `unstarted` means that no machine has been given the cloud-init user data yet. */
  readonly kind: 'failed' | 'started' | 'unstarted';
  readonly message: string;
  readonly addresses?: readonly string[];
  readonly failureDomain?: string;
  /** The host's name in MAAS. */
  readonly maasMachine?: string;
}

/** A definite refusal. After any other error, the request may still take effect. */
export class HostRequestRefusedError extends Error {}
