import { generateKeyPairSync } from 'node:crypto';
import { type ClientTls, type TestBody, type TestClient, createTestClient } from './api-client.ts';

/** Somebody who may do everything in one namespace, and nothing elsewhere. */
export interface Tenant {
  readonly namespace: string;
  /** Name of the login. */
  readonly user: string;
  readonly tls: Required<ClientTls>;
  readonly api: TestClient;
  /** `/apis/muster.dev/v1alpha1/namespaces/…/<plural>`, or of another group: `''` is the core group. */
  readonly path: (plural: string, group?: string) => string;
  close(): Promise<void>;
}

export interface TenantOptions {
  /** Any member of the cluster. */
  readonly url: string;
  readonly adminTls: ClientTls;
  readonly namespace: string;
  readonly clusterRole?: 'admin' | 'edit' | 'view';
}

/** Makes the namespace and a login for it, as an administrator would: with nothing but the API. */
export async function createTenant(options: TenantOptions): Promise<Tenant> {
  const { url, adminTls, namespace, clusterRole = 'admin' } = options;
  const user = `${namespace}-${clusterRole}`;
  const admin = createTestClient(url, adminTls);
  try {
    await mustSend(admin, '/api/v1/namespaces', { metadata: { name: namespace } });
    const identity = { apiVersion: 'muster.dev/v1alpha1', kind: 'Identity', metadata: { name: user } };
    await mustSend(admin, identitiesPath, { ...identity, spec: {} });
    await mustSend(admin, `${versionPaths[rbacGroup]}/namespaces/${namespace}/rolebindings`, {
      metadata: { name: user },
      subjects: [{ kind: 'User', name: user }],
      roleRef: { kind: 'ClusterRole', name: clusterRole },
    });
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const publicPem = publicKey.export({ type: 'spki', format: 'pem' });
    const { status } = await mustSend(admin, `${identitiesPath}/${user}/certificate`, {
      spec: { publicKey: publicPem },
    });
    const { certificate } = status as { certificate: string };
    const keyPem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    const tls = { caPem: adminTls.caPem, certPem: certificate, keyPem };
    const api = createTestClient(url, tls);
    return {
      namespace,
      user,
      tls,
      api,
      path: (plural, group = 'muster.dev') =>
        `${versionPaths[group] ?? `/apis/${group}/v1`}/namespaces/${namespace}/${plural}`,
      close: () => api.close(),
    };
  } finally {
    await admin.close();
  }
}

const rbacGroup = 'rbac.authorization.k8s.io';
const versionPaths: Readonly<Record<string, string>> = {
  '': '/api/v1',
  'muster.dev': '/apis/muster.dev/v1alpha1',
  [rbacGroup]: `/apis/${rbacGroup}/v1`,
};
const identitiesPath = '/apis/muster.dev/v1alpha1/identities';

async function mustSend(api: TestClient, path: string, body: object): Promise<TestBody> {
  const { code, body: answer, text } = await api.send('POST', path, body);
  if (code !== 201 && code !== 409) throw new Error(`POST ${path}: ${code} ${text}`);
  return answer;
}
