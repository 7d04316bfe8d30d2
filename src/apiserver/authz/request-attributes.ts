import type { RequestInfo } from '../http/request-info.ts';
import { parseFieldSelector, requiredValue } from '../selectors/field-selector.ts';
import type { Attributes } from './policy-rule.ts';

/** Returns the RBAC attributes of a request. */
export function attributesOf(info: RequestInfo, query: URLSearchParams): Attributes {
  if (!info.isResource) return { verb: info.verb === 'head' ? 'get' : info.verb, path: info.path };
  const { verb, group, resource, subresource } = info;
  const isCollection = verb === 'list' || verb === 'watch' || verb === 'deletecollection';
  const name = info.name ?? (isCollection ? nameFromFieldSelector(query) : undefined);
  // A Namespace counts as being in itself, so that a Role in it can allow reading it.
  const namespace = group === '' && resource === 'namespaces' ? info.name : info.namespace;
  return {
    verb,
    group,
    resource,
    ...(subresource === undefined ? {} : { subresource }),
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined ? {} : { name }),
  };
}

/**
 * Returns the name that `fieldSelector=metadata.name=X` pins, so that rules with resourceNames cover list and watch. It
 * must use the list's own parser, or a comma inside another value could pin a name here while the list selects everything.
 */
export function nameFromFieldSelector(query: URLSearchParams): string | undefined {
  try {
    return requiredValue(parseFieldSelector(query.get('fieldSelector') ?? ''), 'metadata.name');
  } catch {
    // A malformed selector pins nothing, and the list handler rejects it later.
    return undefined;
  }
}
