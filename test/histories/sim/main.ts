// The process of a simulation: see `simulate.ts`. It takes a job as JSON, and prints one verdict per line.
import './install.ts';

import { readFileSync, writeSync } from 'node:fs';

import { loadActions, type History } from '../history/action.ts';
import { generateHistory } from '../history/generate.ts';
import { shrink } from '../history/shrink.ts';
import { createVerboseLogger } from './create-verbose-logger.ts';
import { installTerminals } from './run-cli.ts';
import type { Job } from './simulate.ts';
import { Simulation, type SimVerdict } from './simulation.ts';

const job = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')) as Job;
const actions = await loadActions();
installTerminals();
const simulation = new Simulation();
await simulation.prepare();
for (const [index, one] of job.histories.entries()) {
  if (index > 0 && process.uptime() > (job.seconds ?? Infinity)) break;
  const history = typeof one === 'number' ? generateHistory(actions, one) : one;
  const logger = job.isVerbose === true ? createVerboseLogger() : undefined;
  logger?.info({ seed: history.seed }, 'a history begins');
  const start = process.cpuUsage();
  const verdict = await simulation.run(actions, history, logger);
  const { user, system } = process.cpuUsage(start);
  const seconds = (user + system) / 1e6;
  writeSync(1, `${JSON.stringify({ ...(await shrinkFailure(verdict)), seconds })}\n`);
}
process.exit(0);

async function shrinkFailure(verdict: SimVerdict): Promise<SimVerdict> {
  const [first] = verdict.violations;
  if (first === undefined) return verdict;
  const endSeconds = process.uptime() + (job.shrinkSeconds ?? 0);
  let smallest = verdict;
  const fails = async (candidate: History): Promise<boolean> => {
    const next = await simulation.run(actions, candidate);
    const isSame = next.violations.some(({ rule }) => rule === first.rule);
    if (isSame) smallest = next;
    return isSame;
  };
  await shrink(verdict.history, fails, () => process.uptime() < endSeconds);
  return { ...smallest, reached: verdict.reached, counts: verdict.counts };
}
