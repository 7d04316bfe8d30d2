import assert from 'node:assert/strict';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { events } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { gitRepositories } from '../../../src/api/generated/resources.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { kubectlPath } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import type { GitFiles, TestRepository } from '../servers/git-server.ts';
import { syncNow } from '../workloads/git-objects.ts';
import { startApplyLoop, type ApplyLoop } from './apply-loop.ts';

/** A cluster that a GitOps tool and a loop of forced applies both keep equal to some directories. */
export interface DeclaredSite extends AsyncDisposable {
  readonly loop: ApplyLoop;
  /** Returns once the tool has applied the newest commit. */
  sync(): Promise<void>;
  /** Applies everything once more, and fails if the tool has ever had to revert anything. */
  assertCalm(): Promise<void>;
}

const { signal } = new AbortController();

/** The first directory has the GitRepositories, which are named after their directories. */
export async function runFromGit(
  env: NodeJS.ProcessEnv,
  repository: Pick<TestRepository, 'directory'>,
  names: readonly string[],
): Promise<DeclaredSite> {
  const directories = names.map((name) => path.join(repository.directory, name));
  // Opened for each use, because a restored cluster has another certificate.
  const openApi = () => createClusterApi(readKubeconfig(env['KUBECONFIG'] ?? ''));
  async function sync(): Promise<void> {
    using api = openApi();
    for (const name of names)
      assert.match(await syncNow(api, { name, namespace: systemNamespace }), /^Applied/);
  }
  const bootstrap = ['apply', '--server-side', '--force-conflicts', '-f', directories[0] ?? ''];
  await runCommand(kubectlPath, bootstrap, { env });
  await eventually('the first sync', 60_000, sync);
  const loop = startApplyLoop(env, directories);
  return {
    loop,
    sync,
    async assertCalm() {
      await assertOnlyAwaitsReplicas(loop);
      await sync();
      using api = openApi();
      for (const { status } of (await api.list(gitRepositories, {}, signal)).items)
        assert.equal(findCondition(status, 'Drifted')?.status, 'False', JSON.stringify(status));
      const reverts = (await api.list(events, {}, signal)).items.filter(
        ({ reason }) => reason === 'DriftHealed',
      );
      assert.deepEqual(
        reverts.map(({ message }) => message),
        [],
      );
    },
    [Symbol.asyncDispose]: () => loop[Symbol.asyncDispose](),
  };
}

/** Applies once more. A standby refuses to create instances and volumes; nothing else may fail. */
export async function assertOnlyAwaitsReplicas(loop: ApplyLoop): Promise<void> {
  const { stdout, stderr } = await loop.apply();
  assert.match(stdout, /serverside-applied/, stderr);
  const errors = stderr
    .split('\n')
    .filter((line) => !/^$|^Warning: |is a standby, and accepts new/.test(line));
  assert.deepEqual(errors, []);
}

/** Commits, and returns once each site has applied the commit. */
export function push(
  repository: TestRepository,
  [site, ...others]: readonly DeclaredSite[],
  files: GitFiles,
): Promise<unknown> {
  if (site === undefined) return repository.commit(files);
  return site.loop.hold(async () => {
    await push(repository, others, files);
    await site.sync();
  });
}
