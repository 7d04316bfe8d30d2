import type { HostRecord } from './host-record.ts';

/** Where hosts come from. It keeps nothing itself: what there is of a host is found by the claim of its record. */
export interface HostSource {
  /** For the records of its hosts. */
  readonly where: Pick<HostRecord, 'namespace' | 'place' | 'placeId' | 'source'>;
  /** Changes nothing. */
  observe(host: HostRecord): Promise<HostState>;
  /** Makes what is missing of a host that is `unstarted`, and boots it. Throws `HostRefused` where it is told no. */
  start(host: HostRecord, userData: string): Promise<void>;
  /** What helps a person to see why it has not come; lines that are safe to show. */
  explain(host: HostRecord): Promise<readonly string[]>;
  /** Takes away all that carries the claim. Succeeds where there is nothing. */
  remove(host: HostRecord): Promise<void>;
}

export interface HostState {
  /** `unstarted`: nothing has its user data yet. */
  readonly kind: 'failed' | 'started' | 'unstarted';
  readonly message: string;
  readonly addresses?: readonly string[];
  readonly failureDomain?: string;
  /** What MAAS calls it. */
  readonly maasMachine?: string;
}

/** A clear no. After any other error the request may yet take effect. */
export class HostRefused extends Error {}
