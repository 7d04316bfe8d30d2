import { refuseIfIsolated } from '../../base/isolation.ts';
import type { CommandRunner } from './command.ts';
import { HostError, isHostError } from './host-error.ts';

const timeoutMs = 50_000;

/** Runs a program and returns its exit code. The input may be secret and may be echoed, so no error quotes the output. */
export async function runHook(
  commands: CommandRunner,
  program: string,
  text: string,
  signal: AbortSignal,
  args: readonly string[] = [],
) {
  refuseIfIsolated(`run ${program}`);
  try {
    await commands.run({ program, args, input: { kind: 'text', text }, timeoutMs }, signal);
    return { exitCode: 0, stderr: '' };
  } catch (error) {
    if (!isHostError(error) || error.failed === undefined) throw error;
    const { exitCode, stderrTail: stderr } = error.failed;
    if (exitCode !== undefined) return { exitCode, stderr };
    throw stderr === ''
      ? error
      : new HostError(error.code, `running ${program}: it was killed before it responded`);
  }
}
