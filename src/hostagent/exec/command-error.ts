import { basename } from 'node:path';
import type { BrokerResponse, CommandExit } from './broker-protocol.ts';
import {
  defaultOutputLimitBytes,
  defaultTimeoutMs,
  describeCommand,
  type Command,
  hasStallTimeout,
} from './command.ts';
import { HostError, type FailedCommand, type HostErrorCode } from './host-error.ts';

const lastLinesChars = 400;
/**
 * The C library's text for ENOSPC and EDQUOT, and that of ZFS. The programs in a pipeline have no exit code for them.
 * GNU tar names no cause if the space ends within a block.
 */
const noSpace = /No space left on device|(?:Disk|space) quota exceeded|Wrote only \d+ of \d+ bytes?/;
export const hungDeviceMessage = 'it is waiting for a disk or device that does not respond';

/** Returns undefined if the command succeeded. */
export function toCommandError(
  command: Command,
  { ending, isStuck, stderrTail }: Omit<BrokerResponse, 'id' | 'stdout'>,
): HostError | undefined {
  if (ending.kind === 'exited' && ending.exitCode === 0) return undefined;
  const [code, what] = explain(command, ending);
  const failed: FailedCommand = {
    command: describeCommand(command),
    stderrTail,
    ...(ending.kind === 'exited' ? { exitCode: ending.exitCode } : {}),
  };
  const said = summarizeStderr(stderrTail);
  const hangs = isStuck ? `, and cannot be killed: ${hungDeviceMessage}` : '';
  const doing = `running ${basename(command.program)} ${what}${hangs}${said === '' ? '' : `: ${said}`}`;
  return new HostError(isOutOfSpace(stderrTail) ? 'NoSpace' : code, doing, { failed });
}

export function isOutOfSpace(stderrTail: string): boolean {
  return noSpace.test(stderrTail);
}

function explain(command: Command, ending: CommandExit): readonly [HostErrorCode, string] {
  switch (ending.kind) {
    case 'exited':
      return ['CommandFailed', `failed with exit code ${ending.exitCode}`];
    case 'signalled':
      return ['CommandFailed', `was killed by ${ending.signal}`];
    case 'timedOut':
      return [
        'Timeout',
        `${hasStallTimeout(command) ? 'made no progress in' : 'took longer than'} ${command.timeoutMs ?? defaultTimeoutMs} ms`,
      ];
    case 'tooMuchOutput':
      return [
        'CommandFailed',
        `wrote more than ${command.outputLimitBytes ?? defaultOutputLimitBytes} bytes of output`,
      ];
    case 'killed':
    case 'gone':
      return ['CommandFailed', 'was cancelled'];
    case 'noInput':
      return ['CommandFailed', `could not start: its input cannot be opened: ${ending.message}`];
    case 'notStarted':
      return ending.code === 'ENOENT'
        ? ['NotFound', 'could not start: is it installed?']
        : ['CommandFailed', `could not start: ${ending.message}`];
  }
}

/**
 * Returns a program's error output as one line. On a full disk, a program such as `cp` repeats the error for each file, with
 * paths that mean nothing to the user.
 */
export function summarizeStderr(stderrTail: string): string {
  const [cause] = noSpace.exec(stderrTail) ?? [];
  if (cause !== undefined && stderrTail.includes('/'))
    return `${cause}; free some space, or enlarge the pool or disk`;
  const said = stderrTail.trim();
  // Truncation can cut a path in half. Drop that fragment, because it would escape the filter that hides host paths from
  // tenants.
  return (said.length > lastLinesChars ? said.slice(-lastLinesChars).replace(/^\S*\/\S*/, '') : said)
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean)
    .join('; ');
}
