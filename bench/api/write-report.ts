import { mkdir, writeFile } from 'node:fs/promises';
import { cpus } from 'node:os';
import path from 'node:path';
import { format, resolveConfig } from 'prettier';
import { medianOf } from '../kit/latencies.ts';
import { drawPlots, type PlotPanel } from '../kit/line-plot.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import type { CallFigures } from './measure-calls.ts';
import type { FanOutFigures } from './measure-fan-out.ts';
import type { KubectlFigures } from './measure-kubectl.ts';
import type { PeerCall, PeerFigures, Turn } from './measure-peer.ts';

export interface MemoryFigures {
  readonly when: string;
  readonly wanted: string;
  readonly rssBytes: readonly number[];
  readonly cpuSeconds: readonly number[];
}

export interface ApiFigures {
  readonly peer: PeerFigures;
  /** In Markdown. */
  readonly policies: string;
  readonly calls: readonly CallFigures[];
  readonly lists: readonly CallFigures[];
  readonly later: readonly CallFigures[];
  readonly kubectl: readonly KubectlFigures[];
  readonly fanOut: readonly FanOutFigures[];
  readonly memory: readonly MemoryFigures[];
  readonly operations: number;
}

const callNames: Readonly<Record<PeerCall, string>> = {
  create: 'create an Instance',
  apply: 'apply an Instance',
  'create-plain': 'create a ConfigMap',
  'apply-plain': 'apply a ConfigMap',
};
/** By call and number of clients. */
const wantedRatios: Readonly<Record<string, string>> = {
  'create 1': 'at least 1.0',
  'apply 1': 'at least 1.2',
  'create 64': 'at least 2.0',
  'apply 64': 'at least 2.0',
};
const directory = path.join(import.meta.dirname, '../../docs/benchmarks');

/** `docs/benchmarks/api.md` and `api.svg`; a quick run goes to files of its own. */
export async function writeApiReport(figures: ApiFigures, name: string): Promise<string> {
  await mkdir(directory, { recursive: true });
  await writeFile(path.join(directory, `${name}.svg`), drawPlots(plotCalls(figures.calls)));
  const file = path.join(directory, `${name}.md`);
  const options = await resolveConfig(file);
  await writeFile(file, await format(describe(figures, name), { ...options, parser: 'markdown' }));
  return file;
}

function describe(figures: ApiFigures, name: string): string {
  const { calls, lists, later, kubectl, fanOut, memory, operations } = figures;
  const [cpu] = cpus();
  return `# API throughput and latency

Written by \`npm run bench:api\` on ${new Date().toISOString().slice(0, 10)}; ${cpus().length} cores (${cpu?.model.trim() ?? 'unknown'}), shared by three
members, their controllers and host agents, and the load.
Every request goes over HTTPS to the leader, with a client certificate, authorization, admission, validation and three replicas on disk.
The load generator is a separate process that uses HTTP/2, with up to 64 callers per connection. The Instances name an image that does not exist,
so the controllers reconcile them but no host starts them. "Wanted" is the target. [Growth](growth.md) compares 1,000 instances with 10,000.

## Compared with kube-apiserver

${describePeer(figures.peer)}

## Admission policies

${figures.policies}

## Single objects

![Calls per second and latency by number of clients](${name}.svg)

An update is a GET and a PUT. Creating an Instance also makes the controllers write a status; creating a ConfigMap causes no further writes.
A single client waits for each commit to reach the disks of two members. Concurrent writes share a commit.

${callTable(calls)}

## Lists

The cluster holds first 500 and then 10,000 Instances with a full status. The name of each call gives its page size.

${callTable(lists)}

${formatMarkdownTable(
  ['command', 'when', 'median ms', 'wanted', 'lines'],
  kubectl.map((one) => [
    ...[one.command, one.when, formatFigure(one.medianMs), one.wanted],
    String(one.lines),
  ]),
)}

## Watches

Time from sending a write until a watcher receives its event, at 100 writes per second.

${formatMarkdownTable(
  ['watchers', 'p50 ms', 'p99 ms', 'events', 'missing'],
  fanOut.map(({ watchers, latency, missing }) => [
    ...[String(watchers), formatFigure(latency.p50Ms), formatFigure(latency.p99Ms)],
    ...[String(latency.count), String(missing)],
  ]),
)}

## The same after ${operations.toLocaleString('en-US')} writes

The objects from the create calls are deleted first, so the cluster holds as many objects as at the start.

${callTable(later)}

## Memory and CPU

Per member, for musterd and the database together; the first member is the leader. The difference between the first two rows
is the cost of 10,000 Instances, including their Events and history.

${formatMarkdownTable(
  ['when', 'MB', 'wanted', 'CPU seconds so far'],
  memory.map(({ when, wanted, rssBytes, cpuSeconds }) => [
    when,
    rssBytes.map((bytes) => formatFigure(bytes / 1e6)).join(' / '),
    wanted,
    cpuSeconds.map(formatFigure).join(' / '),
  ]),
)}
`;
}

