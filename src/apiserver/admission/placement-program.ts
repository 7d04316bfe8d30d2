import type { ClusterSpec } from '../../api/generated/cluster.ts';
import { clusters } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { checkPlacementExpression } from '../cel/placement-expression.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

/** Reports errors in the placement program to its author, instead of on every instance later. */
export const admitPlacementProgram: AdmissionRule = ({ kind: { served }, object, place, subresource }) => {
  if (served.group !== musterGroup || served.plural !== clusters.plural || subresource !== undefined)
    return undefined;
  const { placement = {} } = (object?.['spec'] ?? {}) as ClusterSpec; // validated before admission
  const causes = (['filter', 'score'] as const).flatMap((role) =>
    (placement[`${role}s`] ?? []).flatMap(({ expression }, index) => {
      const checked = checkPlacementExpression(expression, role);
      return typeof checked === 'string'
        ? [fieldCause.invalid(`spec.placement.${role}s[${index}].expression`, expression, checked)]
        : [];
    }),
  );
  if (causes.length > 0) throw invalidObject(served, place.name, causes);
  return undefined;
};
