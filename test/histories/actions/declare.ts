import { replicaModeLabel } from '../../../src/api/link/replica.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { Manifests } from '../declared/manifests.ts';
import { defineAction } from '../history/action.ts';
import { build, buildScene, gitAccount } from '../scene.ts';

const rbac = 'rbac.authorization.k8s.io';

/** Puts all objects into manifests. From then on, an action that applies or patches an object edits its manifest. */
export const declare = defineAction({
  weight: 0,
  firstInOneOf: 3,
  choose(random, model) {
    model.isDeclared = true;
    return { tool: random.pick(['git', 'git', 'server-side', 'client-side'] as const) };
  },
  async perform({ tool }, run) {
    const { observer, world } = run;
    const existing = [kinds.members, kinds.storagePools, kinds.images, kinds.backupSchedules]
      .flatMap((resource) => observer.list(resource as typeof kinds.members))
      // That pool is in the scene.
      .filter(({ metadata }) => metadata.name !== 'second')
      .map(({ kind, metadata, spec }) => build(kind, metadata.name, spec));
    const labels = { [replicaModeLabel]: 'leader' };
    const manifests = new Manifests(run, tool, [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default', labels } },
      ...existing,
      ...buildScene(new URL('/', world.gitUrl).href),
    ]);
    run.say(`# all objects are in manifests, which are applied with: ${tool}`);
    if (tool === 'git') {
      await run.apply([
        {
          apiVersion: `${rbac}/v1`,
          kind: 'ClusterRoleBinding',
          metadata: { name: gitAccount.name },
          roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'cluster-admin' },
          subjects: [gitAccount],
        },
      ]);
      await manifests.commit();
      await run.muster(`git add shop ${world.gitUrl} --service-account git --interval 20`);
    }
    const { outcome, output } = await manifests.applyAll();
    if (outcome !== 'succeeded') run.report(9, 'declare', `the manifests do not apply: ${output.trim()}`);
    run.manifests = manifests;
    run.recording.reached.add(`declared ${tool}`);
  },
});
