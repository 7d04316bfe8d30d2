import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, openSync } from 'node:fs';
import path from 'node:path';
import type { StatusCause } from '../../api/api-error.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { findReleaseRoot } from '../../base/release-root.ts';

/** Runs `musterd` of the same release as this program. */
export interface Daemon {
  /** Runs musterd to completion, showing only its stderr. Rejects if it fails. */
  run(args: readonly string[], input?: string): Promise<void>;
  /** Starts the member as a daemon, and returns how it was started. */
  start(dataDir: string): Promise<string>;
}

const validateMs = 120_000;
const unit = 'muster.service';
const dataDirOfUnit = '/var/lib/muster';

export function findDaemon(): Daemon {
  const [program, ...first] = musterdCommand();
  return {
    async run(args, input = '') {
      const child = spawn(program, [...first, ...args], { stdio: ['pipe', 'ignore', 'inherit'] });
      // If musterd exits early, it prints the cause itself.
      child.stdin.on('error', () => undefined);
      child.stdin.end(input);
      const [code] = (await once(child, 'exit')) as [number | null];
      if (code !== 0) throw new Error(`musterd ${args[0] ?? ''} failed; see its output above`);
    },

    async start(dataDir) {
      if (path.resolve(dataDir) === dataDirOfUnit && (await hasUnit())) {
        await runQuietly('systemctl', ['enable', '--now', unit]);
        return `started by systemd; "journalctl -u muster" shows its log`;
      }
      const logFile = path.join(dataDir, 'musterd.log');
      const log = openSync(logFile, 'a', 0o600);
      // musterd gets its own session, so that the member outlives this terminal.
      const child = spawn(program, [...first, 'run', '--data-dir', dataDir], {
        detached: true,
        stdio: ['ignore', log, log],
      });
      child.unref();
      return `started as process ${String(child.pid)}; its log is ${logFile}`;
    },
  };
}

/** Returns each object's validation errors in a new cluster. Runs musterd, which has the schemas and the rules. */
export function validateOffline(objects: readonly KubernetesObject[]): readonly (readonly StatusCause[])[] {
  const [program, ...first] = musterdCommand();
  const options = {
    input: JSON.stringify(objects),
    encoding: 'utf8',
    timeout: validateMs,
    maxBuffer: Infinity,
  } as const;
  return JSON.parse(execFileSync(program, [...first, 'validate'], options)) as StatusCause[][]; // musterd is of the same release
}

/** Returns the command that runs musterd: the built program if it exists, and otherwise the source. */
function musterdCommand(): readonly [string, ...string[]] {
  const root = findReleaseRoot(import.meta.url);
  const installed = path.join(root, 'build', 'bin', 'musterd');
  if (existsSync(installed)) return [installed];
  return [process.execPath, path.join(root, 'src', 'daemon', 'main.ts')];
}

async function hasUnit(): Promise<boolean> {
  if (!existsSync('/run/systemd/system')) return false;
  return runQuietly('systemctl', ['cat', unit]).then(
    () => true,
    () => false,
  );
}

async function runQuietly(program: string, args: readonly string[]): Promise<void> {
  const child = spawn(program, args, { stdio: 'ignore' });
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} failed with exit code ${String(code)}`);
}
