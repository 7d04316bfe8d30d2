import { controllersGroup, mastersGroup, membersGroup } from '../../api/names.ts';
import { bgpPasswordsSecret } from '../../api/network/bgp.ts';
import { ovnClientSecret } from '../../api/network/ovn.ts';
import { transferUser } from '../../api/link/replica.ts';
import { zoneKeysSecret } from '../../api/network/zone-records.ts';
import { anonymousUser, authenticatedGroup } from '../authn/user.ts';
import type { Binding, Role } from './parse-policy.ts';
import { type PolicyRule, rbacGroup } from './policy-rule.ts';
import { cephKeysSecret } from '../../api/storage/ceph.ts';

const readVerbs = ['get', 'list', 'watch'];
// Listed instead of "*", which would include impersonating any user and granting permissions that one does not hold.
const writeVerbs = ['create', 'delete', 'deletecollection', 'patch', 'update'];
const allVerbs = [...readVerbs, ...writeVerbs];
const healthPaths = ['/healthz', '/livez', '/livez/*', '/readyz', '/readyz/*', '/version', '/version/'];
const discoveryPaths = ['/api', '/api/*', '/apis', '/apis/*', '/openapi', '/openapi/*', ...healthPaths];
const networkPolicies = ['networkacls', 'networkaddresssets', 'networkforwards'];

// Resources are listed by name, never as "*". That would include the namespace's own quota, and the status that hosts
// report, which determines who owns an image.
const viewing: readonly Partial<PolicyRule>[] = [
  { verbs: ['get'], apiGroups: ['muster.dev'], resources: ['instances/state'] },
  { verbs: ['list'], apiGroups: ['muster.dev'], resources: ['usages'] },
  {
    verbs: readVerbs,
    apiGroups: [''],
    // Secrets are left out, because reading them grants more than viewing.
    resources: [
      ...['configmaps', 'events', 'limitranges', 'namespaces', 'resourcequotas', 'serviceaccounts'],
      ...['endpoints', 'persistentvolumeclaims', 'replicationcontrollers', 'services'],
    ],
  },
  { verbs: ['get'], apiGroups: ['muster.dev'], resources: ['imageremotes/images'] },
  // Muster has no objects in these API groups, but clients list them and should not get a 403.
  { verbs: readVerbs, apiGroups: ['apps', 'batch', 'networking.k8s.io'], resources: ['*'] },
  { verbs: readVerbs, apiGroups: ['coordination.k8s.io'], resources: ['leases'] },
  {
    verbs: readVerbs,
    apiGroups: ['muster.dev'],
    resources: [
      ...['clustergroups', 'clusterlinks', 'clusters', 'identities', 'imageremotes', 'images', 'instances'],
      ...[
        'members',
        ...networkPolicies,
        'networks',
        'networkports',
        'networkzones',
        'placementgroups',
        'instancesets',
        'operations',
        'disruptionbudgets',
        'gitrepositories',
        'profiles',
        'replicators',
        'restorepoints',
        'restrictions',
        'snapshots',
        'storagepools',
        'storagevolumes',
        'transfers',
        'trashitems',
      ],
    ],
  },
];
const editing: readonly Partial<PolicyRule>[] = [
  ...viewing,
  { verbs: allVerbs, apiGroups: [''], resources: ['configmaps', 'events', 'secrets'] },
  { verbs: allVerbs, apiGroups: ['coordination.k8s.io'], resources: ['leases'] },
  {
    verbs: allVerbs,
    apiGroups: ['muster.dev'],
    resources: ['images', 'instances', 'placementgroups', 'profiles', 'snapshots', 'storagevolumes'],
  },
  {
    verbs: allVerbs,
    apiGroups: ['muster.dev'],
    resources: ['disruptionbudgets', 'gitrepositories', 'instancesets', 'instancesets/scale'],
  },
  { verbs: allVerbs, apiGroups: ['muster.dev'], resources: networkPolicies },
  { verbs: allVerbs, apiGroups: ['muster.dev'], resources: ['operations', 'replicators', 'transfers'] },
  { verbs: ['get', 'update'], apiGroups: ['muster.dev'], resources: ['images/content'] },
  { verbs: ['get'], apiGroups: ['muster.dev'], resources: ['snapshots/content'] },
  { verbs: ['delete', 'deletecollection'], apiGroups: ['muster.dev'], resources: ['trashitems'] },
  {
    verbs: ['create'],
    apiGroups: ['muster.dev'],
    resources: ['instances/console', 'instances/exec', 'instances/portforward'],
  },
  { verbs: ['delete', 'get', 'update'], apiGroups: ['muster.dev'], resources: ['instances/files'] },
  { verbs: ['get'], apiGroups: ['muster.dev'], resources: ['instances/log'] },
  { verbs: ['patch'], apiGroups: ['muster.dev'], resources: ['instances/state'] },
];
const planningRepositories = { verbs: ['plan'], apiGroups: ['muster.dev'], resources: ['gitrepositories'] };
const administering: readonly Partial<PolicyRule>[] = [
  ...editing,
  planningRepositories,
  { verbs: allVerbs, apiGroups: [rbacGroup], resources: ['roles', 'rolebindings'] },
  // Creating a token gives the account's permissions, which a binding may have raised above those of "edit".
  { verbs: allVerbs, apiGroups: [''], resources: ['serviceaccounts'] },
  { verbs: ['create'], apiGroups: [''], resources: ['serviceaccounts/token'] },
  { verbs: ['list'], apiGroups: ['muster.dev'], resources: ['auditevents', 'permissions'] },
];

