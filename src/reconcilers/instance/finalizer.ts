import type { Instance } from '../../api/generated/instance.ts';
import { instanceFinalizer } from '../../api/names.ts';
import { addFinalizer, isDeleting, removeFinalizer } from '../finalizers.ts';
import { settled, type Step } from '../step.ts';

export interface FinalizerDeps {
  readonly hasMember: (name: string) => boolean;
}

/**
 * Restores the finalizer of a placed instance. The API server adds it together with the placement, and the host's agent
 * removes it after cleaning up; this step removes it only if no host can have any data.
 */
export const instanceFinalizerStep: Step<Instance, FinalizerDeps> = {
  run({ metadata, status }, { hasMember }) {
    const member = status?.member;
    if (!isDeleting(metadata)) {
      if (member !== undefined) addFinalizer(metadata, instanceFinalizer);
    } else if (member === undefined || !hasMember(member)) removeFinalizer(metadata, instanceFinalizer);
    return settled;
  },
};
