import { cpus } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { timeoutMs, type Disks } from '../../systems/system.ts';

/** The only member of a system, which has the image. It ends with the guest. */
export interface LoneSystem {
  readonly instances: Disks;
  readonly volumes: Disks;
  addPool(name: string, driver: string): Promise<void>;
}

/** Of pools that lie in a file. */
export const poolSize = '4GiB';
export const memberLog = '/tmp/member.log';
const calmMs = 300;
const maxSettlingMs = 10_000;

export async function runScript(script: string): Promise<void> {
  await runCommand('sh', ['-ec', script], { timeoutMs });
}

/** There is one CPU, so whatever a system does after its answer would be charged to the other. */
export async function settle(): Promise<void> {
  await runScript('sync');
  const readIdleMs = (): number => cpus()[0]?.times.idle ?? 0;
  for (const untilMs = performance.now() + maxSettlingMs; performance.now() < untilMs;) {
    const beforeMs = readIdleMs();
    await delay(calmMs);
    if (readIdleMs() - beforeMs > 0.8 * calmMs) return;
  }
}
