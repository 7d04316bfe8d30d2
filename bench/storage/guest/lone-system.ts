import { runCommand } from '../../../scripts/lab/run-command.ts';
import { patienceMs, type Disks } from '../../instances/system.ts';

/** The only member of a system, which has the image. It ends with the guest. */
export interface LoneSystem {
  readonly instances: Disks;
  readonly volumes: Disks;
  addPool(name: string, driver: string): Promise<void>;
}

/** Of pools that lie in a file. */
export const poolSize = '4GiB';

export async function runScript(script: string): Promise<void> {
  await runCommand('sh', ['-ec', script], { timeoutMs: patienceMs });
}
