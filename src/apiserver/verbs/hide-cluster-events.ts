import type { JsonObject } from '../../base/json-object.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import { isClusterEvent, mayUseClusterEvents } from '../authz/cluster-events.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { eventPrefix, storageKey } from '../registry/storage-key.ts';
import type { ResourceContext } from './resource-context.ts';

/**
 * Keeps the Events about cluster-scoped objects from a user whose permission covers only their namespace. Refuses a request
 * that names one, and returns a context whose lists, watches and deletions of a collection leave them out.
 */
export function hideClusterEvents(
  { authorizer, registry, store }: Pick<WriteDeps, 'authorizer' | 'registry' | 'store'>,
  context: ResourceContext,
): ResourceContext {
  const {
    info: { group, name, namespace, verb },
    kind,
    user,
  } = context;
  if (kind.prefix !== eventPrefix || namespace === undefined) return context;
  // Decided for each Event, because the permission can be revoked during a watch.
  const isHidden = (event: JsonObject): boolean =>
    isClusterEvent(event, registry) && !mayUseClusterEvents(authorizer, user, verb, group);
  const entry = name === undefined ? undefined : store.get(storageKey(eventPrefix, { namespace, name }));
  if (entry === undefined || !isHidden(kind.codec.decode(entry))) return { ...context, isHidden };
  const problem = `an Event about an object of the whole cluster needs permission to ${verb} Events in all namespaces`;
  throw forbiddenWrite(kind, name ?? '', problem);
}
