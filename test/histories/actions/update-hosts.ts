import { clusters } from '../../../src/api/generated/resources.ts';
import { checkManifests } from '../checks/check-manifests.ts';
import { defineAction } from '../history/action.ts';

/** A rolling upgrade, which evacuates declared Members. It is cancelled after one member, or when a budget blocks it. */
export const updateHosts = defineAction({
  weight: 0.4,
  isExclusive: true,
  needsManifests: true,
  choose: (_random, model) => (model.evacuated.size === 0 ? {} : undefined),
  async perform(_args, run) {
    const read = () => run.observer.get(clusters, 'cluster')?.status?.upgrade;
    await run.awaitFaults();
    // Real members refuse it, because they were not installed from the package.
    const { outcome } = await run.muster('cluster upgrade --yes --no-wait');
    const isOver = (): boolean => read()?.done !== undefined || read()?.state === 'Paused';
    for (let left = 60; outcome === 'succeeded' && left > 0 && !isOver(); left -= 1) {
      await run.waitUntil(isOver, 1);
      await checkManifests(run, 'changed');
      if (left % 10 === 0) await run.manifests?.applyAll();
    }
    if (read()?.state === 'Paused')
      run.report(4, 'paused upgrade', `the upgrade is paused: ${read()?.message}`);
    if (read()?.done !== undefined) run.recording.reached.add('upgraded member');
    if (run.observer.get(clusters, 'cluster')?.spec?.upgrade !== undefined)
      await run.insist(() => run.muster('cluster upgrade --cancel'));
  },
});
