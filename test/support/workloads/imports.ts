import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import path from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { images, instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { nameDiskOf } from '../../../src/api/storage/disk-names.ts';
import { usePrompt } from '../clients/prompt.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';

/** What tests of `muster import` do, in a cluster of one member. */
export function useImports(cluster: () => TestCluster) {
  const prompt = usePrompt(cluster);
  const at = (...names: readonly string[]): string => path.join(cluster().directory, ...names);
  const listObjects = async (): Promise<readonly string[]> => {
    const all = await Promise.all([
      cluster().list(images),
      cluster().list(instances),
      cluster().list(snapshots),
      cluster().list(storageVolumes),
    ]);
    // Images that are on their way out go when they like.
    const staying = all.flat().filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    return staying.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
  };
  return {
    ...prompt,
    at,
    sh: (script: string) => runCommand('sh', ['-ec', `cd "$0"; ${script}`, at()], { timeoutMs: 120_000 }),
    /** Where the files of an instance are on the member. */
    findRoot: async (name: string, pool = 'fast'): Promise<string> => {
      const directory = path.join(cluster().lab.member(1).dataDirectory, 'pools', pool, 'instances');
      return path.join(directory, nameDiskOf(await cluster().get(instances, name)), 'rootfs');
    },
    /** `work` gets the environment for `muster`. No object, temporary file or loop device of it may stay. */
    leavesNothing: async (work: (env: NodeJS.ProcessEnv) => Promise<void>): Promise<void> => {
      const before = await listObjects();
      await mkdir(at('scratch'), { recursive: true });
      await work({ TMPDIR: at('scratch') });
      assert.deepEqual(
        (await listObjects()).filter((one) => !before.includes(one)),
        [],
      );
      await eventually('no scratch file', 10_000, async () => {
        assert.deepEqual(await readdir(at('scratch')), []);
        assert(!(await runCommand('losetup', ['--list'])).includes(at('scratch')));
      });
    },
  };
}
