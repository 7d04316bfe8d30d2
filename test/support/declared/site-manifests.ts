// The manifests of a cluster that runs from Git. They spell out the defaults that Muster's own procedures change.
import { musterApiVersion } from '../../../src/api/meta.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import type { GitFiles } from '../servers/git-server.ts';

export const rbacVersion = 'rbac.authorization.k8s.io/v1';

export function build(kind: string, name: string, spec: object, namespace?: string): object {
  return { apiVersion: musterApiVersion, kind, metadata: { name, namespace }, spec };
}

export function buildNamespace(metadata: object = {}): object {
  return { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default', ...metadata } };
}

/** One file for each object, by its name. */
export function toFiles(directory: string, objects: Readonly<Record<string, object>>): GitFiles {
  return Object.fromEntries(Object.entries(objects).map(([name, one]) => [`${directory}/${name}.json`, one]));
}

export interface SiteSettings {
  readonly members: readonly { readonly name: string; readonly address: string }[];
  readonly gitServer: string;
  /** More of the Cluster's spec. */
  readonly cluster?: object;
}

/** The Cluster, its Members, its pool and its namespace. */
export function buildSite({ members, gitServer, cluster }: SiteSettings): Readonly<Record<string, object>> {
  const defaults = { failureDomain: 'default', groups: ['default'], scheduling: 'all', evacuated: false };
  const evacuation = { ignoreQuorum: false, ignoreBudgets: false, skipReturn: false, remove: false };
  return {
    cluster: build('Cluster', 'cluster', {
      maxVoters: 3,
      offlineThresholdSeconds: 20,
      healingThresholdSeconds: 0,
      gitServers: [gitServer],
      ...cluster,
    }),
    namespace: buildNamespace(),
    pool: build('StoragePool', 'local', { driver: 'dir' }),
    ...Object.fromEntries(
      members.map(({ name, address }) => [name, build('Member', name, { address, ...defaults, evacuation })]),
    ),
  };
}

/** A GitRepository for each directory, with an administrator's permissions. */
export function buildRepositories(
  url: string,
  directories: readonly string[],
): Readonly<Record<string, object>> {
  const account = { name: 'git', namespace: systemNamespace };
  const spec = { url, serviceAccountName: account.name, drift: 'Heal', prune: 'KeepData', suspend: false };
  return {
    account: { apiVersion: 'v1', kind: 'ServiceAccount', metadata: account },
    binding: {
      apiVersion: rbacVersion,
      kind: 'ClusterRoleBinding',
      metadata: { name: 'git' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'ServiceAccount', ...account }],
    },
    ...Object.fromEntries(
      directories.map((path) => [
        `git-${path}`,
        build('GitRepository', path, { ...spec, path }, systemNamespace),
      ]),
    ),
  };
}

export const instanceDefaults = {
  type: 'container',
  image: 'busybox',
  profiles: ['default'],
  running: true,
  frozen: false,
  ephemeral: false,
  statefulStop: false,
  evacuation: 'auto',
  healing: 'auto',
};

export function buildDeclaredInstance(name: string, spec: object = {}): object {
  return build('Instance', name, { ...instanceDefaults, ...spec }, 'default');
}

export function buildDeclaredSet(name: string, replicas: number, spec: object = {}): object {
  const template = { spec: { ...instanceDefaults, ...spec } };
  return build('InstanceSet', name, { replicas, paused: false, minReadySeconds: 0, template }, 'default');
}

/** The instance `db`, with the volume `data` at /data. */
export const database: Readonly<Record<string, object>> = {
  data: build('StorageVolume', 'data', { pool: 'local', contentType: 'filesystem' }, 'default'),
  db: buildDeclaredInstance('db', {
    devices: { data: { type: 'disk', disk: { volume: 'data', path: '/data' } } },
  }),
};
