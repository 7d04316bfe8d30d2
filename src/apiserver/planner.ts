import type { PredictWriteWarnings } from './admission/admission-rule.ts';
import type { PlanRequestHandler } from './handle-request.ts';

/** Predicts the effects of writes. This needs the planners of controllers and host agents, so the daemon provides it. */
export interface Planner {
  readonly answerPlan: PlanRequestHandler;
  readonly forecastWrite: PredictWriteWarnings;
}
