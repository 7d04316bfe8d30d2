import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { configMaps } from '../../src/api/builtin.ts';
import { retry } from '../../test/support/retry.ts';
import { buildConfigMap } from '../../test/support/workloads/git-objects.ts';
import { medianOf } from '../kit/latencies.ts';
import { formatMarkdownTable } from '../kit/markdown-table.ts';
import { sampleProcesses } from '../kit/sample-processes.ts';
import { programPath, signal, type BenchMember } from './start-member.ts';

const nameOf = (index: number): string => `c${String(index).padStart(4, '0')}`;

export async function measureChange(member: BenchMember): Promise<string> {
  const { api, directory, kubeconfig } = member;
  const write = (name: string, value: string): Promise<void> =>
    writeFile(path.join(directory, `${name}.yaml`), JSON.stringify(buildConfigMap(name, value)));
  const waitFor = (name: string, value: string): Promise<void> =>
    retry(
      async () => {
        assert.equal(
          (await api.get(configMaps, { name, namespace: 'default' }, signal))?.data?.['value'],
          value,
        );
      },
      300_000,
      150,
    );
  const rows: string[][] = [];
  let count = 0;
  for (const size of [200, 2_000]) {
    for (; count < size; count += 1) await write(nameOf(count), '1');
    await waitFor(nameOf(size - 1), '1');
    const samples: number[] = [];
    for (let round = 0; round < 5; round += 1) {
      const value = `${size}-${round}`;
      samples.push(
        await measureCpu(member, () => write(nameOf(0), value).then(() => waitFor(nameOf(0), value))),
      );
    }
    const words = ['--kubeconfig', kubeconfig, 'apply', '--server-side', '-f', directory];
    const kubectl = await measureCpu(member, () => promisify(execFile)(programPath('kubectl'), words));
    rows.push([size.toLocaleString('en'), medianOf(samples).toFixed(2), kubectl.toFixed(2)]);
  }
  return formatMarkdownTable(['objects', 'manifests directory', '`kubectl apply`'], rows);
}

async function measureCpu({ pid }: BenchMember, work: () => Promise<unknown>): Promise<number> {
  const before = await waitUntilIdle(pid);
  await work();
  return (await waitUntilIdle(pid)) - before;
}

/** Returns the CPU seconds that the process has used so far. */
async function waitUntilIdle(pid: number): Promise<number> {
  let { cpuSeconds: last } = await sampleProcesses([pid]);
  for (let tries = 0; tries < 600; tries += 1) {
    await sleep(500);
    const { cpuSeconds } = await sampleProcesses([pid]);
    if (cpuSeconds - last < 0.035) return cpuSeconds;
    last = cpuSeconds;
  }
  throw new Error('musterd did not become idle in five minutes');
}
