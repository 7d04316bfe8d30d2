import { isDeepStrictEqual } from 'node:util';
import { forceStopAnnotation } from '../../api/instance/force-stop.ts';
import { instances } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { isPathAttributes, type Attributes } from '../authz/policy-rule.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { asObject, type JsonObject } from '../../base/json-object.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { autostartAnnotation, exitAnnotation } from '../../api/instance/should-run.ts';

const stateFields = ['running', 'frozen', 'statefulStop'];

/**
 * Starting and stopping change the spec, and RBAC has no field-level rules. So permission to patch `instances/state` admits
 * a patch of the Instance, which `admitStateChange` limits to the state fields. Returns undefined for any other request.
 */
export function asStateChange(attributes: Attributes): Attributes | undefined {
  if (isPathAttributes(attributes)) return undefined;
  const { verb, group, resource, subresource } = attributes;
  const isPatch = verb === 'patch' && group === musterGroup && resource === instances.plural;
  return isPatch && subresource === undefined ? { ...attributes, subresource: 'state' } : undefined;
}

export const admitStateChange: AdmissionRule = (request, { authorizer }) => {
  const { kind, place, subresource, user, object, stored } = request;
  if (kind.prefix !== instancePrefix || subresource !== undefined) return undefined;
  if (object === undefined || stored === undefined) return undefined;
  const { name, namespace = '' } = place;
  const may = (verb: string): boolean =>
    authorizer.decide(user, { verb, group: musterGroup, resource: instances.plural, namespace, name })
      .isAllowed;
  if (may('patch') || may('update') || isDeepStrictEqual(withoutState(object), withoutState(stored)))
    return undefined;
  const fields = stateFields.map((field) => `spec.${field}`).join(', ');
  throw forbiddenWrite(kind, name, `User "${user.name}" may only start and stop it (${fields})`);
};

function withoutState(object: JsonObject): object {
  const { annotations, labels, finalizers, ownerReferences } = metadataOf(object);
  return {
    labels,
    finalizers,
    ownerReferences,
    annotations: omit(annotations ?? {}, [forceStopAnnotation, autostartAnnotation, exitAnnotation]),
    spec: omit(asObject(object['spec']), stateFields),
  };
}

function omit(object: object, keys: readonly string[]): object {
  return Object.fromEntries(Object.entries(object).filter(([key]) => !keys.includes(key)));
}
