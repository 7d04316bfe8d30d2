import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { copyFile, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import {
  identifyProcess,
  isAlive,
  waitUntilGone,
  type ProcessIdentity,
} from '../../../scripts/lab/processes.ts';
import { runCommand, tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { setTimeout as delay } from 'node:timers/promises';

interface RunOptions {
  readonly input?: string;
  readonly timeoutMs?: number;
}

const runMs = 180_000;
const bootMs = 120_000;
const scriptOf = (name: string) => path.join(import.meta.dirname, name);

/** A Debian with systemd as its first process. All that is known of it is in its directory, and it outlives whoever booted it. */
export class BareHost {
  readonly name: string;
  readonly address: string;
  readonly directory: string;

  constructor(directory: string, address: string) {
    this.name = path.basename(directory);
    this.address = address;
    this.directory = directory;
  }

  /** The words that run a command on it. */
  enter(...command: readonly string[]): readonly [string, ...string[]] {
    return ['sh', scriptOf('enter-host.sh'), this.directory, ...command];
  }

  /** A script for bash, which ends at the first command that fails; answers what it printed. */
  async run(script: string, options: RunOptions = {}): Promise<string> {
    const { code, stdout, stderr } = await this.try(script, options);
    if (code !== 0) throw new Error(`on ${this.name}, with code ${code}: ${script}\n${stdout}${stderr}`);
    return stdout;
  }

  try(script: string, options: RunOptions = {}): Promise<CommandResult> {
    const [program, ...args] = this.enter('bash', '-eo', 'pipefail', '-c', script);
    return tryCommand(program, args, { timeoutMs: runMs, ...options });
  }

  /** To kill the answer does not end the script: that ends by itself, by its input, or with the host. */
  spawn(script: string): ChildProcessWithoutNullStreams {
    const [program, ...args] = this.enter('bash', '-eo', 'pipefail', '-c', script);
    return spawn(program, args);
  }

  /** Copies a file of the machine to where all hosts of the set see it; answers its name there. */
  async share(file: string): Promise<string> {
    const shared = path.join(this.directory, '..', 'shared', path.basename(file));
    // Another host may be reading an earlier copy.
    await copyFile(file, `${shared}.${this.name}`);
    await rename(`${shared}.${this.name}`, shared);
    return path.join('/mnt', path.basename(file));
  }

  /** Installs or upgrades by apt, also to the version that is there. */
  async install(packages: readonly string[]): Promise<string> {
    const files = await Promise.all(packages.map((file) => this.share(file)));
    return this.run(
      `apt-get install -y --reinstall --allow-downgrades --no-install-recommends ${files.join(' ')} 2>&1`,
    );
  }

  /** Its loop devices, which it also has as `/dev/disk/by-id/NAME-disk-1` and so on. */
  async listDisks(): Promise<readonly string[]> {
    const names = (await readdir(this.directory)).filter((name) => name.endsWith('.device')).toSorted();
    return Promise.all(
      names.map(async (name) => (await readFile(path.join(this.directory, name), 'utf8')).trim()),
    );
  }

  async boot(): Promise<void> {
    if ((await this.findHardware()) !== undefined) throw new Error(`${this.name} is up already`);
    const log = openSync(path.join(this.directory, 'console.log'), 'a');
    const child = spawn('sh', [scriptOf('run-host.sh'), this.directory], {
      detached: true,
      stdio: ['ignore', log, log],
    });
    child.unref();
    closeSync(log);
    await writeFile(this.hardwareFile, JSON.stringify((await identifyProcess(child.pid ?? 0)) ?? {}));
    await this.waitUntilUp();
  }

  /** Until systemd has started what it starts; units that failed do not count against it. */
  async waitUntilUp(): Promise<void> {
    const end = Date.now() + bootMs;
    while (Date.now() < end && (await this.findHardware()) !== undefined) {
      if (/^(running|degraded)/.test((await this.try('systemctl is-system-running')).stdout)) return;
      await delay(200);
    }
    const said = await readFile(path.join(this.directory, 'console.log'), 'utf8');
    throw new Error(`${this.name} has not come up:\n${said.slice(-2_000)}`);
  }

  /** All of its processes are killed at once. What they have written stays, also what they had not synced. */
  async powerOff(): Promise<void> {
    const hardware = await this.findHardware();
    if (hardware === undefined) return;
    // Those that it has made itself would outlast it; marked so, the kernel frees them with their last user.
    const own = await this.listDisks();
    const { stdout } = await this.try(`grep -o '^/dev/loop[0-9]*' /proc/self/mounts`);
    for (const device of new Set(stdout.split('\n').filter((one) => one !== '' && !own.includes(one))))
      await tryCommand('losetup', ['--detach', device]);
    // More than once: it may be between two boots.
    for (let round = 0; round < 60; round += 1) {
      await runCommand('sh', ['-c', killScript, 'kill', this.directory]);
      if (await waitUntilGone(hardware, 1_000)) return rm(this.hardwareFile);
    }
    throw new Error(`${this.name} does not end; see what is left in ${this.directory}/cgroups`);
  }

  private get hardwareFile(): string {
    return path.join(this.directory, 'hardware.json');
  }

  private async findHardware(): Promise<ProcessIdentity | undefined> {
    const text = await readFile(this.hardwareFile, 'utf8').catch(() => undefined);
    const identity = text === undefined ? undefined : (JSON.parse(text) as ProcessIdentity); // written by `boot`
    return identity?.startTicks !== undefined && (await isAlive(identity)) ? identity : undefined;
  }
}

// With cgroup v1 a frozen process outlasts SIGKILL.
const killScript = `
  first=$(pgrep -P "$(cat "$1/parent")") || exit 0
  kill -KILL $first
  find $(cat "$1/cgroups") -name freezer.state | while read -r state; do echo THAWED >"$state"; done
  exit 0`;
