import type { Subject } from '../../api/access/permissions.ts';
import type { RbacSubject } from '../../api/builtin.ts';
import { UsageError } from '../../base/usage-error.ts';

/** `NAME` or `user:NAME`, `group:NAME`, `serviceaccount:NAMESPACE/NAME`. */
export function parseSubject(word: string): RbacSubject {
  const [, prefix = 'user', name = word] = /^(user|group|serviceaccount):(.*)$/s.exec(word) ?? [];
  const [, namespace, account] = /^([^/]+)\/([^/]+)$/.exec(name) ?? [];
  if (prefix !== 'serviceaccount' && name !== '') return { kind: prefix === 'user' ? 'User' : 'Group', name };
  if (namespace !== undefined && account !== undefined)
    return { kind: 'ServiceAccount', namespace, name: account };
  throw new UsageError(
    `"${word}" is not a valid subject; write NAME, group:NAME or serviceaccount:NAMESPACE/NAME`,
  );
}

/** Returns the canonical text of a subject, which `parseSubject` accepts. */
export function formatSubject({ kind, name, namespace = '' }: Subject): string {
  if (kind === 'ServiceAccount') return `serviceaccount:${namespace}/${name}`;
  return kind === 'User' && !/^(user|group|serviceaccount):/.test(name)
    ? name
    : `${kind.toLowerCase()}:${name}`;
}
