import type { FeatureLevels } from '../../api/cluster/feature-level.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { Host } from '../host/host.ts';
import type { FetchContent } from '../image/peer-source.ts';
import type { Uploads } from '../image/uploads.ts';
import type { AgentInformers, InformerFactory } from '../shared/informers.ts';
import type { GetFromLinkedCluster } from '../instance/start/failover-check.ts';
import type { DatabaseDisk } from '../member/database-disk.ts';
import type { OpenLinkedClusterDisk, OpenRemoteSource } from '../instance/disk/remote-source.ts';
import type { ConfirmRunning } from '../instance/start/await-dependencies.ts';

export interface HostAgentDeps extends AgentTools {
  readonly host: Host;
  /** The version of musterd. */
  readonly version: string;
  readonly featureLevels: FeatureLevels;
  readonly createInformer: InformerFactory;
  readonly fetchContent: FetchContent;
  readonly openRemoteSource: OpenRemoteSource;
  readonly openLinkedSource: OpenLinkedClusterDisk;
  readonly askLinked: GetFromLinkedCluster;
  readonly uploads: Uploads;
  /** Absent where the agent runs without other members. */
  readonly confirmRunning?: ConfirmRunning;
  /** Whether the API of this member answers `/readyz` with 200. */
  readonly isReady: (signal: AbortSignal) => Promise<boolean>;
  /** Absent if there is no database to monitor. */
  readonly databaseDisk?: DatabaseDisk;
  /** Called once the status of this host's instances has been verified: all that are reported as running do run. */
  readonly onStatusVerified?: () => void;
  /** Awaited once the API has responded, before the agent changes anything. */
  readonly onSynced?: () => Promise<void>;
  /** Receives the agent's view of the pools, which stays available without quorum. */
  readonly sharePools?: (pools: AgentInformers['pools']) => void;
}
