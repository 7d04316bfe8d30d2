// `npm run bench:loss`: `muster explain loss` for 50 members and 10,000 instances, beside listing them [--quick].
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { cpus, tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { provideImage } from '../scripts/demo/demo-lab.ts';
import { tryCommand } from '../scripts/lab/run-command.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { isTrue } from '../src/api/conditions.ts';
import * as kinds from '../src/api/generated/resources.ts';
import type { KubernetesObject } from '../src/api/meta.ts';
import { eventually } from '../test/support/eventually.ts';
import { buildObject } from '../test/support/plan.ts';
import { programPath, signal, startMember } from './files/start-member.ts';
import { medianOf } from './kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';
import { takeTurns } from './kit/take-turns.ts';

const { quick } = readFlags({ quick: { type: 'boolean', default: false } });
const [memberCount, instanceCount, samples] = quick ? [5, 100, 1] : [50, 10_000, 3];
const writers = 32;
const maxRatio = 10;
const inDefault = { namespace: 'default' };
await using stack = new AsyncDisposableStack();
const root = await mkdtemp(path.join(tmpdir(), 'muster-bench-loss-'));
stack.defer(() => rm(root, { recursive: true, force: true }));
const { api, kubeconfig } = stack.use(await startMember(root));
const ofStatus = { subresource: 'status' } as const;

/** Copies n1's reports for members without a host. Their status stays as written, because they are not in the database. */
async function addMembers(names: readonly string[]): Promise<void> {
  const spec = { healingThresholdSeconds: 86_400, placement: { cpuPercent: 1_000_000 } };
  await api.mergePatch(kinds.clusters, { name: 'cluster' }, { spec }, {}, signal);
  const own = await eventually('the image', 60_000, async () => {
    assert(isTrue((await api.get(kinds.images, { ...inDefault, name: 'busybox' }, signal))?.status, 'Ready'));
    return (await api.get(kinds.members, { name: 'n1' }, signal))?.status;
  });
  for (const name of names) {
    const member = buildObject('Member', name, { address: `${name}.invalid:8443` }, {});
    await api.create<KubernetesObject>(kinds.members, member, signal);
    await api.mergePatch(
      kinds.members,
      { name },
      { status: { ...own, databaseRole: 'spare', roles: [] } },
      ofStatus,
      signal,
    );
  }
  const parts = [
    [kinds.storagePools, { name: 'local' }],
    [kinds.images, { ...inDefault, name: 'busybox' }],
  ] as const;
  for (const [resource, place] of parts) {
    const found = await api.get<
      KubernetesObject & { status?: { members?: object[] | undefined } | undefined }
    >(resource, place, signal);
    const [part] = found?.status?.members ?? [];
    const members = ['n1', ...names].map((name) => ({ ...part, name }));
    await api.mergePatch<KubernetesObject>(resource, place, { status: { members } }, ofStatus, signal);
  }
}

async function addInstances(): Promise<void> {
  const devices = { root: { type: 'disk', disk: { path: '/', pool: 'local' } } };
  const spec = { image: 'busybox', profiles: [], devices, healing: 'recreate' };
  const left = Array.from({ length: instanceCount }, (_, index) => `i${index}`);
  await Promise.all(
    Array.from({ length: writers }, async () => {
      for (let name = left.pop(); name !== undefined; name = left.pop())
        await api.create<KubernetesObject>(
          kinds.instances,
          buildObject('Instance', name, spec, inDefault),
          signal,
        );
    }),
  );
  await eventually('the instances', 900_000, async () => {
    await sleep(instanceCount / 2);
    const { items } = await api.list(kinds.instances, {}, signal);
    const { length } = items.filter(({ status }) => isTrue(status, 'Healable'));
    console.error(`placed: ${items.filter(({ status }) => status?.member).length}, healable: ${length}`);
    assert.equal(length, instanceCount);
  });
}

/** Returns the command's seconds, and the longest wait in ms of a client that reads one small object meanwhile. */
async function measure(words: readonly string[]): Promise<readonly [number, number]> {
  const state = { isOver: false, longestMs: 0 };
  const probing = (async () => {
    while (!state.isOver) {
      const askedMs = performance.now();
      await api.get(kinds.clusters, { name: 'cluster' }, signal);
      state.longestMs = Math.max(state.longestMs, performance.now() - askedMs);
      await sleep(10);
    }
  })();
  const startMs = performance.now();
  const { stdout, stderr } = await tryCommand(programPath('muster'), ['--kubeconfig', kubeconfig, ...words], {
    timeoutMs: 300_000,
  });
  const seconds = (performance.now() - startMs) / 1_000;
  state.isOver = true;
  await probing;
  assert.match(stdout, words[0] === 'list' ? /\bi0\b/ : /healed on/, stderr + stdout.slice(0, 2_000));
  return [seconds, state.longestMs];
}

await provideImage(path.join(root, 'data'));
const image = buildObject(
  'Image',
  'busybox',
  { source: { file: 'busybox.tar.xz', member: 'n1' } },
  inDefault,
);
await api.create<KubernetesObject>(kinds.images, image, signal);
const others = Array.from({ length: memberCount - 1 }, (_, index) => `n${index + 2}`);
await addMembers(others);
console.error('creating the instances');
await addInstances();
const commands = [['list'], ['explain', 'loss', 'n2'], ['explain', 'loss']];
const results = await takeTurns(commands, Array.from({ length: samples }), measure);
const medians = results.map((all) => [0, 1].map((index) => medianOf(all.map((one) => one[index] ?? NaN))));
const listSeconds = medians[0]?.[0] ?? NaN;
const rows = medians.map(([seconds = NaN, waitMs = NaN], index) => {
  if (seconds > maxRatio * listSeconds) process.exitCode = 1;
  return [
    `\`muster ${commands[index]?.join(' ') ?? ''}\``,
    seconds.toFixed(2),
    (seconds / listSeconds).toFixed(2),
    formatFigure(waitMs),
  ];
});
const page = `# Predicting losses

Written by \`npm run bench:loss\`; ${cpus().length} cores. ${memberCount} members have ${formatFigure(instanceCount)} healable instances. One member is real, with simulated drivers.
The others are only Member objects, which is all that a prediction reads. Each figure is the median of ${samples} runs in turns.

The last column is the longest wait of another client of the leader meanwhile. The command exits with 1 if a prediction takes more than ${maxRatio} times as long as the list.

${formatMarkdownTable(['', 'seconds', '÷ list', 'longest wait, ms'], rows)}
`;
console.log(page);
if (!quick) await writeFile(path.join(import.meta.dirname, '../docs/benchmarks/loss.md'), page);
