import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { provideImage } from '../../../scripts/demo/demo-lab.ts';
import { findDiskDirectory } from '../../../scripts/lab/find-disk-directory.ts';
import { listLoopDevicesBelow } from '../../../scripts/lab/loop-devices.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { cgroupSearch } from '../../../scripts/lab/find-cgroups.ts';
import type { AgentCommand } from './agent-process.ts';
import type { KillPoint } from './kill-points.ts';

/** A network namespace and a data directory for one test; everything in them goes with `dispose`. */
export interface TestHost {
  readonly namespace: string;
  readonly dataDir: string;
  readonly image: string;
  /** The same commands, run inside the namespace. */
  inside(commands: CommandRunner): CommandRunner;
  run(program: string, ...args: readonly string[]): string;
  /** One that kills itself at a point, if one is given. */
  startAgent(killPoint?: KillPoint): Promise<TestAgent>;
  /** What is still there of the product: processes, interfaces, cgroups, rules. Empty when it cleaned up. */
  findLeftovers(): readonly string[];
  dispose(): void;
}

export interface TestAgent {
  ask(command: AgentCommand): Promise<unknown>;
  /** As a crash: nothing of it gets to clean up. */
  kill(): Promise<void>;
  stop(): Promise<void>;
  readonly ended: Promise<void>;
  readonly pid: number;
}

const agentEntry = fileURLToPath(new URL('./agent-process.ts', import.meta.url));

export async function createTestHost(name: string): Promise<TestHost> {
  const namespace = `mt-${name}-${process.pid}`;
  const dataDir = mkdtempSync(join(findDiskDirectory(), `${namespace}-`));
  chmodSync(dataDir, 0o711);
  execFileSync('ip', ['netns', 'add', namespace]);
  const enter = `--net=/run/netns/${namespace}`;
  const run = (program: string, ...args: readonly string[]): string =>
    execFileSync('nsenter', [enter, program, ...args], { encoding: 'utf8' });
  run('ip', 'link', 'set', 'lo', 'up');
  const image = join(dataDir, 'import', 'default', 'busybox.tar.xz');
  await provideImage(dataDir);
  const children = new Set<ChildProcess>();

  return {
    namespace,
    dataDir,
    image,
    run,
    inside: (commands) => ({
      run: (command, signal) =>
        commands.run(
          { ...command, program: 'nsenter', args: [enter, command.program, ...command.args] },
          signal,
        ),
    }),

    async startAgent(killPoint) {
      const objects = join(dataDir, 'objects.json');
      const point = killPoint === undefined ? [] : [killPoint];
      const args = [enter, process.execPath, agentEntry, dataDir, objects, 'm1', ...point];
      const child = spawn('nsenter', args, { stdio: ['pipe', 'pipe', 'inherit'] });
      children.add(child);
      const lines = createInterface({ input: child.stdout });
      await nextLine(lines);
      const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
      // One question at a time: two that wait together would both take the first answer.
      let answered: Promise<unknown> = Promise.resolve();
      return {
        pid: child.pid ?? 0,
        async ask(command) {
          const line = answered.then(() => {
            child.stdin.write(`${JSON.stringify(command)}\n`);
            return nextLine(lines);
          });
          answered = line.catch(() => undefined);
          const { result, error } = JSON.parse(await line) as { result?: unknown; error?: string };
          if (error !== undefined) throw new Error(error);
          return result;
        },
        async kill() {
          child.kill('SIGKILL');
          await ended;
        },
        async stop() {
          child.stdin.end();
          await ended;
        },
        ended,
      };
    },

    findLeftovers: () => [
      ...processesOf(dataDir).map(({ pid, commandLine }) => `process ${pid} ${commandLine}`),
      ...run('ip', '-br', 'link')
        .split('\n')
        .filter((line) => line !== '' && !line.startsWith('lo ')),
      ...run('nft', 'list', 'tables')
        .split('\n')
        .filter((line) => line !== ''),
      ...cgroupsOf(join(dataDir, 'instances')),
    ],

    dispose() {
      for (const child of children) child.kill('SIGKILL');
      for (const { pid } of processesOf(dataDir)) killQuietly(pid);
      for (const device of listLoopDevicesBelow(dataDir)) spawnSync('losetup', ['--detach', device]);
      execFileSync('ip', ['netns', 'delete', namespace]);
      for (const path of cgroupsOf(join(dataDir, 'instances'))) removeCgroup(path);
      for (const mounted of mountsBelow(dataDir)) execFileSync('umount', ['-l', mounted]);
      rmSync(dataDir, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** Polls, and says what it last saw when it gives up. */
export async function eventually<T>(
  look: () => Promise<T> | T,
  isRight: (seen: T) => boolean,
  limitMs = 15_000,
): Promise<T> {
  const untilMs = performance.now() + limitMs;
  for (;;) {
    const seen = await look();
    if (isRight(seen)) return seen;
    if (performance.now() > untilMs)
      throw new Error(`gave up; last seen: ${JSON.stringify(seen, undefined, 1)}`);
    await delay(40);
  }
}

async function nextLine(lines: Interface): Promise<string> {
  return new Promise((resolve, reject) => {
    const end = (): void => {
      reject(new Error('the agent process ended'));
    };
    lines.once('close', end);
    lines.once('line', (line) => {
      lines.off('close', end);
      resolve(line);
    });
  });
}

/** Processes whose command line names the data directory, or that run in a container of it. */
function processesOf(dataDir: string): readonly { readonly pid: number; readonly commandLine: string }[] {
  const text = execFileSync('ps', ['-eo', 'pid=,args='], { encoding: 'utf8', maxBuffer: 16 * 1024 * 1024 });
  return text
    .split('\n')
    .map((line) => /^\s*(\d+) (.*)$/.exec(line))
    .filter((match) => match !== null)
    .map(([, pid, commandLine = '']) => ({ pid: Number(pid), commandLine }))
    .filter(({ commandLine }) => commandLine.includes(dataDir));
}

/** Of this host alone: others may run on the machine. */
function cgroupsOf(directory: string): readonly string[] {
  const { stdout } = spawnSync('find', cgroupSearch(directory), { encoding: 'utf8' });
  return stdout.split('\n').filter((path) => path !== '');
}

/** Of pools that nobody has deleted. */
function mountsBelow(dataDir: string): readonly string[] {
  return readFileSync('/proc/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '')
    .filter((mounted) => mounted.startsWith(`${dataDir}/`));
}

/** What ends at this moment still holds its own, which costs nothing. */
function removeCgroup(path: string): void {
  spawnSync('find', [path, '-depth', '-type', 'd', '-exec', 'rmdir', '{}', ';'], { stdio: 'ignore' });
}

function killQuietly(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has ended already.
  }
}
