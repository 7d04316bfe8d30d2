import { musterGroup } from '../../api/meta.ts';
import { plans } from '../../api/plan.ts';
import type { User } from '../authn/user.ts';
import { pathCovers } from '../authz/policy-rule.ts';
import type { RequestInfo } from '../http/request-info.ts';

/** How much of a request is logged. Each level includes the previous one. */
export const auditLevels = ['None', 'Metadata', 'Request', 'RequestResponse'] as const;
export type AuditLevel = (typeof auditLevels)[number];

export interface AuditResources {
  readonly group: string;
  readonly resources: readonly string[];
  readonly resourceNames: readonly string[];
}

/** One rule of an `audit.k8s.io/v1` Policy. An empty list matches everything. */
export interface AuditRule {
  readonly level: AuditLevel;
  readonly users: readonly string[];
  readonly userGroups: readonly string[];
  readonly verbs: readonly string[];
  readonly namespaces: readonly string[];
  readonly resources: readonly AuditResources[];
  readonly nonResourceURLs: readonly string[];
}

export interface AuditPolicy {
  readonly rules: readonly AuditRule[];
}

export interface AuditSubject {
  readonly user: User;
  readonly info: RequestInfo | undefined;
}

/** The first matching rule decides. If none matches, nothing is logged. */
export function auditLevelOf({ rules }: AuditPolicy, subject: AuditSubject): AuditLevel {
  const level = rules.find((rule) => fits(rule, subject))?.level ?? 'None';
  return isMoreThanMetadata(level) && holdsSecrets(subject.info) ? 'Metadata' : level;
}

export function isMoreThanMetadata(level: AuditLevel): boolean {
  return level === 'Request' || level === 'RequestResponse';
}

const secretResources = new Set([
  'authentication.k8s.io/tokenreviews',
  [musterGroup, plans.plural].join('/'), // the files of a plan may hold Secrets
  '/secrets',
  '/configmaps', // users often put secrets in ConfigMaps
  '/serviceaccounts/token',
]);

/** Bodies that may hold credentials are never logged, whatever the policy says. Neither are those of non-resource paths. */
function holdsSecrets(info: RequestInfo | undefined): boolean {
  if (!info?.isResource) return true;
  const { group, resource, subresource } = info;
  const plain = `${group}/${resource}`;
  return secretResources.has(plain) || secretResources.has(`${plain}/${subresource ?? ''}`);
}

function fits(rule: AuditRule, { user, info }: AuditSubject): boolean {
  if (!fitsUser(rule, user)) return false;
  if (rule.verbs.length > 0 && !rule.verbs.some((verb) => verb === '*' || verb === info?.verb)) return false;
  const saysResources = rule.resources.length > 0 || rule.namespaces.length > 0;
  if (!saysResources && rule.nonResourceURLs.length === 0) return true;
  if (info === undefined) return false;
  return info.isResource
    ? saysResources && fitsResource(rule, info)
    : rule.nonResourceURLs.some((pattern) => pathCovers(pattern, info.path));
}

function fitsUser({ users, userGroups }: AuditRule, { name, groups }: User): boolean {
  if (users.length > 0 && !users.includes(name)) return false;
  return userGroups.length === 0 || userGroups.some((group) => groups.includes(group));
}

function fitsResource(
  rule: AuditRule,
  { group, resource, subresource, namespace = '', name = '' }: RequestInfo & { readonly isResource: true },
): boolean {
  if (rule.namespaces.length > 0 && !rule.namespaces.includes(namespace)) return false;
  if (rule.resources.length === 0) return true;
  const whole = subresource === undefined ? resource : `${resource}/${subresource}`;
  const patterns = ['*', whole, `${resource}/*`, `*/${subresource ?? ''}`];
  return rule.resources.some(
    (wanted) =>
      wanted.group === group &&
      (wanted.resources.length === 0 || wanted.resources.some((one) => patterns.includes(one))) &&
      (wanted.resourceNames.length === 0 || wanted.resourceNames.includes(name)),
  );
}
