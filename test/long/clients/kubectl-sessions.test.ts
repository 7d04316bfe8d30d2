import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { usePrompt } from '../../support/clients/prompt.ts';
import { useKubectlInside } from '../../support/clients/use-kubectl-inside.ts';
import { kubectlPath, useTestCluster } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../../support/workloads/instances.ts';

describe('long: kubectl in an instance on another member', function () {
  this.timeout(600_000);
  const cluster = useTestCluster({ name: 'kubesh', members: 2, prepare: applyImage });
  const { muster, inside } = usePrompt(cluster);

  before(async () => {
    await cluster().apply(buildInstance('far', { placement: { member: 'n2' } }));
    await waitUntilReady(cluster(), ['far']);
  });

  for (const minor of [27, 28, 29, 30, 31, 32, 33, 34, 35]) {
    it(`1.${minor}: exec -it, cp, logs -f and port-forward`, () =>
      useKubectlInside(cluster(), minor === 35 ? '' : `-1.${minor}`));
  }

  it('attaches to the console', async () => {
    const child = spawn(kubectlPath, ['attach', '-i', 'far'], { env: cluster().kubectlEnv });
    let shown = '';
    child.stdout.on('data', (chunk: Buffer) => (shown += String(chunk)));
    try {
      await eventually('the console', 30_000, async () => {
        await inside('far', 'echo on the console >/dev/console');
        assert.match(shown, /on the console/);
      });
    } finally {
      child.kill();
    }
  });

  it('blocks only its own program if a client does not read', async () => {
    const child = spawn(kubectlPath, ['exec', 'far', '--', 'yes'], { env: cluster().kubectlEnv });
    const readWritten = (): Promise<string> => inside('far', 'grep wchar /proc/$(pidof yes)/io');
    try {
      await eventually('the program to stand still', 60_000, async () => {
        const written = await readWritten();
        await elapse(1_000, 'absence');
        assert.match(written, /wchar: \d{5,8}\b/);
        assert.equal(await readWritten(), written);
      });
      assert.match(await inside('far', 'echo still served'), /still served/);
    } finally {
      child.kill();
    }
  });

  it('copies 1 GB both ways with bounded memory on each member', async () => {
    const sizeBytes = 1e9;
    const readPeakBytes = async (number: number): Promise<number> => {
      const { pid } = await cluster().pidOf(cluster().lab.member(number));
      return Number(/VmHWM:\s+(\d+)/.exec(await readFile(`/proc/${pid}/status`, 'utf8'))?.[1]) * 1_024;
    };
    const before = await Promise.all([1, 2].map(readPeakBytes));
    const file = path.join(cluster().directory, 'large');
    await writeFile(file, '');
    await truncate(file, sizeBytes);
    await cluster().kubectl(['cp', file, 'far:/root/large'], { timeoutMs: 280_000 });
    await rm(file);
    await cluster().kubectl(['cp', 'far:/root/large', file], { timeoutMs: 280_000 });
    assert.equal((await stat(file)).size, sizeBytes);
    for (const [index, peakBytes] of before.entries()) {
      const grownBytes = (await readPeakBytes(index + 1)) - peakBytes;
      assert.ok(grownBytes < sizeBytes / 6, `member ${index + 1} grew by ${grownBytes} bytes`);
    }
  });

  it('records usage samples of the instance in the state of its member', async () => {
    const state = '/apis/muster.dev/v1alpha1/members/n2/state?history=true';
    await eventually('a sample', 200_000, async () => {
      await elapse(3_000, 'pacing');
      assert.match(await cluster().kubectl(['get', '--raw', state]), /"processCount":[1-9]/);
    });
    assert.match(await muster('top far'), /^TIME +CPUS .*\n20\S+ +[\d.]+ +\d+MiB +[1-9]\d* +\d+KiB\/s/);
  });
});
