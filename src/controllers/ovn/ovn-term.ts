import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { ControllerTools } from '../controller.ts';
import type { ControllerInformers } from '../informers.ts';
import type { OvnAuthority } from './authority.ts';

/** What the two passes of the OVN controller work with, and remember while this member leads. */
export interface OvnTerm extends ControllerTools {
  readonly clusterApi: ClusterApi;
  readonly informers: ControllerInformers;
  readonly clusterId: string;
  readonly readAuthority: (signal: AbortSignal) => Promise<OvnAuthority>;
  /** When each seat was last seen as part of the databases, or first seen at all. */
  readonly connectedAtMs: Map<string, number>;
  /** When the northbound database last answered, or the term began. */
  answeredAtMs: number;
  /** Whether it may hold rows of ours. */
  hasRows: boolean;
  /** The chassis for which the southbound database was last swept. */
  sweptFor?: string;
}
