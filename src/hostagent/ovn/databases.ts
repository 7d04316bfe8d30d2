import { mkdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClusterStatusOvnDatabase } from '../../api/generated/cluster.ts';
import type { MemberStatusOvnDatabase } from '../../api/generated/member.ts';
import { formatRemote, ovnDatabases, type OvnDatabase } from '../../api/network/ovn.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { readText } from '../exec/read-text.ts';
import type { TlsFiles } from './credentials.ts';
import { sendControlCommand, findDaemon, ensureDaemon, stopDaemon, type OvnTools } from './daemons.ts';
import { findSchema } from './open-switch.ts';

export interface DesiredDatabase {
  readonly id: string;
  readonly own: ClusterStatusOvnDatabase;
  /** The addresses of all members that should run the databases. */
  readonly addresses: readonly string[];
  readonly retired: readonly string[];
  readonly tls: TlsFiles;
}

const both: readonly OvnDatabase[] = ['northbound', 'southbound'];
const schemaFiles = { northbound: 'ovn/ovn-nb', southbound: 'ovn/ovn-sb' };
// The election timeout. OVN's default of one second is too short for hosts that are busy with instances.
const electionMs = 3_000;
const leaveMs = 5_000;
const backupEveryMs = 24 * 3_600_000;

interface RaftStatus {
  /** The server has joined its cluster and knows the leader. */
  readonly isConnected: boolean;
  readonly isLeader: boolean;
  readonly hasLeft: boolean;
  /** The IP addresses of the database servers. */
  readonly servers: readonly string[];
}

/** Runs this member's servers of both databases, and northd. Returns undefined until they have joined their Raft clusters. */
export async function reconcileDatabases(
  tools: OvnTools,
  desired: DesiredDatabase,
  signal: AbortSignal,
): Promise<MemberStatusOvnDatabase | undefined> {
  const { id, own, addresses, tls } = desired;
  const seatFile = join(directoryOf(tools), 'seat');
  const seat = `${id} ${own.address} ${own.since}`;
  if ((await readText(seatFile)) !== seat) {
    await removeDatabases(tools, signal);
    await mkdir(directoryOf(tools), { recursive: true, mode: 0o700 });
    await replaceFile(seatFile, seat);
  }
  const states: RaftStatus[] = [];
  for (const database of both) states.push(await reconcileServer(tools, database, desired, signal));
  const remotes = (database: OvnDatabase) =>
    addresses.map((one) => formatRemote(one, ovnDatabases[database].port)).join();
  const args = [`--ovnnb-db=${remotes('northbound')}`, `--ovnsb-db=${remotes('southbound')}`, ...tls.args];
  await ensureDaemon(tools, { name: 'northd', program: 'ovn-northd', args, revision: tls.digest }, signal);
  if (!states.every(({ isConnected }) => isConnected)) return undefined;
  return { since: own.since, servers: [...new Set(states.flatMap(({ servers }) => servers))].toSorted() };
}

async function reconcileServer(
  tools: OvnTools,
  database: OvnDatabase,
  desired: DesiredDatabase,
  signal: AbortSignal,
): Promise<RaftStatus> {
  const { schema, port, raftPort } = ovnDatabases[database];
  const { own, retired, tls } = desired;
  const file = join(directoryOf(tools), `${database}.db`);
  if (!(await isAccessible(file))) await makeFile(tools, database, file, desired, signal);
  const listener = formatRemote(own.address, port).replace(/^ssl:(.*):(\d+)$/, 'pssl:$2:$1');
  const args = [`--remote=p${socketOf(tools, database)}`, `--remote=${listener}`, ...tls.args, file];
  await ensureDaemon(tools, { name: database, program: 'ovsdb-server', args, revision: tls.digest }, signal);
  const status = await readStatus(tools, database, signal);
  const gone = status.servers.find((address) => retired.includes(address) && address !== own.address);
  if (status.isLeader && gone !== undefined)
    await sendControlCommand(tools, database, ['cluster/kick', schema, formatRemote(gone, raftPort)], signal);
  return status;
}

