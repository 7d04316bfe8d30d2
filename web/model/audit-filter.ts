import type { Query } from './links.ts';

/** Accepts a name as the rows show it, `NAMESPACE/NAME`, and several verbs, as `muster audit` does. */
export function readAuditFilter(
  typed: (key: string) => string,
  namespace: string | undefined,
): { readonly scope: string | undefined; readonly filter: Query } {
  const [, scope = namespace, name] = /^(?:([^/]+)\/)?(.*)$/s.exec(typed('name')) ?? [];
  const verb = typed('verb')
    .toLowerCase()
    .split(/[\s,]+/)
    .filter(Boolean);
  const others = ['user', 'kind', 'denied'].map((key) => [key, typed(key) || undefined] as const);
  return { scope, filter: { ...Object.fromEntries(others), name: name || undefined, verb } };
}
