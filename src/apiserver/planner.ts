import type { ForecastWrite } from './admission/admission-rule.ts';
import type { AnswerPlan } from './handle-request.ts';

/** Predicts the effects of writes. This needs the planners of controllers and host agents, so the daemon provides it. */
export interface Planner {
  readonly answerPlan: AnswerPlan;
  readonly forecastWrite: ForecastWrite;
}
