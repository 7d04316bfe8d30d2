import { join } from 'node:path';
import type { Clock } from '../../base/clock.ts';
import type { CommandRunner } from '../exec/command.ts';
import { configFileOf } from '../storage/ceph/format-config.ts';

export interface CephTools {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  /** Ceph's own directory: configuration, keys, sockets, logs and monitor data. */
  readonly directory: string;
}

const connectSeconds = 15;
const answerMs = 60_000;
const formatMs = 5 * 60_000;

/** Runs a `ceph` command as the administrator, and returns its output. */
export function runCephCommand(
  { commands, directory }: CephTools,
  words: readonly string[],
  signal: AbortSignal,
  text = '',
): Promise<string> {
  const args = ['--conf', configFileOf(directory), `--connect-timeout=${connectSeconds}`, ...words];
  const limits = { timeoutMs: answerMs, outputLimitBytes: 64 * 2 ** 20 };
  return commands.run({ program: 'ceph', args, input: { kind: 'text', text }, ...limits }, signal);
}

export async function runCephCommandJson<Answer>(
  tools: CephTools,
  words: readonly string[],
  signal: AbortSignal,
): Promise<Answer> {
  return JSON.parse(await runCephCommand(tools, [...words, '--format=json'], signal)) as Answer; // Ceph's stable format
}

/** Runs a Ceph program that works only on this host's files, without contacting the monitors. */
export async function runOfflineCephTool(
  { commands, directory }: CephTools,
  program: string,
  args: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const all = [`--conf=${configFileOf(directory)}`, '--no-mon-config', ...args];
  await commands.run({ program, args: all, timeoutMs: formatMs }, signal);
}

export function pathInCephDirectory({ directory }: CephTools, ...names: readonly string[]): string {
  return join(directory, ...names);
}
