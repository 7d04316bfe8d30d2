import { restartOnExit } from '../../runtime/restart-on-exit.ts';
import type { MemberContext } from './member-context.ts';

/** Works until the signal aborts. */
export type SupervisedTask = (signal: AbortSignal) => Promise<void>;

/** Runs every named part, and restarts any that exits. Resolves when all have stopped after the abort. */
export async function superviseAll(
  parts: Readonly<Record<string, SupervisedTask>>,
  context: Pick<MemberContext, 'clock' | 'logger' | 'random'>,
  signal: AbortSignal,
): Promise<void> {
  await Promise.all(Object.entries(parts).map(([name, run]) => restartOnExit(name, run, context, signal)));
}
