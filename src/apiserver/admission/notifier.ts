import { events, secrets } from '../../api/builtin.ts';
import { notifiers } from '../../api/generated/resources.ts';
import { isOwnComponent, systemNamespace } from '../../api/names.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import { checkRight } from '../authz/authorizer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { eventPrefix, prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';

const notifierPrefix = prefixOf(notifiers);

/** A Notifier sends its Secret and the Events of every namespace to a server that the writer chooses. */
export const admitNotifier: AdmissionRule = ({ kind, object, subresource, user }, { authorizer }) => {
  if (kind.prefix !== notifierPrefix || object === undefined || subresource !== undefined) return undefined;
  const name = asText(valueAt(object, ['spec', 'secretName']));
  checkRight(authorizer, user, {
    verb: 'get',
    group: '',
    resource: secrets.plural,
    namespace: systemNamespace,
    name,
  });
  checkRight(authorizer, user, { verb: 'list', group: '', resource: events.plural });
  return undefined;
};

/**
 * Notifiers trust Events from Muster's own components. Those about a Member are in the namespace `default`, which may have
 * a tenant.
 */
export const admitOwnEvent: AdmissionRule = ({ kind, place, object, stored, user }, { authorizer }) => {
  if (kind.prefix !== eventPrefix || object === undefined || ![object, stored].some(isOwnEvent))
    return undefined;
  if (authorizer.decide(user, { verb: 'create', group: '', resource: events.plural }).isAllowed)
    return undefined;
  const problem = "the reporting component is one of Muster's own components; report under another name";
  throw forbiddenWrite(kind, place.name, problem);
};

function isOwnEvent(event: JsonObject | undefined): boolean {
  return isOwnComponent(event?.['reportingComponent'] ?? event?.['reportingController']);
}
