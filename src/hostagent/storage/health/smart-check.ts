import type { Clock } from '../../../base/clock.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { isHostError } from '../../exec/host-error.ts';

/** Returns the disks whose SMART status is failing. */
export type SmartCheck = (disks: readonly string[], signal: AbortSignal) => Promise<readonly string[]>;

const askEveryMs = 3_600_000;
const answerMs = 10_000;
const failingBit = 8; // a bit of smartctl's exit code

/** The last result is kept if a disk is in standby, lacks SMART or does not respond, or if smartctl is missing. */
export function createSmartCheck(commands: CommandRunner, clock: Clock): SmartCheck {
  const known = new Map<string, { readonly atMs: number; readonly isFailing: boolean }>();

  async function ask(disk: string, signal: AbortSignal): Promise<void> {
    const before = known.get(disk);
    if (before !== undefined && clock.monotonicMs() - before.atMs < askEveryMs) return;
    const command = {
      program: 'smartctl',
      args: ['--health', '--nocheck=standby', disk],
      timeoutMs: answerMs,
    };
    const isFailing = await commands.run(command, signal).then(
      () => false,
      (error: unknown) => {
        if (!isHostError(error)) throw error;
        return ((error.failed?.exitCode ?? 0) & failingBit) !== 0 || before?.isFailing === true;
      },
    );
    known.set(disk, { atMs: clock.monotonicMs(), isFailing });
  }

  return async (disks, signal) => {
    await Promise.all(disks.map((disk) => ask(disk, signal)));
    return disks.filter((disk) => known.get(disk)?.isFailing);
  };
}
