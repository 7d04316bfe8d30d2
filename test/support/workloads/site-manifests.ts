// A site with an object of every kind that a manifest may declare.
import type { KubernetesObject } from '../../../src/api/meta.ts';

/** What happens when only the objects of one kind leave Git: the reason in `leftOverReasons`, or their deletion. */
export type Fate = 'HoldsState' | 'InUse' | 'Limit' | 'pruned' | 'pruned after approval';

export interface SiteObject {
  readonly object: KubernetesObject;
  readonly fate: Fate;
}

/** Servers of the test, which the objects name instead of real ones. */
export interface SitePlaces {
  readonly webhookUrl: string;
  readonly gitUrl: string;
  readonly dnsPort: number;
  readonly backups: string;
}

/** The kinds that only the cluster creates. */
export const undeclarableKinds = ['NetworkPort', 'RestorePoint', 'Session', 'TrashItem'];

export const siteNamespace = 'shop';
const rbac = 'rbac.authorization.k8s.io';
const shop = { namespace: siteNamespace };
const system = { namespace: 'muster-system' };

function declare(fate: Fate, type: string, metadata: object, body: object = {}): SiteObject {
  const [kind = '', apiVersion = 'muster.dev/v1alpha1'] = type.split(' ');
  return { fate, object: { apiVersion, kind, metadata, ...body } as KubernetesObject };
}

function own(fate: Fate, kind: string, name: string, spec: object, place: object = {}): SiteObject {
  return declare(fate, kind, { name, ...place }, { spec });
}

function bind(kind: string, roleKind: string, place: object): SiteObject {
  const roleRef = { apiGroup: rbac, kind: roleKind, name: 'reader' };
  const subjects = [{ apiGroup: rbac, kind: 'User', name: 'ann' }];
  return declare('pruned', `${kind} ${rbac}/v1`, { name: 'reader', ...place }, { roleRef, subjects });
}

export function listSiteObjects(places: SitePlaces): readonly SiteObject[] {
  return [
    ...listAccess(),
    ...listWorkloads(),
    ...listLimits(),
    ...listInfrastructure(places),
    ...listRequests(),
  ];
}

function listAccess(): readonly SiteObject[] {
  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }];
  return [
    declare('HoldsState', 'Namespace v1', { name: siteNamespace }),
    declare('pruned', 'ServiceAccount v1', { name: 'ci', ...shop }),
    declare('InUse', 'ServiceAccount v1', { name: 'git', ...shop }),
    declare('InUse', `Role ${rbac}/v1`, { name: 'reader', ...shop }, { rules }),
    declare('InUse', `ClusterRole ${rbac}/v1`, { name: 'reader' }, { rules }),
    bind('RoleBinding', 'Role', shop),
    bind('ClusterRoleBinding', 'ClusterRole', {}),
    own('pruned', 'Identity', 'ann', {}),
  ];
}

function listWorkloads(): readonly SiteObject[] {
  const web = {
    image: 'busybox',
    profiles: ['base'],
    placement: { placementGroup: 'apart' },
    devices: { data: { type: 'disk', disk: { volume: 'data', path: '/srv' } } },
  };
  const base = {
    resources: { memory: '64Mi' },
    envFrom: [{ secretRef: { name: 'login' } }, { configMapRef: { name: 'settings' } }],
    devices: {
      root: { type: 'disk', disk: { path: '/', pool: 'fast' } },
      eth0: { type: 'nic', nic: { network: 'shopnet', acls: ['listed'] } },
    },
  };
  const template = { spec: { image: 'busybox', profiles: ['base'] } };
  const forward = { network: 'shopnet', listenAddress: '203.0.113.10', targets: [{ instance: 'web' }] };
  return [
    own('HoldsState', 'Image', 'busybox', { source: { file: 'busybox.tar.xz', member: 'n1' } }, shop),
    own('HoldsState', 'Instance', 'web', web, { ...shop, labels: { app: 'web' } }),
    own('HoldsState', 'InstanceSet', 'workers', { replicas: 1, template }, shop),
    own('HoldsState', 'StorageVolume', 'data', { pool: 'fast' }, shop),
    own('HoldsState', 'Snapshot', 'web.first', { of: { kind: 'Instance', name: 'web' } }, shop),
    own('InUse', 'Profile', 'base', base, shop),
    own('pruned', 'Profile', 'unused', {}, shop),
    own('InUse', 'PlacementGroup', 'apart', { policy: 'spread', rigor: 'permissive' }, shop),
    declare('InUse', 'Secret v1', { name: 'login', ...shop }, { stringData: { WORD: 'example' } }),
    declare('InUse', 'ConfigMap v1', { name: 'settings', ...shop }, { data: { MODE: 'test' } }),
    declare('pruned', 'ConfigMap v1', { name: 'unused', ...shop }, { data: { MODE: 'test' } }),
    declare('pruned', 'Lease coordination.k8s.io/v1', { name: 'lock', ...shop }, { spec: {} }),
    declare('pruned', 'Event v1', { name: 'note', ...shop }, { involvedObject: { name: 'web', ...shop } }),
    own('pruned', 'NetworkForward', 'web', { ...forward, ports: [{ port: 80 }] }, shop),
    declare('pruned', 'Note example.com/v1', { name: 'memo', ...shop }),
  ];
}

