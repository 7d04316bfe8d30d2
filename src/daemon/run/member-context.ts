import type { FeatureLevels } from '../../api/cluster/feature-level.ts';
import type { GitFetcher } from '../../api/cluster/git.ts';
import type { Logger } from '../../base/logger.ts';
import type { useProxySettings } from '../../base/net/outbound/find-proxy.ts';
import type { Consensus } from '../../consensus/consensus.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { MemberProbe } from '../../controllers/reachability.ts';
import type { CommandBroker } from '../../hostagent/exec/command-broker.ts';
import type { CommandRunner } from '../../hostagent/exec/command.ts';
import type { DriverFamily } from '../../hostagent/host/host.ts';
import type { ClockReferences } from '../../membership/clock/clock-references.ts';
import type { OwnMember } from '../../membership/files/member-identity.ts';
import type { verifyDatabaseBackup } from '../backup/verify-database-backup.ts';
import type { openHost } from '../open-host.ts';
import type { openLxdSocket } from './lxd-socket.ts';
import type { ReleasePaths } from './paths.ts';

/** The context of every component of a running member. */
export interface MemberContext extends OwnMember {
  readonly paths: ReleasePaths;
  /** This member's own manifest directories. */
  readonly manifests: readonly string[];
  readonly drivers: DriverFamily;
  readonly platform: Platform;
  readonly version: string;
  readonly featureLevels: FeatureLevels;
}

/** The parts of a member that start processes, listen on sockets, or change the whole process. The simulation in `test/histories` replaces them. */
export interface Platform {
  readonly openBroker: (logger: Logger) => CommandBroker;
  readonly openConsensus: (context: MemberContext) => Promise<Consensus>;
  readonly openGit: (commands: CommandRunner, directory: string) => GitFetcher;
  readonly openHost: typeof openHost;
  readonly openLxdSocket: typeof openLxdSocket;
  readonly openMemberProbe: (member: OwnMember, peers: PeerDirectory) => MemberProbe;
  readonly tryStore: typeof verifyDatabaseBackup;
  readonly useProxySettings: typeof useProxySettings;
  readonly clockReferences: ClockReferences;
}
