import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { openSync, closeSync } from 'node:fs';
import { copyFile, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { findCondition } from '../../src/api/conditions.ts';
import { clusters, gitRepositories, members } from '../../src/api/generated/resources.ts';
import { retry } from '../../test/support/retry.ts';
import { startGitServer } from '../../test/support/servers/git-server.ts';
import {
  buildConfigMap,
  buildRepository,
  makeTenant,
  syncNow,
} from '../../test/support/workloads/git-objects.ts';
import { formatMarkdownTable } from '../kit/markdown-table.ts';
import { programPath, signal, type BenchMember } from './start-member.ts';

/** Returns the cell for one input file. */
type Reader = (file: string) => Promise<string> | string;

const aliases = Array.from({ length: 10 }, (_, level) => {
  const items = Array.from({ length: 9 }, () => (level === 0 ? 'a' : `*a${level - 1}`));
  return `x-${level}: &a${level} [${items.join(', ')}]\n`;
});
const inputs = {
  '50 MB': Array.from(
    { length: 2_500_000 },
    (_, index) => `x-${String(index).padStart(10, '0')}: value\n`,
  ).join(''),
  nesting: `x-a: ${'['.repeat(100_000)}${']'.repeat(100_000)}\n`,
  aliases: aliases.join(''),
};
const refusal = /larger than|exceeds|nested more than|grows too large/;

export async function measureRefusals(member: BenchMember, root: string): Promise<string> {
  await using server = await startGitServer();
  await member.api.mergePatch(
    clusters,
    { name: 'cluster' },
    { spec: { gitServers: [server.url] } },
    {},
    signal,
  );
  const repository = await server.create('bench');
  const place = { name: 'bench', namespace: 'bench' };
  await Promise.all([makeTenant(member.api, 'bench'), repository.commit({ 'a.yaml': buildConfigMap('a') })]);
  await member.api.create(gitRepositories, buildRepository(place, { url: repository.url }), signal);
  await syncNow(member.api, place);
  const run =
    (program: string, ...words: string[]): Reader =>
    (file) =>
      runCommand(
        program,
        words.map((word) => (word === 'FILE' ? file : word)),
        file,
        member.kubeconfig,
      );
  const readers: Record<string, Reader> = {
    '`muster profile edit`': run('muster', 'profile', 'edit', 'default'),
    '`muster init --preseed`': run(
      'muster',
      'init',
      '--preseed',
      'FILE',
      '--data-dir',
      path.join(root, 'unused'),
    ),
    '`muster cloud init --preseed`': run('muster', 'cloud', 'init', '--preseed', 'FILE', '--dry-run'),
    '`muster compose`': run('muster', 'compose', 'FILE'),
    'manifests directory': (file) => readInDirectory(member, file),
    async Git(file) {
      await repository.commit({ 'b.yaml': await readFile(file) });
      return measureDaemon(member, async () => assert.match(await syncNow(member.api, place), refusal));
    },
    kubectl: run('kubectl', 'label', '--local', '-f', 'FILE', 'a=b'),
  };
  const rows = Object.keys(readers).map((name) => [name]);
  const file = path.join(root, 'input.yaml');
  for (const text of Object.values(inputs)) {
    await writeFile(file, text);
    for (const [index, reader] of Object.values(readers).entries()) rows[index]?.push(await reader(file));
  }
  await member.api.delete(gitRepositories, place, {}, signal);
  return formatMarkdownTable(['reader', ...Object.keys(inputs)], rows);
}

function runCommand(program: string, words: readonly string[], file: string, kubeconfig: string): string {
  const input = openSync(file, 'r');
  const { stderr } = spawnSync('time', ['-f', '%e %M', 'timeout', '20', programPath(program), ...words], {
    stdio: [input, 'ignore', 'pipe'],
    env: { ...process.env, KUBECONFIG: kubeconfig },
    maxBuffer: Infinity,
    encoding: 'utf8',
  });
  closeSync(input);
  if (program === 'muster') assert.match(stderr, refusal);
  const [seconds = 0, kilobytes = 0] = stderr.trimEnd().split('\n').at(-1)?.split(' ').map(Number) ?? [];
  return formatCell(seconds, kilobytes);
}

async function readInDirectory(member: BenchMember, file: string): Promise<string> {
  const draft = path.join(member.directory, '.draft');
  const target = path.join(member.directory, 'input.yaml');
  const waitFor = (message: RegExp): Promise<void> =>
    retry(
      async () => {
        const { status } = (await member.api.get(members, { name: 'n1' }, signal)) ?? {};
        assert.match(findCondition(status, 'ManifestProblems')?.message ?? '', message);
      },
      60_000,
      150,
    );
  await copyFile(file, draft);
  const cell = await measureDaemon(member, () => rename(draft, target).then(() => waitFor(refusal)));
  await rm(target);
  await waitFor(/^$/);
  return cell;
}

async function measureDaemon({ pid }: BenchMember, work: () => Promise<void>): Promise<string> {
  // Resets the peak.
  await writeFile(`/proc/${pid}/clear_refs`, '5');
  const startMs = performance.now();
  await work();
  const seconds = (performance.now() - startMs) / 1_000;
  return formatCell(
    seconds,
    Number(/VmHWM:\s+(\d+)/.exec(await readFile(`/proc/${pid}/status`, 'utf8'))?.[1]),
  );
}

function formatCell(seconds: number, kilobytes: number): string {
  return `${seconds.toFixed(2)} s, ${Math.round((kilobytes * 1_024) / 1e6)} MB`;
}
