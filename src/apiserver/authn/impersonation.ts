import { unescape } from 'node:querystring';
import { apiError } from '../../api/api-error.ts';
import { controllersGroup, requesterHeader } from '../../api/names.ts';
import { type Authorizer, requirePermission } from '../authz/authorizer.ts';
import { type AnyRequest, headerOf } from '../http/exchange.ts';
import { type User, authenticatedGroup, parseAccount, userOfAccount } from './user.ts';

const unsupported = /^impersonate-(?:uid|extra-)/;

/**
 * Returns the user that the request acts as: the sender, or the user of `kubectl --as` if the sender may impersonate them.
 */
export function impersonate(user: User, request: AnyRequest, authorizer: Authorizer): User {
  const name = headerOf(request, 'impersonate-user');
  const groups = splitGroups(headerOf(request, 'impersonate-group'));
  const other = Object.keys(request.headers).find((header) => unsupported.test(header));
  if (other !== undefined) throw apiError('BadRequest', `the header ${other} is not supported`);
  if (name === undefined) {
    if (groups.length === 0) return user;
    throw apiError('BadRequest', 'requested to impersonate groups without impersonating a user');
  }
  checkMayActAs(user, { name, groups }, authorizer);
  // Flux and Argo CD name only the ServiceAccount, and expect the groups that its token would have.
  const account = groups.length === 0 ? parseAccount(name) : undefined;
  if (account !== undefined) return userOfAccount(account.namespace, account.name);
  return { name, groups: [...groups, authenticatedGroup] };
}

/** Returns the user for whom a controller acts, as `actor`. No other sender can attribute a request to another user. */
export function findRequester(sender: User, actor: User, request: AnyRequest): User | undefined {
  const header = headerOf(request, requesterHeader);
  if (header === undefined || !sender.groups.includes(controllersGroup)) return undefined;
  const name = unescape(header);
  const groups = name === actor.name ? actor.groups : [];
  return { name, groups, extra: { 'authentication.muster.dev/controller': [sender.name] } };
}

/** Requires permission to impersonate that user and each of the groups. */
export function checkMayActAs(user: User, { name, groups }: User, authorizer: Authorizer): void {
  const account = parseAccount(name);
  const others = [
    account === undefined ? { resource: 'users', name } : { resource: 'serviceaccounts', ...account },
    ...groups.map((group) => ({ resource: 'groups', name: group })),
  ];
  for (const other of others)
    requirePermission(authorizer, user, { verb: 'impersonate', group: '', ...other });
}

function splitGroups(header: string | undefined): string[] {
  return (header ?? '')
    .split(',')
    .map((group) => group.trim())
    .filter((group) => group !== '');
}
