import { musterApiVersion as apiVersion } from '../../src/api/meta.ts';

export const forwardAddress = '203.0.113.10';
/** The ACL `guard` allows the first, and rejects the second. */
export const ports = { open: 80, guarded: 81 };
export const maxInstances = 8;
/** The label of the forward's targets, which the budget selects too. */
export const served = { app: 'web' };
export const standbySeconds = 120;
export const grantedPath = '/granted';
export const gitAccount = { kind: 'ServiceAccount', name: 'git', namespace: 'default' };

export function build(kind: string, name: string, spec: object, labels?: object): object {
  return { apiVersion, kind, metadata: { name, ...(labels && { labels }) }, spec };
}

/** The objects that exist before each history, besides the image `busybox` and the backup schedule `nightly`. */
export function buildScene(gitServer: string): readonly object[] {
  const rbac = 'rbac.authorization.k8s.io';
  return [
    build('Cluster', 'cluster', {
      offlineThresholdSeconds: 11,
      healingThresholdSeconds: 11,
      gitServers: [gitServer],
    }),
    build('StoragePool', 'second', { driver: 'dir' }),
    build('Network', 'net', {
      type: 'bridge',
      bridge: { mode: 'vxlan' },
      ipv4: { address: '10.20.0.1/24' },
      grants: [{ instances: ['default/*'], listenAddresses: [`${forwardAddress}/32`] }],
    }),
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'token' }, stringData: { TOKEN: '0' } },
    build('NetworkACL', 'guard', {
      ingress: { rules: [{ action: 'Allow', ports: [{ port: ports.open }] }] },
    }),
    build('Profile', 'default', {
      devices: {
        root: { type: 'disk', disk: { path: '/', pool: 'local' } },
        eth0: { type: 'nic', nic: { network: 'net' } },
      },
      envFrom: [{ secretRef: { name: 'token' } }],
    }),
    build('NetworkForward', 'www', {
      network: 'net',
      listenAddress: forwardAddress,
      ports: [{ port: ports.open }],
      targets: [{ instanceSelector: { matchLabels: served } }],
    }),
    build('DisruptionBudget', 'web', { selector: { matchLabels: served }, minAvailable: 1 }),
    {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'team' },
      spec: { hard: { 'count/instances.muster.dev': `${maxInstances}` } },
    },
    {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'snapshots' },
      ...buildSnapshotQuota(false),
    },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: gitAccount.name } },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'RoleBinding',
      metadata: { name: gitAccount.name },
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'admin' },
      subjects: [gitAccount],
    },
  ];
}

export function buildSnapshotQuota(isFull: boolean): object {
  return { spec: { hard: { 'count/snapshots.muster.dev': isFull ? '0' : '1000' } } };
}

export function buildVolumeDevice(volume: string): object {
  return { [volume]: { type: 'disk', disk: { volume, path: `/${volume}` } } };
}

export interface SetShape {
  readonly replicas: number;
  readonly release: string;
  readonly strategy: 'InPlace' | 'Replace';
  readonly hasStandby: boolean;
}

export function buildSet({ replicas, release, strategy, hasStandby }: SetShape): object {
  const spec = {
    image: 'busybox',
    config: { 'environment.RELEASE': release },
    devices: buildVolumeDevice('data'),
    ...(hasStandby && { standby: { everySeconds: standbySeconds } }),
  };
  return build('InstanceSet', 'web', {
    replicas,
    updateStrategy: { type: strategy, ...(strategy === 'InPlace' && { onFailure: 'Restore' }) },
    progressDeadlineSeconds: 40,
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { pool: 'local' } }],
    template: { metadata: { labels: served }, spec },
  });
}
