import { isDeepStrictEqual } from 'node:util';

import { applyMergePatch } from '../../../src/base/merge-patch.ts';
import { formatTime } from '../history/format-script.ts';
import type { Recording, Violation } from '../record/recording.ts';
import { isAbout, observerLagMs, requestMs } from './check-promises.ts';

/** Guarantee 4 again: under manifests, the effect of a command is still there when the next command about that object begins, or at the end. */
export function checkLasting({ lasting, commands, disasters, observer }: Recording): readonly Violation[] {
  return lasting.flatMap(({ command, resource, name, patch }) => {
    const others = commands.filter(
      (other) =>
        other !== command &&
        (isAbout(other, name) || (resource.kind === 'Member' && isAbout(other, 'upgrade'))) &&
        other.endMs + (other.outcome === 'unknown' ? requestMs : 0) >= command.startMs,
    );
    const untilMs = Math.min(
      ...[...others, ...disasters.filter(({ endMs }) => endMs >= command.startMs)].map((one) => one.startMs),
    );
    if (command.outcome !== 'succeeded' || untilMs < command.endMs + observerLagMs) return [];
    const last = observer.during(resource, name, command.endMs, untilMs - 1).at(-1);
    const holds =
      patch === null
        ? last === undefined || last.metadata.deletionTimestamp !== undefined
        : isDeepStrictEqual(applyMergePatch(last, patch), last);
    const message = `"${command.text}" at ${formatTime(command.startMs)} succeeded, and was undone later`;
    return holds ? [] : { guarantee: 4, rule: 'undone', message };
  });
}
