/** Where one login has all rights. */
export const tenantNamespace = 'tenant';

const core = `/api/v1/namespaces/${tenantNamespace}`;
const muster = `/apis/muster.dev/v1alpha1/namespaces/${tenantNamespace}`;
const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${tenantNamespace}`;

export interface Sample {
  readonly collection: string;
  /** Of the object itself. */
  readonly path: string;
  readonly object: { readonly apiVersion: string; readonly kind: string } & Readonly<Record<string, unknown>>;
}

const ownerName = 'owner';

/** What the samples belong to: whoever names an owner that is not there is deleted. */
export const owner: Omit<Sample, 'path'> = {
  collection: `${core}/configmaps`,
  object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: ownerName } },
};

const metadata = {
  namespace: tenantNamespace,
  labels: { app: 'web', 'example.com/tier': 'front' },
  annotations: { note: 'a text' },
  finalizers: ['example.com/keep'],
};

const bare = (name: string): readonly Omit<Sample, 'path'>[] => [
  {
    collection: `${core}/configmaps`,
    object: { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { a: 'b' }, binaryData: { c: 'AAEC' } },
  },
  {
    collection: `${core}/secrets`,
    object: {
      apiVersion: 'v1',
      kind: 'Secret',
      type: 'Opaque',
      metadata,
      data: { a: 'AAEC' },
      stringData: { b: 'c' },
    },
  },
  {
    collection: `${core}/serviceaccounts`,
    object: {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata,
      secrets: [{ name: 'x' }],
      imagePullSecrets: [{ name: 'y' }],
    },
  },
  {
    collection: `${core}/events`,
    object: {
      apiVersion: 'v1',
      kind: 'Event',
      metadata,
      reason: 'Tested',
      message: 'a text',
      type: 'Normal',
      count: 2,
      involvedObject: {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        name,
        namespace: tenantNamespace,
        uid: '1',
      },
      firstTimestamp: '2026-01-01T00:00:00Z',
      lastTimestamp: '2026-01-01T00:00:01Z',
      source: { component: 'test', host: 'here' },
    },
  },
  {
    collection: `/apis/coordination.k8s.io/v1/namespaces/${tenantNamespace}/leases`,
    object: {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata,
      spec: {
        holderIdentity: 'me',
        leaseDurationSeconds: 15,
        renewTime: '2026-01-01T00:00:00.000000Z',
        leaseTransitions: 1,
      },
    },
  },
  {
    collection: `${rbac}/roles`,
    object: {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'Role',
      metadata,
      rules: [
        {
          apiGroups: ['', 'muster.dev'],
          resources: ['configmaps', 'instances/status'],
          verbs: ['get'],
          resourceNames: [name],
        },
      ],
    },
  },
  {
    collection: `${rbac}/rolebindings`,
    object: {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      metadata,
      subjects: [{ kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name: 'guest-of-tenant' }],
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
    },
  },
  {
    collection: `${muster}/images`,
    object: {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Image',
      metadata,
      spec: { source: { file: 'none.tar', member: 'n1' } },
    },
  },
  {
    collection: `${muster}/profiles`,
    object: {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Profile',
      metadata,
      spec: {
        devices: {
          root: { type: 'disk', disk: { path: '/', pool: 'local' } },
          eth0: { type: 'nic', nic: { network: 'musterbr0' } },
        },
      },
    },
  },
  {
    collection: `${muster}/instances`,
    object: {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Instance',
      metadata,
      spec: { image: name, profiles: [name], resources: { cpus: 1, memory: '64MiB' }, running: false },
    },
  },
];

/** A valid object of each kind that tenants make, with as many of its fields as go together. */
export function createSamples(name: string, ownerUid: string): readonly Sample[] {
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: ownerName, uid: ownerUid }];
  return bare(name).map(({ collection, object }) => ({
    collection,
    path: `${collection}/${name}`,
    object: { ...object, metadata: { name, ...metadata, ownerReferences } },
  }));
}

/** What every login may ask, with or without rights. */
export const question: Omit<Sample, 'path'> = {
  collection: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
  object: {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: {
      resourceAttributes: { group: '', resource: 'configmaps', verb: 'get', namespace: tenantNamespace },
    },
  },
};
