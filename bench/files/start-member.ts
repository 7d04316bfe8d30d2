import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { findFreePort } from '../../scripts/lab/find-free-port.ts';
import { profiles } from '../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import { createClusterApi } from '../../src/runtime/create-cluster-api.ts';
import { eventually } from '../../test/support/eventually.ts';

export interface BenchMember extends AsyncDisposable {
  readonly pid: number;
  readonly api: ClusterApi;
  readonly kubeconfig: string;
  /** Its manifests directory. */
  readonly directory: string;
}

export const { signal } = new AbortController();
export const programPath = (name: string): string => path.resolve('build/bin', name);

export async function startMember(root: string): Promise<BenchMember> {
  const dataDir = path.join(root, 'data');
  const directory = path.join(root, 'manifests');
  const musterd = programPath('musterd');
  const address = `127.0.0.1:${await findFreePort()}`;
  await mkdir(directory);
  execFileSync(musterd, ['init', '--data-dir', dataDir, '--name', 'n1', '--address', address, '--no-run'], {
    stdio: 'ignore',
  });
  const flags = ['--data-dir', dataDir, '--manifests', directory, '--drivers', 'sim'];
  const daemon = spawn(musterd, ['run', ...flags], { stdio: 'ignore' });
  const exited = once(daemon, 'exit');
  const kubeconfig = path.join(dataDir, 'admin.kubeconfig');
  await using undo = new AsyncDisposableStack();
  undo.defer(async () => {
    daemon.kill();
    await exited;
  });
  const api = await eventually('the default profile', 60_000, async () => {
    const connection = undo.use(createClusterApi(readKubeconfig(kubeconfig)));
    if ((await connection.get(profiles, { name: 'default', namespace: 'default' }, signal)) === undefined)
      throw new Error('it does not exist yet');
    return connection;
  });
  const held = undo.move();
  return {
    pid: daemon.pid ?? 0,
    api,
    kubeconfig,
    directory,
    [Symbol.asyncDispose]: () => held.disposeAsync(),
  };
}
