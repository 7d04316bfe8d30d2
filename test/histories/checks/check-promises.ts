import { formatTime } from '../history/format-script.ts';
import type { Recording, Violation } from '../record/recording.ts';

/** How long after its command a change may reach the observer. */
const observerLagMs = 2_000;
/** How long before a command the state that it has read may have been replaced. */
const requestMs = 30_000;

/** Guarantee 4: a command that reported success has had its effect, and one that was refused has changed nothing. */
export function checkPromises({ promises, observer, commands }: Recording): readonly Violation[] {
  return promises.flatMap(({ command, promised: { resource, name, isDone, isRequested } }): Violation[] => {
    const { text, outcome, startMs, endMs } = command;
    const states = observer.during(resource, name, startMs - observerLagMs, endMs + observerLagMs);
    const at = `"${text}" at ${formatTime(startMs)}`;
    if (outcome === 'succeeded' && !states.some(isDone))
      return [{ guarantee: 4, rule: 'no effect', message: `${at} succeeded without its effect` }];
    const isAlone = commands.every(
      (other) =>
        other === command ||
        !new RegExp(`\\b${name.split('.').at(-1)}\\b`).test(other.text) ||
        other.startMs > endMs + observerLagMs ||
        other.endMs < startMs - requestMs,
    );
    const [first, ...later] = states;
    if (outcome === 'refused' && isAlone && isRequested?.(first) === false && later.some(isRequested))
      return [
        {
          guarantee: 4,
          rule: 'refused change',
          message: `${at} was refused, but changed ${resource.kind} ${name}`,
        },
      ];
    return [];
  });
}
