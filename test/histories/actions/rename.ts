import { isTrue } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { applyMergePatch } from '../../../src/base/merge-patch.ts';
import { checkManifests } from '../checks/check-manifests.ts';
import { tryEdit } from '../declared/run-edit.ts';
import { defineAction } from '../history/action.ts';
import { isRefusedForGit, type Run } from '../history/run.ts';

export const rename = defineAction({
  weight: 3,
  choose(random, model) {
    const instance = model.pickInstance(random, [...model.instances])?.instance;
    const to = model.pickFreeName(random);
    if (instance === undefined || to === undefined) return undefined;
    model.instances.delete(instance);
    model.instances.add((model.focus = to));
    if (model.healable.delete(instance)) model.healable.add(to);
    for (const [volume, user] of model.volumes) if (user === instance) model.volumes.set(volume, to);
    return { instance, to };
  },
  async perform({ instance, to }, run) {
    const edit = { resource: instances, name: instance, patch: null, isLasting: true };
    const command = await tryEdit(run, `rename ${instance} ${to}`, edit, {
      resource: instances,
      name: to,
      isDone: (one) => isTrue(one?.status, 'Ready'),
    });
    if (isRefusedForGit(command)) await renameByCommits(run, instance, to);
  },
});

/** moving.md: adds the successor, and updates the manifests after the rename. Until then, Git has to skip the old name. */
async function renameByCommits(run: Run, instance: string, to: string): Promise<void> {
  const { manifests, observer } = run;
  const { object } = manifests?.find(instances, instance).manifest ?? {};
  if (manifests === undefined || object === undefined || observer.get(instances, to) !== undefined) return;
  const patch = { metadata: { name: to }, spec: { renamedFrom: instance } };
  if ((await run.apply([applyMergePatch(object, patch) as object])).outcome === 'refused') return;
  await run.waitUntil(() => observer.get(instances, instance) === undefined, 120);
  await checkManifests(run, 'changed');
  await manifests.applyAll();
  await manifests.withdraw(instances, instance);
  if (observer.get(instances, instance) === undefined)
    await manifests.patch(instances, to, { spec: { renamedFrom: null } });
}
