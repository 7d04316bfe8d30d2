import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';

import { namespaces, roleBindings, serviceAccounts, type ConfigMap } from '../../../src/api/builtin.ts';
import { syncRequestAnnotation } from '../../../src/api/cluster/git.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import { gitRepositories } from '../../../src/api/generated/resources.ts';
import type { ObjectName } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { eventually } from '../eventually.ts';

const { signal } = new AbortController();
const forced = { fieldManager: 'test', isForced: true };

export function buildConfigMap(name: string, value = '1', namespace?: string): ConfigMap {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, ...(namespace !== undefined && { namespace }) },
    data: { value },
  };
}

export function buildRepository(
  place: ObjectName,
  spec: Partial<GitRepository['spec']> & { readonly url: string },
): GitRepository {
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'GitRepository',
    metadata: place,
    spec: { serviceAccountName: 'git', ...spec },
  };
}

/** A namespace with the ServiceAccount `git`, which is its administrator. */
export async function makeTenant(api: ClusterApi, namespace: string): Promise<void> {
  const metadata = { name: 'git', namespace };
  await api.apply(
    namespaces,
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    forced,
    signal,
  );
  await api.apply(serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata }, forced, signal);
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' } as const;
  const subjects = [{ kind: 'ServiceAccount' as const, ...metadata }];
  await api.apply(
    roleBindings,
    { apiVersion: roleBindings.apiVersion, kind: 'RoleBinding', metadata, roleRef, subjects },
    forced,
    signal,
  );
}

/** Has it fetched, and answers `Reason: message` of what came of it. */
export async function syncNow(api: ClusterApi, place: ObjectName): Promise<string> {
  const request = randomUUID();
  await api.mergePatch(
    gitRepositories,
    place,
    { metadata: { annotations: { [syncRequestAnnotation]: request } } },
    {},
    signal,
  );
  return eventually('answer to the request', 60_000, async () => {
    const { status } = (await api.get(gitRepositories, place, signal)) ?? {};
    assert.equal(status?.syncRequest, request, JSON.stringify(status));
    const { reason = '', message = '' } = findCondition(status, 'Ready') ?? {};
    return `${reason}: ${message}`;
  });
}
