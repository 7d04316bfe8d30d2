import { readlink, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isAccessible } from '../../base/is-accessible.ts';
import { readText } from '../exec/read-text.ts';
import { findDaemon, ensureDaemon, type OvnTools } from './daemons.ts';

/** A running Open vSwitch. */
export interface Switch {
  /** The directory of its sockets. */
  readonly runDirectory: string;
  /** The host runs the switch, not Muster. */
  readonly isHosts: boolean;
  readonly datapathType: 'netdev' | 'system';
  /** The PID of ovs-vswitchd, which loses some state when it restarts. */
  readonly pid: number;
  /** Runs these ovs-vsctl commands in one transaction. */
  change(commands: readonly (readonly string[])[], signal: AbortSignal): Promise<string>;
  /** Returns the name and external_ids of each row in the table. */
  list(
    table: 'Bridge' | 'Open_vSwitch' | 'Port',
    signal: AbortSignal,
  ): Promise<readonly RowWithExternalIds[]>;
}

export interface RowWithExternalIds {
  readonly name: string;
  readonly marks: ReadonlyMap<string, string>;
}

export const integrationBridge = 'br-int';
export const switchDaemons = ['vswitchd', 'switch-database'];
export const hostsDirectory = '/run/openvswitch';

/**
 * Returns the PID of a daemon that the host's own services run. Ignores one in another network namespace, as on test hosts.
 */
export async function findHostDaemon(pidFile: string): Promise<number | undefined> {
  const pid = Number(await readText(pidFile));
  const [ours, its] = await Promise.all(
    ['self', pid].map((which) => readlink(`/proc/${which}/ns/net`).catch(() => undefined)),
  );
  return its !== undefined && its === ours ? pid : undefined;
}

/** Two switches cannot share the kernel's datapath, so the host's own is used if it runs. */
export async function findHostSwitch(tools: OvnTools, hasModule: boolean): Promise<Switch | undefined> {
  if ((await findDaemon(tools, 'vswitchd')) !== undefined) return undefined;
  const pid = await findHostDaemon(join(hostsDirectory, 'ovs-vswitchd.pid'));
  if (pid === undefined) return undefined;
  // Debian's unit starts the switch even if the kernel module is missing.
  const datapathType = hasModule ? 'system' : 'netdev';
  return describe(tools, { runDirectory: hostsDirectory, isHosts: true, datapathType, pid });
}

export async function ensureOwnSwitch(
  tools: OvnTools,
  hasModule: boolean,
  signal: AbortSignal,
): Promise<Switch> {
  const { commands, directory } = tools;
  const file = join(directory, 'switch.db');
  const socket = join(directory, 'db.sock');
  const schema = await findSchema('openvswitch/vswitch');
  const run = (program: string, ...args: string[]) => commands.run({ program, args }, signal);
  if (!(await isAccessible(file))) {
    await rm(`${file}.new`, { force: true });
    await run('ovsdb-tool', 'create', `${file}.new`, schema);
    await rename(`${file}.new`, file);
  }
  const former = await findDaemon(tools, 'switch-database');
  const server = {
    name: 'switch-database',
    program: 'ovsdb-server',
    args: [`--remote=punix:${socket}`, file],
  };
  if ((await ensureDaemon(tools, server, signal)) !== former) {
    if ((await run('ovsdb-client', 'needs-conversion', `unix:${socket}`, schema)).trim() === 'yes')
      await run('ovsdb-client', 'convert', `unix:${socket}`, schema);
    await run('ovs-vsctl', `--db=unix:${socket}`, '--no-wait', 'init');
  }
  const args = [...(hasModule ? [] : ['--disable-system']), `unix:${socket}`];
  const pid = await ensureDaemon(tools, { name: 'vswitchd', program: 'ovs-vswitchd', args }, signal);
  const datapathType = hasModule ? 'system' : 'netdev';
  return describe(tools, { runDirectory: directory, isHosts: false, datapathType, pid });
}

export async function findSchema(name: string): Promise<string> {
  const local = `/usr/local/share/${name}.ovsschema`;
  return (await isAccessible(local)) ? local : `/usr/share/${name}.ovsschema`;
}

interface Listing {
  readonly data: readonly (readonly [readonly ['map', readonly (readonly [string, string])[]], string?])[];
}

function describe({ commands: runner }: OvnTools, facts: Omit<Switch, 'change' | 'list'>): Switch {
  const options = [`--db=unix:${join(facts.runDirectory, 'db.sock')}`, '--timeout=20', '--format=json'];
  const change: Switch['change'] = (commands, signal) =>
    runner.run(
      { program: 'ovs-vsctl', args: [...options, ...commands.flatMap((one) => ['--', ...one])] },
      signal,
    );
  return {
    ...facts,
    change,
    async list(table, signal) {
      const columns = `--columns=external_ids${table === 'Open_vSwitch' ? '' : ',name'}`;
      const { data } = JSON.parse(await change([[columns, 'list', table]], signal)) as Listing; // ovs-vsctl's format
      return data.map(([[, marks], name = '']) => ({ name, marks: new Map(marks) }));
    },
  };
}

/** Formats external_ids for `set`. Values are quoted, because they contain colons and commas. */
export function formatExternalIds(marks: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(marks).map(([key, value]) => `external_ids:${key}=${JSON.stringify(value)}`);
}
