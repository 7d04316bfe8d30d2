import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { HostError } from '../exec/host-error.ts';
import type { Session } from '../exec/session.ts';
import type { InstanceDriver } from '../instance/driver.ts';

type StateOf = (name: string) => 'Busy' | 'Ready' | undefined;

const notFound = 127;

/** A simulated instance has the programs `cat`, `true` and `false`. Its console and its port 80 echo their input. */
export function createSimSessions(
  stateOf: StateOf,
): Pick<InstanceDriver, 'connect' | 'console' | 'log' | 'open'> {
  const consoles = new Set<string>();
  const refuse = (name: string, signal: AbortSignal): void => {
    signal.throwIfAborted();
    const state = stateOf(name);
    if (state === undefined)
      throw new HostError('NotFound', `opening a session in ${name}: this member has no such instance`);
    if (state === 'Busy') throw new HostError('Busy', `opening a session in ${name}: it is not running`);
  };
  return {
    open: async (name, { words }, signal) => {
      refuse(name, signal);
      return Promise.resolve(openSession(words, signal));
    },
    connect: async (name, port, signal) => {
      refuse(name, signal);
      return Promise.resolve(port === 80 ? openSession(['cat'], signal) : undefined);
    },
    log: async (name, { isFollowed }, signal) => {
      if (stateOf(name) === undefined)
        throw new HostError('NotFound', `reading the log of ${name}: this member has no such instance`);
      return Promise.resolve(openSession([isFollowed ? 'cat' : 'true'], signal).stdout);
    },
    console: async (name, signal) => {
      refuse(name, signal);
      if (consoles.has(name)) throw new HostError('InUse', `attaching to the console of ${name}`);
      consoles.add(name);
      signal.addEventListener('abort', () => consoles.delete(name), { once: true });
      return Promise.resolve(openSession(['cat'], signal));
    },
  };
}

function openSession([program = 'cat']: readonly string[], signal: AbortSignal): Session {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const run = async (): Promise<number> => {
    if (program === 'cat') {
      stdin.pipe(stdout);
      await once(stdin, 'end', { signal }).catch(() => signal.throwIfAborted());
      return 0;
    }
    if (program !== 'true' && program !== 'false') stderr.write(`${program}: command not found\n`);
    stdout.end();
    return program === 'true' ? 0 : program === 'false' ? 1 : notFound;
  };
  const ended = run().finally(() => stderr.end());
  ended.catch(() => stdout.destroy());
  return { stdin, stdout, stderr, ended, resize: () => undefined, signal: () => undefined };
}
