import type { YamlNode } from '../../documents/node.ts';
import type { LxdBody } from '../../lxd/forms/lxd-form.ts';
import type { GitOptions } from './git/git-options.ts';

/** The fields of `lxd init --preseed`. All are optional, and no defaults are applied. */
export interface Preseed {
  readonly config: Readonly<Record<string, string>>;
  readonly networks: readonly PreseedNetwork[];
  readonly storagePools: readonly PreseedPool[];
  readonly profiles: readonly PreseedProfile[];
  readonly projects: readonly PreseedProject[];
  readonly storageVolumes?: readonly (LxdBody & Named)[];
  readonly clusterGroups?: readonly (LxdBody & Named)[];
  readonly cluster?: PreseedCluster;
  /** Muster's own section: the repository that the cluster applies. */
  readonly git?: GitOptions;
  /** The parsed preseed file, from which error messages take their line numbers. */
  readonly source?: YamlNode;
}

interface Named {
  readonly name: string;
  readonly description?: string | undefined;
  readonly project?: string | undefined;
  readonly config: Readonly<Record<string, string>>;
}

export interface PreseedNetwork extends Named {
  readonly type: string;
}

export interface PreseedPool extends Named {
  readonly driver: string;
}

export interface PreseedProfile extends Named {
  readonly devices: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

export type PreseedProject = Named;

export interface PreseedCluster {
  readonly enabled: boolean;
  readonly serverName?: string;
  readonly serverAddress?: string;
  readonly clusterAddress?: string;
  readonly clusterToken?: string;
  /** The trust password. It is sent only to a member that matches the certificate. */
  readonly clusterPassword?: string;
  /** The cluster's certificate, as PEM or as the path of a PEM file. */
  readonly clusterCertificate?: string;
  readonly clusterCertificatePath?: string;
  readonly memberConfig: readonly PreseedMemberConfig[];
}

export interface PreseedMemberConfig {
  readonly entity: string;
  readonly name: string;
  readonly key: string;
  readonly value: string;
}

export const emptyPreseed: Preseed = {
  config: {},
  networks: [],
  storagePools: [],
  profiles: [],
  projects: [],
};
