import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

/** Lets an instance expire. A manifest may bring it back, but not to run. It is then removed for good. */
export const expireInstance = defineAction({
  weight: 0.4,
  choose(random, model) {
    const chosen = model.pickInstance(random, [...model.instances]);
    for (const names of [model.instances, model.healable]) names.delete(chosen?.instance ?? '');
    for (const [volume, user] of model.volumes)
      if (user === chosen?.instance) model.volumes.set(volume, undefined);
    return chosen;
  },
  async perform({ instance }, run) {
    const { uid } = run.observer.get(instances, instance)?.metadata ?? {};
    const expiresAt = formatTimestamp(Date.now() + 5_000);
    const command = await run.patch(instances, instance, { spec: { expiresAt } });
    run.recording.losses.push({ resource: instances, name: instance, command, to: 'deleted' });
    await run.waitUntil(() => run.observer.get(instances, instance)?.metadata.uid !== uid, 60);
    const { manifests } = run;
    if (manifests === undefined) return;
    await manifests.applyAll();
    const again = run.observer.get(instances, instance);
    if (
      again?.metadata.uid !== uid &&
      again?.spec.expiresAt === expiresAt &&
      again.status?.member !== undefined
    )
      run.report(9, 'loop', `Instance ${instance} is placed again after its expiry`);
    await run.insist(() => manifests.withdraw(instances, instance));
    await run.insist(() => run.remove(instances, instance));
  },
});
