import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { access, rm } from 'node:fs/promises';
import path from 'node:path';

import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub, type LabMember, type LabSpec } from '../../../scripts/lab/spec.ts';
import { eventually } from '../../support/eventually.ts';

export interface Delay {
  readonly from: LabMember;
  readonly to: readonly LabMember[];
  readonly delayMs: number;
  /** How much earlier or later than that a packet may arrive. */
  readonly jitterMs: number;
}

const limitMs = 20_000;

/**
 * Delays what a member sends to some others, until the result is disposed. Not every kernel has netem, so the member gets
 * a second link to the hub: two tap devices with VDE's `wirefilter` between them. Only the routes to these members use it.
 * A client that was delayed as much would ask too late to see a stale answer.
 */
export async function delayPackets(spec: LabSpec, delay: Delay): Promise<AsyncDisposable> {
  const { from, to, delayMs, jitterMs } = delay;
  const hub = describeHub(spec);
  const near = `${from.name}-near`;
  const far = `${from.name}-far`;
  const sockets = path.join(spec.directory, `${from.name}.vde`);
  await using stack = new AsyncDisposableStack();
  stack.defer(() => rm(sockets, { recursive: true, force: true }));

  // The devices, and the routes through them, go with the processes.
  stack.use(await startIn(hub.namespace, ['vde_switch', '--hub', '--tap', near, '--sock', sockets]));
  await eventually(`socket of ${near}`, limitMs, () => access(path.join(sockets, 'ctl')));
  const filter = ['wirefilter', '-v', `${sockets}:tap://${far}`, '-d', `${delayMs}+${jitterMs}`];
  stack.use(await startIn(hub.namespace, filter));
  await eventually(`device ${far}`, limitMs, () =>
    runIp(hub.namespace, [`link set ${far} master ${hub.bridge} up`]),
  );
  await runIp(hub.namespace, [`link set ${near} netns ${from.namespace}`]);

  // Without ARP, nobody learns of the second link and sends through it.
  const lines = [`link set ${near} arp off up`];
  for (const peer of to) {
    lines.push(
      `neighbour add ${peer.ipAddress} lladdr ${await readLinkAddress(peer)} dev ${near}`,
      `route add ${peer.ipAddress} dev ${near} src ${from.ipAddress}`,
    );
  }
  await runIp(from.namespace, lines);
  await Promise.all(to.map((peer) => assertDelayed(from, peer, delayMs - jitterMs)));
  return stack.move();
}

/** Both programs of VDE end when their input closes, so they do not outlive a run that is killed. */
async function startIn(namespace: string, command: readonly string[]): Promise<AsyncDisposable> {
  const args = [`--net=/run/netns/${namespace}`, '--', ...command];
  const child = spawn('nsenter', args, { stdio: ['pipe', 'ignore', 'ignore'] });
  await once(child, 'spawn');
  const exited = once(child, 'exit');
  return {
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}

function runIp(namespace: string, lines: readonly string[]): Promise<string> {
  return runCommand('ip', ['-n', namespace, '-batch', '-'], { input: `${lines.join('\n')}\n` });
}

async function readLinkAddress({ namespace }: LabMember): Promise<string> {
  const text = await runCommand('ip', ['-n', namespace, '-json', 'link', 'show', 'eth0']);
  const [link] = JSON.parse(text) as readonly { readonly address: string }[];
  return link?.address ?? assert.fail(`${namespace} has no eth0`);
}

/** A link that passed nothing, or passed it at once, would be another fault or none. Load only makes the trip longer. */
async function assertDelayed(from: LabMember, to: LabMember, leastMs: number): Promise<void> {
  const [command, ...args] = onHostOf(from, ['ping', '-n', '-c', '1', '-W', '3', to.ipAddress]);
  const text = await eventually(`answer of ${to.name}`, limitMs, () => runCommand(command, args));
  const tripMs = Number(/time=([\d.]+) ms/.exec(text)?.[1]);
  // wirefilter counts in whole milliseconds.
  assert(tripMs >= leastMs - 1, `${from.name} reaches ${to.name} in ${tripMs} ms, less than ${leastMs} ms`);
}
