import { useSignal } from '@preact/signals';

import type { UsageSample } from '../../src/api/cluster/usage-sample.ts';
import { formatCpu, formatSize, formatTime, formatSpan } from '../model/words.ts';

interface Measure {
  readonly title: string;
  readonly read: (sample: UsageSample) => number;
  readonly format: (value: number) => string;
  /** The minimum of the axis' upper bound, so that noise does not look like a peak. */
  readonly leastTop: number;
}

const perSecond = (bytes: number): string => `${formatSize(bytes)}/s`;
const measures: readonly Measure[] = [
  { title: 'CPU', read: (one) => one.cpuCount, format: formatCpu, leastTop: 0.5 },
  { title: 'Memory', read: (one) => one.memoryBytes, format: formatSize, leastTop: 2 ** 20 },
  {
    title: 'Disk I/O',
    read: ({ bytesPerSecond: one }) => one.read + one.written,
    format: perSecond,
    leastTop: 2 ** 16,
  },
  {
    title: 'Network',
    read: ({ bytesPerSecond: one }) => one.received + one.sent,
    format: perSecond,
    leastTop: 2 ** 13,
  },
];

const leastSpanMs = 600_000;
// Samples come once a minute. A longer gap than this means that nothing was running.
const gapMs = 150_000;

/** The last hour, oldest first. Pointing at one chart shows that moment in all. */
export function UsageCharts({ samples }: { readonly samples: readonly UsageSample[] }) {
  const pointed = useSignal<UsageSample | undefined>(undefined);
  const last = samples.at(-1);
  if (last === undefined) return <p class="muted">No usage data for the last hour.</p>;
  const spanMs = Math.max(last.atMs - (samples[0] ?? last).atMs, leastSpanMs);
  const xOf = ({ atMs }: UsageSample): number => 100 * (1 - (last.atMs - atMs) / spanMs);
  const shown = pointed.value ?? last;
  const point = ({ offsetX, currentTarget }: { offsetX: number; currentTarget: Element }): void => {
    const x = (100 * offsetX) / currentTarget.clientWidth;
    pointed.value = samples.reduce((best, one) =>
      Math.abs(xOf(one) - x) < Math.abs(xOf(best) - x) ? one : best,
    );
  };
  return (
    <div class="charts">
      {measures.map(({ title, read, format, leastTop }) => {
        const peak = Math.max(...samples.map(read));
        const top = leastTop * 2 ** Math.ceil(Math.log2(Math.max(peak / leastTop, 1)));
        const yOf = (sample: UsageSample): number => 40 * (1 - read(sample) / top);
        const runs = splitAtGaps(samples);
        const line = (run: readonly UsageSample[]): string =>
          run.map((one) => `${xOf(one)},${yOf(one)}`).join(' ');
        return (
          <figure key={title}>
            <figcaption>
              <span class="muted">{title}</span>
              <strong>{format(read(shown))}</strong>
            </figcaption>
            <div class="y-axis">
              {[top, top / 2, 0].map((value) => (
                <span>{value === 0 ? '0' : format(value)}</span>
              ))}
            </div>
            <svg
              viewBox="0 0 100 40"
              preserveAspectRatio="none"
              role="img"
              aria-label={`${title} in the last hour, peak ${format(peak)}`}
              onPointerMove={point}
              onPointerLeave={() => (pointed.value = undefined)}
            >
              <path class="grid-line" d="M0,0H100M0,20H100" />
              {runs.map((run) => (
                <>
                  <polygon points={`${xOf(run[0] ?? last)},40 ${line(run)} ${xOf(run.at(-1) ?? last)},40`} />
                  <polyline points={line(run)} />
                </>
              ))}
              <path class="chart-point" d={`M${xOf(shown)},${yOf(shown)}h0`} />
            </svg>
            <div class="x-axis">
              {[last.atMs - spanMs, last.atMs].map((atMs) => (
                <span>{formatTime(atMs).slice(0, 5)}</span>
              ))}
            </div>
            <p class="hint">
              {shown === last
                ? `Peak ${format(peak)} (last ${formatSpan(spanMs)})`
                : `At ${formatTime(shown.atMs)}`}
            </p>
          </figure>
        );
      })}
    </div>
  );
}

function splitAtGaps(samples: readonly UsageSample[]): readonly (readonly UsageSample[])[] {
  const runs: UsageSample[][] = [];
  for (const sample of samples) {
    const run = runs.at(-1);
    if (run !== undefined && sample.atMs - (run.at(-1)?.atMs ?? 0) <= gapMs) run.push(sample);
    else runs.push([sample]);
  }
  return runs;
}
