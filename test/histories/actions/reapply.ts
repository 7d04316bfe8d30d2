import { checkManifests } from '../checks/check-manifests.ts';
import { defineAction } from '../history/action.ts';

/** Applies all manifests again, as a pipeline on a timer does. It is not a user's command, and excuses nothing. */
export const reapply = defineAction({
  weight: 0,
  perSecond: 0.1,
  needsManifests: true,
  choose: () => ({}),
  async perform(_args, run) {
    await checkManifests(run, 'changed');
    run.say('# all manifests are applied again');
    await run.manifests?.applyAll();
  },
});