const disks = ['instances', 'profiles', 'storagevolumes'];
const carriedPolicies = ['networkacls', 'networkaddresssets'];
const sendingOverLink: readonly Partial<PolicyRule>[] = [
  { verbs: ['get'], apiGroups: [''], resources: ['namespaces'] },
  { verbs: ['get', 'list'], apiGroups: ['muster.dev'], resources: [...disks, ...carriedPolicies] },
  { verbs: ['create', 'delete', 'get', 'list'], apiGroups: ['muster.dev'], resources: ['snapshots'] },
  { verbs: ['update'], apiGroups: ['muster.dev'], resources: ['instances/transfer', 'snapshots/transfer'] },
];

/**
 * The roles and bindings that apply even while the store is empty, so that the first ones can be stored. A stored role of
 * the same name replaces the default. Those in manifests/default have the same rules.
 */
export const defaultClusterRoles: ReadonlyMap<string, Role> = new Map([
  [
    'cluster-admin',
    buildRole({ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }, { verbs: ['*'], nonResourceURLs: ['*'] }),
  ],
  ['admin', buildRole(...administering)],
  ['edit', buildRole(...editing)],
  ['view', buildRole(...viewing)],
  ['muster:git-planner', buildRole(planningRepositories)],
  ['muster:link-source', buildRole(...sendingOverLink)],
  [
    'muster:link-peer',
    buildRole(
      ...sendingOverLink,
      {
        verbs: ['create', 'delete', 'patch'],
        apiGroups: ['muster.dev'],
        resources: disks,
      },
      { verbs: ['create', 'patch'], apiGroups: ['muster.dev'], resources: carriedPolicies },
    ),
  ],
  [
    'muster:host-agent',
    buildRole(
      { verbs: readVerbs, apiGroups: ['muster.dev'], resources: ['*'] },
      { verbs: ['get'], apiGroups: ['muster.dev'], resources: ['images/content', 'instances/state'] },
      {
        verbs: ['update'],
        apiGroups: ['muster.dev'],
        resources: ['instances/transfer', 'snapshots/transfer', 'storagevolumes/transfer'],
      },
      {
        verbs: ['update', 'patch'],
        apiGroups: ['muster.dev'],
        resources: [
          'cephclusters/status',
          'images/status',
          'instances/status',
          'members/status',
          'networkforwards/status',
          'networks/status',
          'networkzones/status',
          'snapshots/status',
          'storagepools/status',
          'storagevolumes/status',
          'trashitems/status',
        ],
      },
      {
        verbs: ['create', 'delete', 'patch', 'update'],
        apiGroups: ['muster.dev'],
        resources: ['trashitems'],
      },
      // Removing a finalizer changes metadata, so it needs permission on the object itself.
      {
        verbs: ['update', 'patch'],
        apiGroups: ['muster.dev'],
        resources: ['instances', 'snapshots', 'storagevolumes'],
      },
      // Lets hosts transfer to and from other clusters without ever reading a link's key.
      {
        verbs: ['create', 'delete', 'patch', 'update'],
        apiGroups: ['muster.dev'],
        resources: ['clusterlinks/proxy'],
      },
      { verbs: readVerbs, apiGroups: [''], resources: ['namespaces'] },
      { verbs: ['list'], apiGroups: [''], resources: ['resourcequotas'] },
      {
        verbs: ['get'],
        apiGroups: [''],
        resources: ['secrets'],
        resourceNames: [zoneKeysSecret, ovnClientSecret, bgpPasswordsSecret, cephKeysSecret],
      },
      { verbs: ['create', 'get', 'patch', 'update'], apiGroups: [''], resources: ['events'] },
    ),
  ],
  [
    'system:basic-user',
    buildRole({
      verbs: ['create'],
      apiGroups: ['authentication.k8s.io', 'authorization.k8s.io'],
      resources: ['selfsubjectaccessreviews', 'selfsubjectreviews', 'selfsubjectrulesreviews'],
    }),
  ],
  // Each change in a plan is authorized as the real write would be.
  ['muster:planner', buildRole({ verbs: ['create'], apiGroups: ['muster.dev'], resources: ['plans'] })],
  ['system:discovery', buildRole({ verbs: ['get'], nonResourceURLs: discoveryPaths })],
  ['system:public-info-viewer', buildRole({ verbs: ['get'], nonResourceURLs: healthPaths })],
]);

export const defaultClusterBindings: readonly Binding[] = [
  bindGroups('cluster-admin', 'cluster-admin', [mastersGroup]),
  // Controllers define kinds and roles, and grant permissions that no user holds yet.
  bindGroups('system:controllers', 'cluster-admin', [controllersGroup]),
  bindGroups('muster:host-agents', 'muster:host-agent', [membersGroup]),
  bindGroups('muster:transfers', 'muster:link-peer', [transferUser]),
  bindGroups('system:basic-user', 'system:basic-user', [authenticatedGroup]),
  bindGroups('muster:planners', 'muster:planner', [authenticatedGroup]),
  bindGroups('system:discovery', 'system:discovery', [authenticatedGroup]),
  bindGroups('system:public-info-viewer', 'system:public-info-viewer', [
    authenticatedGroup,
    ...anonymousUser.groups,
  ]),
];

function buildRole(...rules: readonly Partial<PolicyRule>[]): Role {
  const nothing = { verbs: [], apiGroups: [], resources: [], resourceNames: [], nonResourceURLs: [] };
  return { labels: {}, aggregates: [], rules: rules.map((rule) => ({ ...nothing, ...rule })) };
}

function bindGroups(name: string, roleName: string, groups: readonly string[]): Binding {
  return {
    name,
    subjects: groups.map((group) => ({ kind: 'Group', name: group, namespace: '' })),
    role: { kind: 'ClusterRole', name: roleName },
  };
}
