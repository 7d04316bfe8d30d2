import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PassThrough, type Readable, type Writable } from 'node:stream';

/** The tar of this host: it keeps what it unpacks below its directory, whatever links are in the archive. */
export function startTar(args: readonly string[]): {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Rejects with what it said when it fails. */
  readonly ended: Promise<void>;
  /** Kills it. Its result is then ignored. */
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
  // Node throws away what nobody reads yet when a program ends.
  return { stdin: child.stdin, stdout: child.stdout.pipe(new PassThrough()), ended, cancel };
}
