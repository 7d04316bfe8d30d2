import { isDeepStrictEqual } from 'node:util';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import { instances } from '../../api/generated/resources.ts';
import { buildReplica, nameReplica } from '../../api/instance/instance-set.ts';
import { musterGroup, musterVersion } from '../../api/meta.ts';
import { checkRight } from '../authz/authorizer.ts';
import { instanceSetPrefix } from '../quota/prefixes.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import { valueAt } from '../../base/json-object.ts';
import type { AdmissionRule } from './admission-rule.ts';

const templatePath = ['spec', 'template'];
const highestOrdinal = 999;

/** A template is checked as the Instance that will be made of it, and takes the right to make one. */
export const admitInstanceSet: AdmissionRule = (
  { kind, place, user, object, stored },
  { authorizer, registry },
) => {
  if (kind.prefix !== instanceSetPrefix || object === undefined) return undefined;
  if (isDeepStrictEqual(valueAt(object, templatePath), valueAt(stored ?? {}, templatePath))) return undefined;
  const { name, namespace = '' } = place;
  checkRight(authorizer, user, { verb: 'create', group: musterGroup, resource: instances.plural, namespace });
  const schema = registry.find(musterGroup, musterVersion, instances.plural)?.schema;
  if (schema === undefined) throw forbiddenWrite(kind, name, 'Instances are not available yet');
  const set = object as unknown as InstanceSet; // validated before admission
  const { object: replica, unknownFields } = schema.prune({
    ...buildReplica(set, nameReplica(set, highestOrdinal)),
  });
  const causes = [
    ...unknownFields.map((field) => fieldCause.forbidden(field, 'an Instance has no such field')),
    // The controller would delete that instance with its own rights, and its disk with the next template.
    ...(valueAt(replica, ['spec', 'renamedFrom']) === undefined
      ? []
      : [fieldCause.forbidden('spec.renamedFrom', 'an InstanceSet cannot take over an existing instance')]),
    ...schema.validate(schema.applyDefaults(replica)),
  ].map(({ field = '', ...cause }) => ({
    ...cause,
    field: field === 'metadata.name' ? field : `spec.template.${field}`,
  }));
  if (causes.length > 0) throw invalidObject(kind.served, name, causes);
  return undefined;
};
