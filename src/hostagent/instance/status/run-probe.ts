import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import type { InstanceDriver } from '../driver.ts';

export const probeTimeoutMs = 10_000;
const keptBytes = 4_096;

/** Runs a command as root in the instance, and returns its exit code. Rejects if it hangs or cannot be run. */
export async function runProbe(
  clock: Clock,
  driver: Pick<InstanceDriver, 'open'>,
  name: string,
  { command, subject }: { readonly command: readonly string[]; readonly subject: string },
): Promise<number> {
  using deadline = createDeadline(clock, probeTimeoutMs, `probing ${name}`);
  const session = await driver.open(
    name,
    { words: command, environment: {}, user: 0, group: 0 },
    deadline.signal,
  );
  session.stdin.end();
  let output = Buffer.alloc(0);
  for (const stream of [session.stdout, session.stderr])
    stream.on(
      'data',
      (chunk: Buffer) => (output = Buffer.concat([output, chunk.subarray(-keptBytes)]).subarray(-keptBytes)),
    );
  let code: number | undefined;
  try {
    return (code = await session.ended);
  } finally {
    const outcome = code === undefined ? 'did not exit in time' : `exited with code ${code}`;
    // Read later, because the last output can follow the exit.
    const head = `${formatTimestamp(clock.now())} ${command[0] ?? ''} ${outcome}\n`;
    if (code !== 0)
      failedProbesOf(driver).set(name, {
        ...failedProbesOf(driver).get(name),
        [subject]: () => head + output.toString(),
      });
  }
}

/** The last failure of each of an instance's probes, with the end of its output. That may hold secrets, so it is only in memory. */
type FailedProbes = Map<string, Readonly<Record<string, () => string>>>;

const byDriver = new WeakMap<object, FailedProbes>();

export function failedProbesOf(driver: Pick<InstanceDriver, 'open'>): FailedProbes {
  const probes: FailedProbes = byDriver.get(driver) ?? new Map<string, never>();
  byDriver.set(driver, probes);
  return probes;
}
