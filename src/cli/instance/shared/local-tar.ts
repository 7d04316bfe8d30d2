import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PassThrough, type Readable, type Writable } from 'node:stream';

/** Starts this host's tar, which unpacks only below its directory, whatever links the archive contains. */
export function startTar(args: readonly string[]): {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Rejects if tar fails. Its own message goes to stderr. */
  readonly ended: Promise<void>;
  /** Kills tar, and ignores its exit status. */
  readonly cancel: () => void;
} {
  const child = spawn('tar', args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'close').then(([code]) => {
    if (code !== 0) throw new Error('tar failed; see its output above');
  });
  const cancel = (): void => {
    ended.catch(() => undefined);
    child.kill();
    child.stdout.destroy();
  };
  // The PassThrough is needed because Node discards unread output when a child exits.
  return { stdin: child.stdin, stdout: child.stdout.pipe(new PassThrough()), ended, cancel };
}