function listLimits(): readonly SiteObject[] {
  const lifted = 'pruned after approval';
  const selector = { matchLabels: { app: 'web' } };
  const ingress = { rules: [{ action: 'Allow', from: [{ addressSet: 'office' }] }] };
  const admission = 'admissionregistration.k8s.io/v1';
  const rule = { apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['instances'] };
  return [
    own(lifted, `ValidatingAdmissionPolicy ${admission}`, 'images', {
      matchConstraints: { resourceRules: [rule] },
      validations: [{ expression: "object.spec.image == 'busybox'" }],
    }),
    own(lifted, `ValidatingAdmissionPolicyBinding ${admission}`, 'images', {
      policyName: 'images',
      validationActions: ['Deny'],
    }),
    own(lifted, 'ResourceQuota v1', 'team', { hard: { memory: '1Gi' } }, shop),
    own(lifted, 'LimitRange v1', 'sizes', { limits: [{ type: 'Container', max: { memory: '2Gi' } }] }, shop),
    own(lifted, 'Restriction', 'default', { clusterGroups: ['gpu', 'default'], snapshots: true }, shop),
    own('InUse', 'NetworkACL', 'listed', { ingress }, shop),
    own(lifted, 'NetworkACL', 'selecting', { instanceSelector: selector, egress: { rules: [] } }, shop),
    own('InUse', 'NetworkAddressSet', 'office', { addresses: ['192.0.2.0/24'] }, shop),
    own(lifted, 'DisruptionBudget', 'web', { selector, minAvailable: 1 }, shop),
    own(lifted, 'FenceDevice', 'n9', { member: 'n9', agent: 'fence_absent' }),
    own('pruned', 'Replicator', 'rome', { cluster: 'rome' }, shop),
  ];
}

function listInfrastructure({ backups, dnsPort, gitUrl, webhookUrl }: SitePlaces): readonly SiteObject[] {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const peers = [{ name: 'ns1', address: '127.0.0.1', port: dnsPort }];
  const grants = [{ instances: [`${siteNamespace}/*`], listenAddresses: ['203.0.113.10/32'] }];
  return [
    own('HoldsState', 'Cluster', 'cluster', { maxStandby: 1 }),
    own('HoldsState', 'Member', 'n9', { address: new URL(gitUrl).host }),
    own('InUse', 'ClusterGroup', 'gpu', {}),
    own('HoldsState', 'StoragePool', 'fast', { driver: 'dir' }),
    own('InUse', 'Network', 'shopnet', { type: 'bridge', grants }),
    own('pruned', 'Network', 'unused', { type: 'bridge' }),
    own('pruned', 'NetworkZone', 'example.org', {
      networks: ['shopnet'],
      nameservers: ['ns1.example.org'],
      peers,
    }),
    own('pruned', 'ImageRemote', 'mirror', { url: gitUrl }),
    own('HoldsState', 'ClusterLink', 'rome', {}),
    own('HoldsState', 'BackupSchedule', 'nightly', { to: backups, member: 'n1', encryption: 'None' }),
    own('HoldsState', 'CephCluster', 'ceph', {}),
    own('HoldsState', 'CephDisk', 'n9-sdb', { member: 'n9', path: '/dev/absent' }),
    own('pruned', 'Notifier', 'ops', { url: webhookUrl, secretName: 'hook', topics: ['BackupFailed'] }),
    declare(
      'InUse',
      'Secret v1',
      { name: 'hook', ...system },
      { stringData: { signingKey: 'k'.repeat(24) } },
    ),
    own('pruned', 'GitRepository', 'apps', { url: gitUrl, serviceAccountName: 'git', suspend: true }, shop),
    own('HoldsState', 'CustomResourceDefinition apiextensions.k8s.io/v1', 'notes.example.com', {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Note', plural: 'notes' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    }),
  ];
}

function listRequests(): readonly SiteObject[] {
  const of = { kind: 'Instance', name: 'idle' };
  return [
    own('HoldsState', 'Instance', 'idle', { image: 'busybox', profiles: ['base'], running: false }, shop),
    own('HoldsState', 'Operation', 'restart', { action: 'Restart', of }, shop),
    own('HoldsState', 'Transfer', 'copy', { of, to: 'rome' }, shop),
    own('HoldsState', 'BackupRestore', 'again', {
      backup: 'nightly-1',
      of: { ...of, ...shop, name: 'absent' },
    }),
    own('pruned', 'MaintenanceReview', 'balance', { action: 'Rebalance' }),
  ];
}
