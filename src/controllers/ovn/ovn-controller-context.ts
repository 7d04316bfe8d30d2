import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { ControllerTools } from '../controller.ts';
import type { ControllerInformers } from '../informers.ts';
import type { OvnAuthority } from './authority.ts';

/** The dependencies and state of the OVN controller's two loops, for one leader term. */
export interface OvnControllerContext extends ControllerTools {
  readonly clusterApi: ClusterApi;
  readonly informers: ControllerInformers;
  readonly clusterId: string;
  readonly readAuthority: (signal: AbortSignal) => Promise<OvnAuthority>;
  /** When each database server was last seen connected, or first seen at all. */
  readonly connectedAtMs: Map<string, number>;
  /** When the northbound database last responded, or the term began. */
  answeredAtMs: number;
  /** Whether the database may contain our rows. */
  hasRows: boolean;
  /** The chassis for which the southbound database was last swept. */
  sweptFor?: string;
  /** The value of `nb_cfg` that was set after the rows of these forward revisions were written. */
  barrier?: { readonly revisions: string; readonly nbCfg: number };
}