function describePeer({ peer, rows }: PeerFigures): string {
  const rateOf = (turns: readonly Turn[]): number => medianOf(turns.map(({ perSecond }) => perSecond));
  const cpuOf = (turns: readonly Turn[]): string =>
    formatFigure(medianOf(turns.map((turn) => turn.cpuMsPerCall)));
  const formatRates = (turns: readonly Turn[]): string => {
    const rates = turns.map(({ perSecond }) => perSecond);
    return `${formatFigure(rateOf(turns))} (${formatFigure(Math.min(...rates))} to ${formatFigure(Math.max(...rates))})`;
  };
  const table = formatMarkdownTable(
    [
      'call',
      'clients',
      'Muster per second',
      'peer per second',
      'ratio',
      'wanted',
      'Muster CPU ms',
      'peer CPU ms',
    ],
    rows.map(({ call, clients, ours, theirs }) => [
      ...[callNames[call], String(clients), formatRates(ours), formatRates(theirs)],
      ...[(rateOf(ours) / rateOf(theirs)).toFixed(2), wantedRatios[`${call} ${clients}`] ?? ''],
      ...[cpuOf(ours), cpuOf(theirs)],
    ]),
  );
  return `The peer is one ${peer} with three members, on the same hosts and disk, with the same certificates, client and objects.
It has Muster's Instance CRD, without two CEL rules that exceed its cost budget. It runs no controllers. Muster's write a status
for a changed Instance, and for each new one also the \`Stalled\` condition after 10 s. No controller of either system watches ConfigMaps.
The systems take turns of 3 s; each figure is the median of five, with the range. **A turn is a burst, and Muster's controllers [wait for its end](../adr/0256-let-a-burst-of-writes-go-before-its-reconciles.md).**
The rates therefore show how fast writes are accepted, not [how fast they are reconciled](api-sustained.md). CPU is per call, for all processes of a system, and includes the work that follows the turn.

${table}

On this shared host, the ratios for Instances can differ by 15% from one run to the next, so a create with 64 clients does not always meet its target.
Muster serves the API on one thread, where the peer uses every CPU. With 64 clients that thread is saturated, and the profile of an apply is flat: validation takes 10% of it,
the controllers' caches 10%, merging the applied fields 9%, admission 8%, garbage collection 6% and the audit log 3%.
With one client, the thread is idle for about half of each call, while the commit passes through the helper processes to the disks of two members.
The same steps then take two to three times the CPU time that they take in a batch, and a fifth of the thread's time goes to socket writes and the event loop.
A third of the helpers' CPU time is spent in SQLite, which dqlite 1.11 opens again for each entry. dqlite's public API has no setting for that ([ADR 43](../adr/0043-use-only-public-api-of-dqlite.md)).`;
}

function callTable(calls: readonly CallFigures[]): string {
  return formatMarkdownTable(
    ['call', 'clients', 'per second', 'p50 ms', 'p99 ms', 'wanted', 'failures'],
    calls.map(({ what, clients, wanted, perSecond, latency, failures }) => [
      ...[what, String(clients), formatFigure(perSecond)],
      ...[formatFigure(latency.p50Ms), formatFigure(latency.p99Ms), wanted, String(failures)],
    ]),
  );
}

function plotCalls(calls: readonly CallFigures[]): PlotPanel[] {
  const counts = [...new Set(calls.map(({ clients }) => clients))];
  const shown = ['get', 'create', 'patch', 'apply'];
  const panel = (title: string, pick: (figures: CallFigures) => number): PlotPanel => ({
    title,
    positions: counts.map(String),
    positionName: 'clients',
    lines: shown.map((what) => ({
      name: what,
      values: counts.map((count) => {
        const found = calls.find((one) => one.what === what && one.clients === count);
        return found === undefined ? Number.NaN : pick(found);
      }),
    })),
  });
  return [
    panel('calls per second', ({ perSecond }) => perSecond),
    panel('p99 in ms', ({ latency }) => latency.p99Ms),
  ];
}
