import { events, secrets } from '../../api/builtin.ts';
import { notifiers } from '../../api/generated/resources.ts';
import { agentComponent, controllerComponent, manifestsComponent, systemNamespace } from '../../api/names.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import { requirePermission } from '../authz/authorizer.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { eventPrefix, prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { isClusterEvent, mayUseClusterEvents } from '../authz/cluster-events.ts';

const notifierPrefix = prefixOf(notifiers);
const ownNames = new Set(
  [agentComponent, controllerComponent, manifestsComponent, 'muster', 'musterd'].map(toLetters),
);

/** A Notifier sends its Secret and the Events of every namespace to a server that the writer chooses. */
export const admitNotifier: AdmissionRule = ({ kind, object, subresource, user }, { authorizer }) => {
  if (kind.prefix !== notifierPrefix || object === undefined || subresource !== undefined) return undefined;
  const name = asText(valueAt(object, ['spec', 'secretName']));
  requirePermission(authorizer, user, {
    verb: 'get',
    group: '',
    resource: secrets.plural,
    namespace: systemNamespace,
    name,
  });
  requirePermission(authorizer, user, { verb: 'list', group: '', resource: events.plural });
  return undefined;
};

/**
 * Keeps tenants from forging the Events that Notifiers and administrators trust: those from Muster's own components, and those
 * about the cluster itself, which are stored in the namespace `default`.
 */
export const admitSystemEvent: AdmissionRule = (
  { kind, place, object, stored, user },
  { authorizer, registry },
) => {
  if (kind.prefix !== eventPrefix || object === undefined) return undefined;
  const problem = findClaim(object, registry) ?? (stored && findClaim(stored, registry));
  if (problem === undefined) return undefined;
  if (mayUseClusterEvents(authorizer, user, 'create', '')) return undefined;
  throw forbiddenWrite(kind, place.name, problem);
};

function findClaim(event: JsonObject, registry: KindRegistry): string | undefined {
  const at = (...path: string[]): string => asText(valueAt(event, path));
  // kubectl shows the deprecated source instead of the reporting component.
  const reporters = [
    ...['reportingComponent', 'reportingController'].map((field) => at(field)),
    ...['source', 'deprecatedSource'].map((field) => at(field, 'component')),
  ];
  if (reporters.some(resemblesOwnComponent))
    return "the reporting component is one of Muster's own components; report under another name";
  return isClusterEvent(event, registry)
    ? 'an Event about an object of the whole cluster needs permission to create Events in all namespaces'
    : undefined;
}

/** Ignores case, blanks and punctuation, as a reader does. */
function resemblesOwnComponent(name: string): boolean {
  return ownNames.has(toLetters(name));
}

function toLetters(name: string): string {
  return name
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[^a-z0-9]/g, '');
}
