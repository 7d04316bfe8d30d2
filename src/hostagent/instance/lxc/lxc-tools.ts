import { readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { findReleaseRoot } from '../../../base/release-root.ts';
import { systemCodeOf } from '../../../base/system-code-of.ts';
import { defaultTimeoutMs, stallTimeoutMs, type CommandRunner } from '../../exec/command.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { parseLxcFailure, parseLxcInfo, type LxcInfo } from './lxc-output.ts';

/** Calls liblxc through `native/muster-lxc/muster-lxc.c`, and runs the other commands that containers need. */
export interface LxcTools {
  info(name: string, signal: AbortSignal): Promise<LxcInfo>;
  start(name: string, signal: AbortSignal, recordsExit?: boolean): Promise<LxcInfo>;
  /** Rejects if liblxc does not accept these lines of `raw.lxc`. */
  check(name: string, lines: string, signal: AbortSignal): Promise<void>;
  requestStop(name: string, signal: AbortSignal): Promise<void>;
  kill(name: string, signal: AbortSignal): Promise<void>;
  /** Allows a device, in the kernel's rule syntax, until the running container next boots. */
  allowDevice(name: string, rule: string, signal: AbortSignal): Promise<void>;
  removeLinks(links: readonly string[], signal: AbortSignal): Promise<void>;
  /** Returns the owning user and then the group of each directory. */
  readOwners(directories: readonly string[], signal: AbortSignal): Promise<readonly number[]>;
  /** Searches the owners, groups and ACLs of all files. IDs are counted from `base`. */
  findHighestId(rootfs: string, base: number, signal: AbortSignal): Promise<FileId>;
}

interface FileId {
  readonly id: number;
  readonly path: string;
}

const program = join(findReleaseRoot(import.meta.url), 'build', 'muster-lxc');
const startTimeoutMs = 60_000;
// The timeout of a kill. A container that has not exited by then is blocked on a hung disk, and the kill is retried
// later, so that it does not block other containers.
const killTimeoutMs = 15_000;
const logFileName = 'lxc.log';
/** Receives the error output of `plugDevices`. */
export const hotplugStderrFile = 'devices.log';
/** Written by the monitor of a container that was started with `recordsExit`. */
export const exitCodeFile = 'exit-code';

export function createLxcTools(commands: CommandRunner, lxcPath: string): LxcTools {
  const call = (verb: string, words: readonly string[], signal: AbortSignal, timeoutMs = defaultTimeoutMs) =>
    commands.run({ program, args: [verb, lxcPath, ...words], timeoutMs }, signal);

  return {
    info: async (name, signal) => parseLxcInfo(await call('state', [name], signal)),

    async start(name, signal, recordsExit = false) {
      const log = join(lxcPath, name, logFileName);
      await keepOneOlder(log);
      try {
        return parseLxcInfo(await call(recordsExit ? 'watch' : 'start', [name, log], signal, startTimeoutMs));
      } catch (error) {
        signal.throwIfAborted();
        throw await explainFailure(error, name, join(lxcPath, name));
      }
    },

    check: (name, lines, signal) => checkLines(commands, lxcPath, name, lines, signal),

    async requestStop(name, signal) {
      await call('halt', [name], signal);
    },

    async kill(name, signal) {
      await call('kill', [name], signal, killTimeoutMs);
    },

    async allowDevice(name, rule, signal) {
      await call('allow', [name, rule], signal);
    },

    async removeLinks(links, signal) {
      if (links.length === 0) return;
      const text = links.map((link) => `link delete dev ${link}\n`).join('');
      const args = ['-force', '-batch', '-'];
      await commands
        .run({ program: 'ip', args, input: { kind: 'text', text } }, signal)
        .catch((error: unknown) => {
          // Usually the links no longer exist, and ip then exits with an error.
          if (!isHostError(error, 'CommandFailed')) throw error;
        });
    },

    async readOwners(directories, signal) {
      const args = ['--format=%u\n%g', '--', ...directories];
      return (await commands.run({ program: 'stat', args }, signal)).trim().split('\n').map(Number);
    },

    async findHighestId(rootfs, base, signal) {
      const audit = { program: diskProgram, args: ['audit', rootfs, `${base}`], timeoutMs: stallTimeoutMs };
      const [, path = '/', id = 0] = /^id\n([^\n]*)\n(\d+)\n/.exec(await commands.run(audit, signal)) ?? [];
      return { id: Number(id), path };
    },
  };
}

async function checkLines(
  commands: CommandRunner,
  lxcPath: string,
  name: string,
  text: string,
  signal: AbortSignal,
): Promise<void> {
  const command = { program, args: ['check', lxcPath, name], input: { kind: 'text', text } } as const;
  const refused = (await commands.run(command, signal)).trim();
  if (refused !== '')
    throw new HostError(
      'NotSupported',
      `starting container ${name}: this host's LXC does not accept the key ${refused} of raw.lxc, or its value`,
    );
}

async function keepOneOlder(log: string): Promise<void> {
  try {
    await rename(log, `${log}.1`);
  } catch (error) {
    if (systemCodeOf(error) !== 'ENOENT') await rm(log, { force: true });
  }
}

async function explainFailure(error: unknown, name: string, directory: string): Promise<HostError> {
  const read = (file: string): Promise<string> => readFile(join(directory, file), 'utf8').catch(() => '');
  // The hook's own output is preferred, because liblxc logs only that a hook has failed.
  const reason = (await read(hotplugStderrFile)).trim() || parseLxcFailure(await read(logFileName));
  const doing = `starting container ${name}${reason === undefined ? '' : `: ${reason}`}`;
  return new HostError(isHostError(error) ? error.code : 'CommandFailed', doing, { cause: error });
}
