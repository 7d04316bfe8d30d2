// `npm run bench:plan`: a plan of 1,000 objects beside their server-side dry run [--out FILE].
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { cpus, loadavg, tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

import { provideImage } from '../scripts/demo/demo-lab.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { isTrue } from '../src/api/conditions.ts';
import { images, instances } from '../src/api/generated/resources.ts';
import type { KubernetesObject } from '../src/api/meta.ts';
import type { Plan } from '../src/api/plan.ts';
import { formatYaml } from '../src/cli/shared/yaml.ts';
import { listKinds } from '../src/manifests/kinds.ts';
import { eventually } from '../test/support/eventually.ts';
import { buildObject } from '../test/support/plan.ts';
import { programPath, signal, startMember } from './files/start-member.ts';
import { formatMarkdownTable } from './kit/markdown-table.ts';
import { takeTurns } from './kit/take-turns.ts';

const flags = readFlags({ out: { type: 'string', default: 'docs/benchmarks/plan.md' } });
const load = (loadavg()[0] ?? 0).toFixed(2);
const profileCount = 100;
const instanceCount = 900;
const samples = 5;
await using stack = new AsyncDisposableStack();
const root = await mkdtemp(path.join(tmpdir(), 'muster-bench-plan-'));
stack.defer(() => rm(root, { recursive: true, force: true }));
const { api, kubeconfig } = stack.use(await startMember(root));
const file = path.join(root, 'all.yaml');
const kinds = listKinds([]);

function buildObjects(version: string): readonly KubernetesObject[] {
  const metadata = { namespace: 'default' };
  const config = { 'environment.VERSION': version };
  return [
    ...Array.from({ length: profileCount }, (_, index) =>
      buildObject('Profile', `p${index}`, { config }, metadata),
    ),
    ...Array.from({ length: instanceCount }, (_, index) => {
      const spec = {
        image: 'busybox',
        profiles: ['default', `p${index % profileCount}`],
        description: version,
      };
      return buildObject('Instance', `i${index}`, spec, metadata);
    }),
  ];
}

async function run(program: string, words: readonly string[]): Promise<string> {
  const options = { env: { ...process.env, KUBECONFIG: kubeconfig }, maxBuffer: 2 ** 26 };
  return (await promisify(execFile)(programPath(program), [...words, '-f', file], options)).stdout;
}

async function applyEach(objects: readonly KubernetesObject[], isDryRun: boolean): Promise<void> {
  for (const object of objects)
    await api.apply(
      kinds.find(object) ?? assert.fail(),
      object,
      { fieldManager: 'kubectl', isForced: false, isDryRun },
      signal,
    );
}

async function measure(title: string, version: string, expected: Plan['counts']): Promise<readonly string[]> {
  const objects = buildObjects(version);
  await writeFile(file, objects.map(formatYaml).join('---\n'));
  const sides = [
    async () =>
      assert.deepEqual(
        (JSON.parse(await run('muster', ['plan', '--server-side', '-o', 'json'])) as Plan).counts,
        expected,
      ),
    () => run('kubectl', ['apply', '--server-side', '--dry-run=server']),
    () => applyEach(objects, true),
  ];
  const times = await takeTurns(sides, Array.from({ length: samples }), async (side) => {
    const startMs = performance.now();
    await side();
    return (performance.now() - startMs) / 1_000;
  });
  const [plan = 0, ...dryRuns] = times.map(
    (all) => all.toSorted((a, b) => a - b)[Math.floor(samples / 2)] ?? 0,
  );
  return [
    title,
    ...[plan, ...dryRuns, ...dryRuns.map((seconds) => plan / seconds)].map((value) => value.toFixed(2)),
  ];
}

await provideImage(path.join(root, 'data'));
const image = buildObject(
  'Image',
  'busybox',
  { source: { file: 'busybox.tar.xz', member: 'n1' } },
  { namespace: 'default' },
);
await api.create<KubernetesObject>(images, image, signal);
const total = profileCount + instanceCount;
const rows = [await measure('all are new', '1', { Create: total })];
console.error('creating the objects');
await applyEach(buildObjects('1'), false);
await eventually('the instances', 900_000, async () => {
  const { items } = await api.list(instances, {}, signal);
  assert.equal(items.filter(({ status }) => isTrue(status, 'Ready')).length, instanceCount);
});
rows.push(await measure('none changes', '1', {}));
rows.push(await measure('all change', '2', { Change: total, NeedsRestart: instanceCount }));

const page = `# Plans

Written by \`npm run bench:plan\`; ${cpus().length} cores, load average ${load} at the start. One member with simulated drivers.

One file has ${instanceCount} Instances and the ${profileCount} Profiles that they use. The figures are seconds, the median of ${samples} runs in turns.
\`muster plan --server-side\` and \`kubectl apply --server-side --dry-run=server\` are timed as whole commands. "Requests alone" are the same dry runs, sent one
after the other on one connection, with no file to read.

${formatMarkdownTable(['objects', 'plan', 'kubectl dry run', 'requests alone', 'plan ÷ kubectl', 'plan ÷ requests'], rows)}
`;
await writeFile(flags.out, page);
console.log(page);
