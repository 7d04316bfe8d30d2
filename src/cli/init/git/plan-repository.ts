import { clusterRoleBindings, secrets, serviceAccounts, type RoleBinding } from '../../../api/builtin.ts';
import { encodeSecretText } from '../../../api/formats/secret-text.ts';
import type { GitRepository } from '../../../api/generated/git-repository.ts';
import { gitRepositories } from '../../../api/generated/resources.ts';
import type { KubernetesObject } from '../../../api/meta.ts';
import { systemNamespace } from '../../../api/names.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { describeCause } from '../../shared/format-error.ts';
import { normalizeGitPath, normalizeGitUrl } from '../../shared/git-location.ts';
import type { PlanOptions } from '../plan.ts';
import type { GitOptions } from './git-options.ts';
import type { GitKeys } from './read-git-keys.ts';

export interface RepositoryPlan {
  /** The account, its binding and the Secrets, which must exist before the first fetch. */
  readonly needs: readonly KubernetesObject[];
  readonly repository: GitRepository;
  /** What is merged into the repository if it exists. */
  readonly patch: KubernetesObject;
}

/** The GitRepository that `muster init` creates. Its ServiceAccount has the same name. */
export const siteRepository = { name: 'site', namespace: systemNamespace } as const;

const keySecretName = 'site-age-key';
const loginSecretName = 'site-git-login';

const binding: RoleBinding = {
  apiVersion: clusterRoleBindings.apiVersion,
  kind: clusterRoleBindings.kind,
  metadata: { name: 'muster-site' },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
  subjects: [{ kind: 'ServiceAccount', ...siteRepository }],
};

const account = {
  apiVersion: serviceAccounts.apiVersion,
  kind: serviceAccounts.kind,
  metadata: siteRepository,
};

/** Returns the objects that the repository may need, without their keys. */
export function listBootstrapObjects(): readonly KubernetesObject[] {
  return [account, binding, buildSecret(keySecretName, {}), buildSecret(loginSecretName, {})];
}

/** Throws for everything that can be found wrong without the Git server. */
export function planRepository(
  options: GitOptions,
  { ageKey, login, signedBy }: GitKeys,
  validate: NonNullable<PlanOptions['validate']>,
): RepositoryPlan {
  const url = normalizeGitUrl(options.url);
  const path = options.path === undefined ? undefined : normalizeGitPath(options.path);
  const hasLogin = Object.keys(login).length > 0;
  // Checked first, because the errors of the schema quote the URL.
  if (/[?#]|^(?!ssh:).*@|\/\/[^/@]*:.*@/s.test(url))
    throw new UsageError(
      'the URL of the repository must have no login or query; use --git-username and --git-password-file',
    );
  const repository: GitRepository = {
    apiVersion: gitRepositories.apiVersion,
    kind: gitRepositories.kind,
    metadata: siteRepository,
    spec: {
      url,
      serviceAccountName: siteRepository.name,
      ...(path !== undefined && path !== '' && { path }),
      ...(options.branch !== undefined && { branch: options.branch }),
      ...(hasLogin && { secretName: loginSecretName }),
      ...(ageKey !== undefined && { decryptionSecretName: keySecretName }),
      ...(signedBy.length > 0 && { signedBy: [...signedBy] }),
    },
  };
  const [cause] = validate([repository]).flat();
  if (cause !== undefined) throw new UsageError(`the repository is invalid: ${describeCause(cause)}`);
  const problem = findLoginProblem(url, Object.keys(login));
  if (problem !== undefined) throw new UsageError(problem);
  const needs = [
    account,
    binding,
    ...(ageKey === undefined ? [] : [buildSecret(keySecretName, { 'site.agekey': ageKey })]),
    ...(hasLogin ? [buildSecret(loginSecretName, login)] : []),
  ];
  const patch = path === '' ? { ...repository, spec: { ...repository.spec, path: null } } : repository;
  return { needs, repository, patch };
}

function findLoginProblem(url: string, entries: readonly string[]): string | undefined {
  const ofSsh = entries.filter((entry) => ['known_hosts', 'ssh-privatekey'].includes(entry));
  if (url.startsWith('ssh:')) {
    if (ofSsh.length < 2) return 'an SSH repository needs --git-ssh-key-file and --git-known-hosts-file';
    return entries.length > 2 ? 'an SSH repository takes no user name, password or CA' : undefined;
  }
  if (ofSsh.length > 0) return 'an SSH key and known hosts need a URL of the form ssh://USER@HOST/PATH';
  if (url.startsWith('http:') && entries.includes('ca.crt'))
    return 'a CA needs a URL that begins with https://';
  if (entries.includes('username') && !entries.includes('password'))
    return 'a user name needs --git-password-file';
  return undefined;
}

function buildSecret(name: string, texts: Readonly<Record<string, string>>): KubernetesObject {
  const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, encodeSecretText(text)]));
  const { apiVersion, kind } = secrets;
  const secret = { apiVersion, kind, metadata: { name, namespace: systemNamespace }, data };
  return secret;
}
