import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { runCommand } from '../../scripts/lab/run-command.ts';

/** Answers how many milliseconds it took. */
export type TimedWork = () => Promise<number>;

type LogLine = Readonly<{ time: number; msg: string }> &
  Partial<Readonly<Record<'ms' | 'path' | 'program' | 'verb', string>>>;

const tracing = '/sys/kernel/tracing';
const execSwitch = `${tracing}/events/sched/sched_process_exec/enable`;

/** Prints the programs and writes that members with `--log-level debug` have logged during the work, each at its end. */
export async function printLogged(logFiles: readonly string[], work: TimedWork): Promise<number> {
  const sizes = logFiles.map((file) => statSync(file).size);
  const startMs = Date.now();
  const tookMs = await work();
  for (const [index, file] of logFiles.entries()) {
    const added = readFileSync(file).subarray(sizes[index]).toString();
    for (const line of added.match(/^\{.*\}$/gm) ?? []) {
      const { time, msg, program, verb, path: url = '', ms } = JSON.parse(line) as LogLine; // as pino writes it
      const what = program ?? (verb === undefined ? msg : `${verb} ${url}`);
      console.log(`  n${index + 1} at ${time - startMs} ms: ${what}${ms === undefined ? '' : ` (${ms} ms)`}`);
    }
  }
  return tookMs;
}

/** Prints each program that was started during the work, by either system. Only for the guest: it traces the whole kernel. */
export async function printStarted(work: TimedWork): Promise<number> {
  if (!existsSync(execSwitch)) await runCommand('mount', ['-t', 'tracefs', 'tracefs', tracing]);
  writeFileSync(`${tracing}/trace`, '');
  writeFileSync(execSwitch, '1');
  const tookMs = await work();
  writeFileSync(execSwitch, '0');
  const started = [...readFileSync(`${tracing}/trace`, 'utf8').matchAll(/filename=(\S+)/g)];
  console.log(
    `  ${started.length} programs: ${started.map(([, file = '']) => path.basename(file)).join(' ')}`,
  );
  return tookMs;
}
