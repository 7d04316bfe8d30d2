import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';

/** Debian's tinyproxy. */
export interface Tinyproxy extends AsyncDisposable {
  readonly url: string;
  /** The request lines so far, such as "CONNECT images.test:443". */
  listRequests(): Promise<readonly string[]>;
}

export interface TinyproxyOptions {
  readonly address?: string;
  readonly login?: { readonly username: string; readonly password: string };
  /** Lines of an /etc/hosts that only the proxy sees, as in a network whose hosts cannot resolve outside names. */
  readonly hosts?: string;
}

export async function startTinyproxy(options: TinyproxyOptions = {}): Promise<Tinyproxy> {
  const { address = '127.0.0.1', login, hosts = '' } = options;
  const directory = await mkdtemp(join(tmpdir(), 'tinyproxy-'));
  const log = join(directory, 'log');
  const config = join(directory, 'config');
  const hostsFile = join(directory, 'hosts');
  const port = await findFreePort();
  const lines = [`Port ${port}`, `Listen ${address}`, `LogFile "${log}"`, 'LogLevel Info', 'Timeout 60'];
  if (login !== undefined) lines.push(`BasicAuth ${login.username} ${login.password}`);
  await writeFile(config, `${lines.join('\n')}\n`);
  await writeFile(hostsFile, `127.0.0.1 localhost\n${hosts}\n`);
  const script = 'mount --bind "$0" /etc/hosts && exec tinyproxy -d -c "$1"';
  const child = spawn('unshare', ['-m', 'sh', '-c', script, hostsFile, config], { stdio: 'inherit' });
  const ended = once(child, 'exit');
  const readLog = (): Promise<string> => readFile(log, 'utf8').catch(() => '');
  while (!(await readLog()).includes('Accepting connections')) {
    if (child.exitCode !== null) throw new Error(`tinyproxy did not start: ${await readLog()}`);
    await delay(20);
  }
  return {
    url: `http://${address}:${port}`,
    listRequests: async () =>
      [...(await readLog()).matchAll(/Request \(file descriptor \d+\): (\S+ \S+)/g)].map(
        ([, line = '']) => line,
      ),
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL');
      await ended;
      await rm(directory, { recursive: true });
    },
  };
}
