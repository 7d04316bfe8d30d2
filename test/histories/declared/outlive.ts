import { setTimeout as sleep } from 'node:timers/promises';

import { instances } from '../../../src/api/generated/resources.ts';
import { toManifest } from '../history/apply-object.ts';
import type { Run } from '../history/run.ts';

/**
 * Declares an object of the instance that Muster deletes in time, keeps applying it after that, and then removes it.
 * It may come back once. Returns the time of Muster's deletion, if nothing else has interfered.
 */
export async function outlive(run: Run, instance: string, given: object): Promise<number | undefined> {
  const { manifests, observer, recording } = run;
  const { resource, object } = toManifest(given);
  const { name } = object.metadata;
  if (manifests === undefined || observer.get(instances, instance) === undefined) return undefined;
  const { startMs, outcome } = await manifests.put({ resource, object });
  if (outcome === 'refused') return undefined;
  const listDeletions = () =>
    observer.listChanges(resource).filter((change) => change.name === name && change.after === undefined);
  await run.waitUntil(() => listDeletions().length > 0, 60);
  for (let left = 3; left > 0; left -= 1) {
    await manifests.applyAll();
    await sleep(8_000);
  }
  const [first, second] = listDeletions();
  const owners = observer.during(instances, instance, startMs, performance.now());
  const isUndisturbed =
    owners.every(
      (one) => one !== undefined && (one.metadata.deletionTimestamp ?? one.status?.renamedTo) === undefined,
    ) && recording.disasters.every(({ endMs }) => endMs < startMs);
  if (isUndisturbed && second !== undefined)
    run.report(9, 'loop', `${resource.kind} ${name} is created and deleted again and again`);
  if (isUndisturbed && first !== undefined) recording.reached.add(`expired ${resource.kind}`);
  await run.insist(() => manifests.withdraw(resource, name));
  await run.insist(() => run.remove(resource, name));
  return isUndisturbed ? first?.atMs : undefined;
}
