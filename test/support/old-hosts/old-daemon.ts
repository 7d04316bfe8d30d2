import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, readFile, writeFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { findDiskDirectory } from '../../../scripts/lab/find-disk-directory.ts';
import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { runCommand, tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import { parseCgroupRoots, removeCgroup } from '../../../src/hostagent/cgroup/cgroup-places.ts';
import { findOldPrograms, type OldKind, type OldPrograms } from './old-programs.ts';

/**
 * LXD or Incus on a test host. It shares the host's network with musterd, and has mounts and processes of its own:
 *
 * - `socket` and `directory` are the same paths for the test and for the daemon, as is all of the temporary directory.
 * - What the daemon mounts (a pool in a loop file, the disk of a running container) shows only below `/proc/PID/root`, as with
 *   LXD's snap. The kernel tells the socket's peer by its pid outside, so that this path works from the test.
 * - A pid in the API's answers, such as `environment.server_pid`, counts inside, and means another process outside.
 * - Of the test's mounts it sees those below the lab's directory that were there when it started, but for those of musterd.
 */
export interface OldDaemon extends AsyncDisposable {
  readonly kind: OldKind;
  readonly host: LabMember;
  readonly directory: string;
  readonly socket: string;
  /** `host:port` for `core.https_address`, beside musterd's port. Nothing listens there until it is set. */
  readonly address: string;
  /** A script named `lxc` or `incus`, alone in its directory, that asks this daemon. */
  readonly clientProgram: string;
  /** Runs `lxc` or `incus`; a failure is an error with what it printed. */
  client(...args: readonly string[]): Promise<string>;
  tryClient(...args: readonly string[]): Promise<CommandResult>;
  /**
   * Ends it with its containers, as a power failure would; so does the end of the test's process. Its bridges and its data stay,
   * for another start, until the lab is removed.
   */
  stop(): Promise<void>;
}

interface OldDaemonOptions {
  /** Below the lab's directory, such as on a disk of `mountBtrfs`. Unless said, it is beside the member's: `n1.lxd`. */
  readonly directory?: string;
}

const ports = { lxd: 8444, incus: 8445 };
const limitMs = 180_000;
const startLimitMs = 90_000;

/** The host's network has to be there, and musterd need not: `ensureMemberNetwork` makes a host that `lab.add` can join later. */
export async function startOldDaemon(
  kind: OldKind,
  host: LabMember,
  { directory = `${host.dataDirectory}.${kind}` }: OldDaemonOptions = {},
): Promise<OldDaemon> {
  const programs = findOldPrograms(kind);
  await mkdir(directory, { recursive: true });
  const clientProgram = await writeClient(programs, host, directory);
  const stop = await launch(programs, host, directory);
  const daemon: OldDaemon = {
    kind,
    host,
    directory,
    clientProgram,
    stop,
    socket: path.join(directory, 'unix.socket'),
    address: `${host.ipAddress}:${ports[kind]}`,
    client: (...args) => runCommand(clientProgram, args, { timeoutMs: limitMs }),
    tryClient: (...args) => tryCommand(clientProgram, args, { timeoutMs: limitMs }),
    [Symbol.asyncDispose]: stop,
  };
  try {
    await waitUntilReady(daemon.socket);
  } catch (cause) {
    await stop();
    const log = await readFile(`${directory}.log`, 'utf8');
    throw new Error(`${kind} did not start on ${host.name}: ${log}`, { cause });
  }
  return daemon;
}

/** At short intervals and without a client program, since a benchmark takes the time of a start. */
async function waitUntilReady(socketPath: string): Promise<void> {
  const signal = AbortSignal.timeout(startLimitMs);
  for (;;) {
    const asked = get({ socketPath, path: '/internal/ready', agent: false, signal });
    // Until it listens there is no answer at all.
    const [answer] = (await once(asked, 'response').catch(() => [])) as [IncomingMessage?]; // what the event carries
    if (answer?.resume().statusCode === 200) return;
    await delay(20, undefined, { signal });
  }
}

async function writeClient(programs: OldPrograms, host: LabMember, directory: string): Promise<string> {
  const { client, clientName, variablePrefix } = programs;
  const home = `${directory}.client`;
  const program = path.join(home, 'bin', clientName);
  const variables = [`${variablePrefix}_DIR=${directory}`, `${variablePrefix}_CONF=${home}`, `HOME=${home}`];
  const words = onHostOf(host, ['env', ...variables, ...client]).map((word) => `'${word}'`);
  await mkdir(path.dirname(program), { recursive: true });
  await writeFile(program, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 });
  return program;
}

/** Answers how to end it. */
async function launch(programs: OldPrograms, host: LabMember, directory: string) {
  const roots = parseCgroupRoots(await readFile('/proc/mounts', 'utf8'), '');
  const cgroups = roots.map((root) => path.join(root, `${host.namespace}-${programs.clientName}`));
  // Left where the script was killed too.
  for (const cgroup of cgroups) await removeCgroup(cgroup);
  const script = path.join(import.meta.dirname, 'old-host.sh');
  const places = [directory, path.dirname(host.dataDirectory), programs.tree, programs.daemon];
  const [program, ...args] = onHostOf(host, ['sh', script, ...places, ...cgroups]);
  const env = {
    PATH: `${path.dirname(programs.daemon)}:/usr/sbin:/usr/bin:/sbin:/bin`,
    TMPDIR: findDiskDirectory(),
    [`${programs.variablePrefix}_DIR`]: directory,
  };
  await using log = await open(`${directory}.log`, 'a');
  // A session of its own, so that it can still clean up after Ctrl-C.
  const child = spawn(program, args, { env, detached: true, stdio: ['pipe', log.fd, log.fd] });
  const ended = once(child, 'exit');
  return async (): Promise<void> => {
    child.stdin?.destroy();
    await ended;
    for (const cgroup of cgroups) await removeCgroup(cgroup);
  };
}
