import { hasFeature } from '../../../api/cluster/features.ts';
import { degradedCondition, findCondition } from '../../../api/conditions.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { servingCondition } from '../../../api/report-condition.ts';
import { setAgentCondition } from '../../shared/agent-tools.ts';
import type { PickTools } from '../instance-tools.ts';
import { hostNameOf } from '../../shared/instance-names.ts';
import type { InstanceReconcileState } from '../reconcile-state.ts';

/** Sets `Degraded`, which is absent while the instance has no trouble. */
export function reportHealthProblems(
  { clock, health }: PickTools<'clock' | 'health'>,
  pass: InstanceReconcileState,
  draft: Instance,
): void {
  const status = (draft.status ??= {});
  const troubles = health.follow(pass.hostName, pass.observed);
  // After a restart of musterd, the condition of the same run stays until the first check.
  if (troubles === undefined && status.pid === pass.stored.status?.pid) return;
  const [first] = troubles ?? [];
  // A member of an earlier release would leave the condition stale after the instance moved there.
  if (first === undefined || !hasFeature(pass.world, 'degradedCondition')) {
    status.conditions = status.conditions?.filter(({ type }) => type !== degradedCondition);
    return;
  }
  const message = troubles?.map((one) => one.message).join('. ') ?? '';
  setAgentCondition(
    draft,
    status,
    degradedCondition,
    { status: 'True', reason: first.reason, message },
    clock.now(),
  );
}

/** The reasons of `Serving` that a stop or a freeze has, which have Events of their own. */
const requested: ReadonlySet<string> = new Set(['Draining', 'Frozen', 'Stopping']);

/** Records an Event when a running instance stops serving, and when it serves again. */
export function recordReadinessEvent(
  { events, health }: PickTools<'events' | 'health'>,
  before: Instance,
  after: Instance,
): void {
  const [was, is] = [before, after].map(({ status }) => findCondition(status, servingCondition));
  if (is === undefined || is.status === was?.status || after.status?.pid !== before.status?.pid) return;
  if (was?.status === 'True' && !requested.has(is.reason)) {
    health.noteOutage(hostNameOf(after), true);
    events.record(after, 'Warning', 'NotServing', is.message);
  } else if (is.status === 'True' && health.noteOutage(hostNameOf(after), false))
    events.record(after, 'Normal', servingCondition, 'serves again');
}
