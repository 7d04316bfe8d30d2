import type { Command } from '../record/recording.ts';
import type { Run } from './run.ts';

const heading = '# On three members with the objects of test/histories/scene.ts.';
const writeFunction = `write() { # appends a record to the log on each disk
  for name in $(kubectl get instances -o name); do
    muster exec "\${name#*/}" -- sh -c "for at in / /v? /data; do [ ! -d \\$at ] || echo $1 >>\\$at/log; done; sync"
  done
}`;

/** Prints a run as a shell script. A command that was still running when the next line began goes into the background. */
export function formatScript({ script }: Run): string {
  const lines = script.flatMap(({ atMs, text, command }, index) => {
    const nextMs = script[index + 1]?.atMs ?? Infinity;
    const isOverlapping = command !== undefined && command.endMs > nextMs;
    const idleMs = nextMs - (command === undefined || isOverlapping ? atMs : command.endMs);
    return [
      `${text}${isOverlapping ? ' &' : ''}${command === undefined ? '' : describeEnd(command)}`,
      ...(idleMs >= 50 && idleMs < Infinity
        ? [`sleep ${(idleMs / 1_000).toFixed(1)} # until ${formatTime(nextMs)}`]
        : []),
    ];
  });
  return [
    heading,
    ...(lines.some((line) => line.startsWith('write ')) ? [writeFunction] : []),
    ...lines,
  ].join('\n');
}

function describeEnd({ outcome, output, endMs }: Command): string {
  const lastLine = output.trim().split('\n').at(-1)?.slice(0, 300);
  return outcome === 'succeeded'
    ? ` # succeeded at ${formatTime(endMs)}`
    : ` # ${outcome} at ${formatTime(endMs)}: ${lastLine}`;
}

export function formatTime(atMs: number): string {
  return `${(atMs / 1_000).toFixed(1)} s`;
}
