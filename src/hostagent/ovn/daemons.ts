import { rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../base/clock.ts';
import { replaceFile } from '../../base/replace-file.ts';
import type { CommandRunner } from '../exec/command.ts';
import { findProgram } from '../exec/find-program.ts';
import { readText } from '../exec/read-text.ts';
import { findService, stopService, type Service } from '../exec/service.ts';

export interface OvnTools {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  /** OVN's own directory: databases, keys, sockets and logs. */
  readonly directory: string;
}

export interface Daemon {
  /** The base name of its files in the directory. */
  readonly name: string;
  readonly program: string;
  readonly args: readonly string[];
  /** The daemon is restarted when this revision, its arguments or its program change. */
  readonly revision?: string;
  /** The switch's run directory, if it is not OVN's. */
  readonly switchDirectory?: string;
}

/** ovn-controller has no option for its control socket, which is named after its PID. */
const controller = 'controller';
const logBytes = 10 * 2 ** 20;

/** Starts or restarts a daemon as needed, and returns its PID. Daemons outlive musterd, and are found by their PID files. */
export async function ensureDaemon(tools: OvnTools, daemon: Daemon, signal: AbortSignal): Promise<number> {
  const { commands, directory } = tools;
  const { name, args, revision, switchDirectory = directory } = daemon;
  const file = (ending: string): string => join(directory, `${name}.${ending}`);
  const program = await findProgram(daemon.program);
  const wanted = JSON.stringify([program, args, revision, switchDirectory]);
  const pid = await findDaemon(tools, name);
  if (pid !== undefined && (await readText(file('started'))) === wanted) {
    if (((await stat(file('log')).catch(() => undefined))?.size ?? 0) > logBytes) {
      await rename(file('log'), file('log.1'));
      await sendControlCommand(tools, name, ['vlog/reopen'], signal);
    }
    return pid;
  }
  await stopDaemon(tools, name, signal);
  await replaceFile(file('started'), wanted);
  const places = [`OVS_RUNDIR=${switchDirectory}`, `OVN_RUNDIR=${directory}`];
  // The monitor restarts the daemon after a crash, even while musterd is down.
  const manner = ['--detach', '--monitor', '-vconsole:err', '-vsyslog:off'];
  const files = [serviceOf(tools, name).mark, `--log-file=${file('log')}`];
  if (name !== controller) files.push(`--unixctl=${file('ctl')}`);
  const words = [...places, program?.path ?? daemon.program, ...manner, ...files, ...args];
  await commands.run({ program: 'env', args: words }, signal);
  return Number(await readText(file('pid')));
}

export async function findDaemon(tools: OvnTools, name: string): Promise<number | undefined> {
  return (await findService(serviceOf(tools, name)))?.pid;
}

export async function stopDaemon(tools: OvnTools, name: string, signal: AbortSignal): Promise<void> {
  const service = serviceOf(tools, name);
  await stopService(service, tools.clock, signal);
  await rm(service.pidFile, { force: true });
}

export function serviceOf({ directory }: OvnTools, name: string): Service {
  const pidFile = join(directory, `${name}.pid`);
  return { program: name, pidFile, mark: `--pidfile=${pidFile}` };
}

export async function sendControlCommand(
  tools: OvnTools,
  name: string,
  words: readonly string[],
  signal: AbortSignal,
): Promise<string> {
  const { commands, directory } = tools;
  const socket = name === controller ? `ovn-controller.${(await findDaemon(tools, name)) ?? 0}` : name;
  const args = ['--timeout=10', `--target=${join(directory, `${socket}.ctl`)}`, ...words];
  return commands.run({ program: 'ovs-appctl', args }, signal);
}
