import * as kinds from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

/** Suspends the GitRepository, or resumes it. */
export const suspendGit = defineAction({
  weight: 3,
  choose(_random, model) {
    if (model.git === undefined) return undefined;
    model.git = model.git === 'active' ? 'suspended' : 'active';
    return { isResuming: model.git === 'active' };
  },
  async perform({ isResuming }, run) {
    const wasSuspended = run.observer.get(kinds.gitRepositories, 'shop')?.spec.suspend === true;
    // The observer may not have heard yet of a resume by another command.
    const isAlone = run.recording.commands.every(
      ({ text, endMs }) => !text.startsWith('muster git') || endMs < performance.now() - 1_000,
    );
    if (isResuming && wasSuspended && isAlone)
      run.recording.suspensions.push({ startMs: 0, endMs: performance.now() });
    await run.muster(`git ${isResuming ? 'resume' : 'suspend'} shop`);
  },
});
