// Events about cluster-scoped objects are stored in the namespace `default`, but do not belong to its tenant.
import { events } from '../../api/builtin.ts';
import { musterGroup } from '../../api/meta.ts';
import { asObject, asText, type JsonObject } from '../../base/json-object.ts';
import { memoize } from '../../base/memoize.ts';
import type { User } from '../authn/user.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { Authorizer } from './authorizer.ts';

/** By the kind in lower case: whether it is one of Muster's, or the view of one. */
const indexClusterKinds = memoize(
  (kinds: readonly ResourceKind[]): ReadonlyMap<string, boolean> =>
    new Map(
      kinds
        .filter(({ served }) => !served.namespaced)
        .map(({ served }) => [
          served.kind.toLowerCase(),
          served.group === musterGroup || served.view !== undefined,
        ]),
    ),
);

/** Takes an Event of either API group. */
export function isClusterEvent(event: JsonObject, registry: KindRegistry): boolean {
  const about = asObject(event['involvedObject'] ?? event['regarding']);
  const isOwnKind = indexClusterKinds(registry.list()).get(asText(about['kind']).toLowerCase());
  if (isOwnKind === undefined) return false;
  if (asText(about['namespace']) === '') return true;
  // Readers take it for an Event about Muster's object even with a namespace, unless it names another API group.
  const apiVersion = asText(about['apiVersion']);
  return isOwnKind && (!apiVersion.includes('/') || apiVersion.startsWith(`${musterGroup}/`));
}

/** Whether the user has this verb on the Events of all namespaces, which those about the cluster require. */
export function mayUseClusterEvents(
  authorizer: Authorizer,
  user: User,
  verb: string,
  group: string,
): boolean {
  return authorizer.decide(user, { verb, group, resource: events.plural }).isAllowed;
}
