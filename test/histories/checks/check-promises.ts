import { formatTime } from '../history/format-script.ts';
import type { Command, Recording, Violation } from '../record/recording.ts';

/** How long after its command a change may reach the observer. */
export const observerLagMs = 2_000;
/** How long before a command the state that it has read may have been replaced. */
export const requestMs = 30_000;

/** Guarantee 4: a command that reported success has had its effect, and one that was refused has changed nothing. */
export function checkPromises(recording: Recording): readonly Violation[] {
  const { promises, observer } = recording;
  return promises.flatMap(({ command, promised: { resource, name, isDone, isRequested } }): Violation[] => {
    const { text, outcome, startMs, endMs } = command;
    const states = observer.during(resource, name, startMs - observerLagMs, endMs + observerLagMs);
    const at = `"${text}" at ${formatTime(startMs)}`;
    if (outcome === 'succeeded' && !states.some(isDone))
      return [{ guarantee: 4, rule: 'no effect', message: `${at} succeeded without its effect` }];
    const isAlone = isAloneOn(recording, command, name);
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

/** Whether no other command can have changed the object meanwhile. */
export function isAloneOn({ commands }: Recording, command: Command, name: string): boolean {
  return commands.every(
    (other) =>
      other === command ||
      !isAbout(other, name) ||
      other.startMs > command.endMs + observerLagMs ||
      other.endMs < command.startMs - requestMs,
  );
}

export function isAbout({ text }: Command, name: string): boolean {
  return new RegExp(`\\b${name.split('.').at(-1)}\\b`).test(text);
}
