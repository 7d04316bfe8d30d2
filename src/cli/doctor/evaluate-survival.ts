import { findCondition, type Conditioned } from '../../api/conditions.ts';
import { survivableCondition } from '../../api/healing/survivable.ts';
import { keyOf } from '../../api/resource.ts';
import { warning, type Finding } from './finding.ts';

/** Reports the instances and sets whose `spec.mustSurvive` is not met. */
export function evaluateSurvivable(object: Conditioned): readonly Finding[] {
  const said = findCondition(object.status, survivableCondition);
  return said?.status === 'False'
    ? [
        warning(
          `${object.kind} ${keyOf(object)}`,
          `would not survive: ${said.message}`,
          'muster explain loss',
        ),
      ]
    : [];
}
