import assert from 'node:assert/strict';
import type { CommandResult } from '../../scripts/lab/run-command.ts';
import { eventually } from '../../test/support/eventually.ts';

/** One end of a path: an address, and a way to run this machine's programs there. */
export interface End {
  readonly address: string;
  runOurs(...command: readonly string[]): Promise<CommandResult>;
}

export interface PathSample {
  readonly megabits: number;
  readonly roundTripUs: number;
}

interface IperfReport {
  readonly end: { readonly sum_received: { readonly bits_per_second: number } };
}

/** One TCP stream, and the median of a hundred pings. */
export async function measurePath(from: End, to: End, seconds: number): Promise<PathSample> {
  const run = async (end: End, line: string): Promise<string> => {
    const { code, stderr, stdout } = await end.runOurs(...line.split(' '));
    assert.equal(code, 0, `${line}: ${stderr}${stdout}`);
    return stdout;
  };
  await eventually(`answer of ${to.address}`, 60_000, () => run(from, `ping -c1 -W1 ${to.address}`));
  const pings = await run(from, `ping -c100 -i0.005 ${to.address}`);
  const times = [...pings.matchAll(/time=([\d.]+)/g)]
    .map(([, ms]) => Number(ms) * 1_000)
    .toSorted((a, b) => a - b);
  const [report] = await Promise.all([
    eventually('the other end', 10_000, () =>
      run(from, `iperf3 --json --time ${seconds} --client ${to.address}`).then(parseReport),
    ),
    run(to, `timeout ${seconds + 15} iperf3 --server --one-off`),
  ]);
  return { megabits: report / 1e6, roundTripUs: times[times.length >> 1] ?? NaN };
}

/** Throws where nobody listened yet, which iperf3 does not always say by its exit code. */
function parseReport(text: string): number {
  return (JSON.parse(text) as IperfReport).end.sum_received.bits_per_second; // iperf3's own form
}
