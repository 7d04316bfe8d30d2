import { ScheduleError, parseInstanceSchedule } from '../../api/formats/schedule.ts';
import { instances, instanceSets, networks, profiles } from '../../api/generated/resources.ts';
import { parseRawIdmap } from '../../api/instance/raw-idmap.ts';
import { findRawDnsmasqProblem, findRawLxcProblem } from '../../api/instance/raw-lines.ts';
import { musterGroup } from '../../api/meta.ts';
import { valueAt } from '../../base/json-object.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule, ObjectRule } from './admission-rule.ts';

type Check = readonly [plural: string, field: string, findProblem: (text: string) => string | undefined];

const listRawChecks = (plural: string, spec: string): readonly Check[] => [
  [plural, `${spec}.raw.idmap`, (text) => parseRawIdmap(text).problem],
  [plural, `${spec}.raw.lxc`, findRawLxcProblem],
];

const checks: readonly Check[] = [
  ...listRawChecks(instances.plural, 'spec'),
  ...listRawChecks(profiles.plural, 'spec'),
  ...listRawChecks(instanceSets.plural, 'spec.template.spec'),
  [profiles.plural, 'spec.snapshots.schedule', findScheduleProblem],
  [networks.plural, 'spec.raw.dnsmasq', findRawDnsmasqProblem],
];

/** Validates the fields whose text has a syntax that a schema cannot express. */
export const admitSettingSyntax: ObjectRule = ({ kind: { served }, object, place }) => {
  if (served.group !== musterGroup) return undefined;
  const causes = checks.flatMap(([plural, field, findProblem]) => {
    const text = plural === served.plural ? valueAt(object, field.split('.')) : undefined;
    const problem = typeof text === 'string' ? findProblem(text) : undefined;
    return problem === undefined ? [] : [fieldCause.forbidden(field, problem)];
  });
  if (causes.length > 0) throw invalidObject(served, place.name, causes);
  return undefined;
};

function findScheduleProblem(schedule: string): string | undefined {
  try {
    parseInstanceSchedule(schedule, '');
    return undefined;
  } catch (error) {
    if (!(error instanceof ScheduleError)) throw error;
    return error.message;
  }
}

/**
 * A controller deletes an ephemeral instance with its own permissions, so making one ephemeral requires permission to
 * delete it.
 */
export const admitEphemeral: AdmissionRule = ({ kind, place, user, object, stored }, { authorizer }) => {
  if (kind.prefix !== instancePrefix || stored === undefined) return undefined;
  const [was, is] = [stored, object].map((one) => valueAt(one, ['spec', 'ephemeral']) === true);
  if (was === true || is !== true) return undefined;
  const { name, namespace = '' } = place;
  requirePermission(authorizer, user, {
    verb: 'delete',
    group: musterGroup,
    resource: instances.plural,
    namespace,
    name,
  });
  return undefined;
};
