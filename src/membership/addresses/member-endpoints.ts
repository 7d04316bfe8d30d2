import type { ApiServer } from '../../apiserver/api-server.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Consensus } from '../../consensus/consensus.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { HostPort } from '../client/address.ts';
import type { MemberConfig } from '../files/config.ts';
import type { OwnMember } from '../files/member-identity.ts';
import type { ApiListeners } from './api-listeners.ts';
import type { NameResolver } from './resolve-names.ts';

export interface AddressesDeps {
  readonly context: OwnMember;
  readonly consensus: Pick<Consensus, 'listen' | 'membership' | 'port'>;
  readonly apiServer: Pick<ApiServer, 'handleConnection' | 'replaceCertificate'>;
  /** Authenticates as a controller. */
  readonly clusterApi: Pick<ClusterApi, 'mergePatch'>;
  readonly members: Informer<Member>;
  readonly clusters: Informer<Cluster>;
}

/** This member's addresses and listeners, while it runs. */
export interface MemberEndpoints {
  /** The configuration on disk. */
  config: MemberConfig;
  /** The address of its own listener. The kernel may have chosen the port. */
  listen: HostPort;
  certPem: string;
  /** The hosts for which the certificate was last checked. */
  certifiedFor: string;
  /** The listeners for clients. */
  readonly listeners: ApiListeners;
  readonly resolveNames: NameResolver;
}