async function makeFile(
  tools: OvnTools,
  database: OvnDatabase,
  file: string,
  { own, addresses }: DesiredDatabase,
  signal: AbortSignal,
): Promise<void> {
  const { schema, raftPort } = ovnDatabases[database];
  const draft = `${file}.new`;
  const local = formatRemote(own.address, raftPort);
  const others = addresses.filter((one) => one !== own.address).map((one) => formatRemote(one, raftPort));
  const args =
    own.isFounder === true
      ? [
          `--election-timer=${electionMs}`,
          'create-cluster',
          draft,
          await findSchema(schemaFiles[database]),
          local,
        ]
      : ['join-cluster', draft, schema, local, ...others];
  await rm(draft, { force: true });
  await tools.commands.run({ program: 'ovsdb-tool', args }, signal);
  await rename(draft, file);
}

/** Backs up the databases daily, and before upgrading their schema to this host's newer OVN. A schema is never downgraded. */
export async function backUpAndUpgradeDatabases(tools: OvnTools, signal: AbortSignal): Promise<void> {
  const { commands, clock, directory } = tools;
  for (const database of both) {
    const socket = socketOf(tools, database);
    const client = (...args: string[]) =>
      commands.run({ program: 'ovsdb-client', args: ['--no-leader-only', ...args] }, signal);
    const schemaFile = await findSchema(schemaFiles[database]);
    const { version } = JSON.parse(await readFile(schemaFile, 'utf8')) as { version: string }; // the file is part of OVN
    const running = (await client('get-schema-version', socket, ovnDatabases[database].schema)).trim();
    const isNewer = version.localeCompare(running, 'en', { numeric: true }) > 0;
    const backup = join(directory, `${database}${isNewer ? `-${running}` : ''}.backup`);
    const madeMs = (await stat(backup).catch(() => undefined))?.mtimeMs ?? 0;
    if (clock.now() - madeMs > backupEveryMs) {
      const script = 'ovsdb-client --no-leader-only backup "$1" "$2" >"$3.new"; mv "$3.new" "$3"';
      await commands.run(
        { program: 'sh', args: ['-ec', script, 'sh', socket, ovnDatabases[database].schema, backup] },
        signal,
      );
    }
    if (isNewer) await client('convert', socket, schemaFile);
  }
}

/** Leaves the Raft clusters if they are reachable. Otherwise the others count this server until it is kicked. */
export async function removeDatabases(tools: OvnTools, signal: AbortSignal): Promise<void> {
  if (!(await isAccessible(directoryOf(tools)))) return;
  await stopDaemon(tools, 'northd', signal);
  for (const database of both) {
    if ((await findDaemon(tools, database)) !== undefined)
      await leave(tools, database, signal).catch(() => signal.throwIfAborted());
    await stopDaemon(tools, database, signal);
  }
  // Remove the file that marks the database as complete first, so that an interrupted removal cannot look like a database.
  await rm(join(directoryOf(tools), 'seat'), { force: true });
  await rm(directoryOf(tools), { recursive: true, force: true });
}

async function leave(tools: OvnTools, database: OvnDatabase, signal: AbortSignal): Promise<void> {
  const { clock } = tools;
  const { isConnected, servers } = await readStatus(tools, database, signal);
  if (!isConnected || servers.length < 2) return;
  await sendControlCommand(tools, database, ['cluster/leave', ovnDatabases[database].schema], signal);
  const untilMs = clock.monotonicMs() + leaveMs;
  while (clock.monotonicMs() < untilMs && !(await readStatus(tools, database, signal)).hasLeft)
    await clock.sleep(200, signal);
}

async function readStatus(tools: OvnTools, database: OvnDatabase, signal: AbortSignal): Promise<RaftStatus> {
  return parseRaftStatus(
    await sendControlCommand(tools, database, ['cluster/status', ovnDatabases[database].schema], signal),
  );
}

function directoryOf({ directory }: OvnTools): string {
  return join(directory, 'databases');
}

function socketOf({ directory }: OvnTools, database: OvnDatabase): string {
  return `unix:${join(directory, `${database}.sock`)}`;
}

/** Parses the output of `cluster/status`. */
function parseRaftStatus(text: string): RaftStatus {
  const field = (name: string): string | undefined => new RegExp(`^${name}: (.*)$`, 'm').exec(text)?.[1];
  const isMember = field('Status') === 'cluster member';
  return {
    isConnected: isMember && (field('Leader') ?? 'unknown') !== 'unknown',
    isLeader: isMember && field('Role') === 'leader',
    hasLeft: field('Status') === 'left cluster',
    servers: [...text.matchAll(/^ +\w+ \(\w+ at ssl:\[?([\w.:]+?)\]?:\d+\)/gm)].map(
      ([, address = '']) => address,
    ),
  };
}
