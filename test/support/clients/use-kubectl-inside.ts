import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { kubectlPath, type TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';

/** `exec -it`, `cp` both ways, `logs -f` and `port-forward` on the instance "far". `version` is the program's suffix. */
export async function useKubectlInside(cluster: TestCluster, version: string): Promise<void> {
  const kubectl = async (...args: readonly string[]) => {
    const result = await tryCommand(`${kubectlPath}${version}`, args, { env: cluster.kubectlEnv });
    return { ...result, stderr: result.stderr.replace(/^Defaulted container.*\n/, '') };
  };
  const script = 'hostname; echo so >&2; exit 9';
  assert.deepEqual(await kubectl('exec', 'far', '--', 'sh', '-c', script), {
    stdout: 'far\n',
    stderr: 'so\ncommand terminated with exit code 9\n',
    code: 9,
  });
  const directory = path.join(cluster.directory, `cp${version}`);
  await mkdir(directory);
  await writeFile(path.join(directory, 'letter'), 'dear'.repeat(500_000));
  assert.equal((await kubectl('cp', path.join(directory, 'letter'), 'far:/tmp/letter')).code, 0);
  assert.equal((await kubectl('cp', 'far:/tmp/letter', path.join(directory, 'back'))).code, 0);
  assert.equal((await readFile(path.join(directory, 'back'), 'utf8')).length, 2_000_000);
  assert.equal((await kubectl('logs', 'far', '--tail=3')).code, 0);
  await followLog(cluster, version);
  const typed = `stty cols 91 rows 33; ${kubectlPath}${version} exec -it far -- sh -c 'sleep 0.3; stty size'`;
  const screen = await tryCommand('script', ['-qec', typed, '/dev/null'], { env: cluster.kubectlEnv });
  assert.match(screen.stdout, /33 91\r$/m);
  await kubectl('exec', 'far', '--', 'sh', '-c', 'httpd -p 127.0.0.1:8080 -h /tmp');
  const forward = spawn(`${kubectlPath}${version}`, ['port-forward', 'pod/far', ':8080'], {
    env: cluster.kubectlEnv,
  });
  try {
    const [line] = (await once(forward.stdout, 'data')) as [Buffer];
    const port = /127.0.0.1:(\d+) -> 8080/.exec(String(line))?.[1] ?? '';
    const pages = await Promise.all(
      Array.from({ length: 8 }, async () => (await fetch(`http://127.0.0.1:${port}/letter`)).text()),
    );
    assert.ok(pages.every((page) => page === 'dear'.repeat(500_000)));
  } finally {
    forward.kill();
  }
  const { stderr, code } = await kubectl('exec', 'none', '--', 'true');
  assert.deepEqual([stderr, code], ['Error from server (NotFound): pods "none" not found\n', 1]);
}

/** The second line is written after the first has arrived, so that only who follows can have it. */
async function followLog(cluster: TestCluster, version: string): Promise<void> {
  const child = spawn(`${kubectlPath}${version}`, ['logs', '-f', 'far'], { env: cluster.kubectlEnv });
  let shown = '';
  child.stdout.on('data', (chunk: Buffer) => (shown += String(chunk)));
  try {
    for (const line of [`first${version} line`, `second${version} line`]) {
      await cluster.kubectl(['exec', 'far', '--', 'sh', '-c', `echo ${line} >/dev/console`]);
      await eventually(line, 30_000, () =>
        Promise.resolve().then(() => assert.ok(shown.includes(line), shown)),
      );
    }
  } finally {
    child.kill();
  }
}
