import { events, secrets } from '../../api/builtin.ts';
import * as resources from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { agentComponent, controllerComponent, manifestsComponent, systemNamespace } from '../../api/names.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { eventPrefix, prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';

const notifierPrefix = prefixOf(resources.notifiers);
const ownNames = new Set(
  [agentComponent, controllerComponent, manifestsComponent, 'muster', 'musterd'].map(toLetters),
);
const clusterKinds = new Set([
  'node',
  ...Object.values(resources).flatMap(({ kind, namespaced }) => (namespaced ? [] : kind.toLowerCase())),
]);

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
export const admitSystemEvent: AdmissionRule = ({ kind, place, object, stored, user }, { authorizer }) => {
  if (kind.prefix !== eventPrefix || object === undefined) return undefined;
  const problem = findClaim(object) ?? (stored && findClaim(stored));
  if (problem === undefined) return undefined;
  if (authorizer.decide(user, { verb: 'create', group: '', resource: events.plural }).isAllowed)
    return undefined;
  throw forbiddenWrite(kind, place.name, problem);
};

function findClaim(event: JsonObject): string | undefined {
  const at = (...path: string[]): string => asText(valueAt(event, path));
  // kubectl shows the deprecated source instead of the reporting component.
  const reporters = [
    ...['reportingComponent', 'reportingController'].map((field) => at(field)),
    ...['source', 'deprecatedSource'].map((field) => at(field, 'component')),
  ];
  if (reporters.some(resemblesOwnComponent))
    return "the reporting component is one of Muster's own components; report under another name";
  const kind = (at('involvedObject', 'kind') || at('regarding', 'kind')).toLowerCase();
  const apiVersion = at('involvedObject', 'apiVersion') || at('regarding', 'apiVersion');
  const isOtherGroup = apiVersion.includes('/') && !apiVersion.startsWith(`${musterGroup}/`);
  const isOwnKind = !isOtherGroup || at('involvedObject', 'namespace') + at('regarding', 'namespace') === '';
  return isOwnKind && clusterKinds.has(kind)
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
