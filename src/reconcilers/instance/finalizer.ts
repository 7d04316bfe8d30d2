import type { Instance } from '../../api/generated/instance.ts';
import { instanceFinalizer } from '../../api/names.ts';
import { addFinalizer, hasFinalizer, isDeleting, removeFinalizer } from '../finalizers.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';

export interface FinalizerDeps {
  readonly hasMember: (name: string) => boolean;
  /** Whether all objects that the instance refers to exist. */
  readonly isResolvable: (instance: Instance) => boolean;
}

/**
 * Adds the finalizer before placement, so that an instance on a host cannot vanish from the API, but only once placement is
 * possible. The host's agent removes it after cleaning up; this step does so only if no host can have any data.
 */
export const finalizer: Step<Instance, FinalizerDeps> = {
  run(draft, { hasMember, isResolvable }) {
    const { metadata, status } = draft;
    const member = status?.member;
    if (!isDeleting(metadata)) {
      if (hasFinalizer(metadata, instanceFinalizer)) return settled;
      if (member !== undefined || isResolvable(draft)) addFinalizer(metadata, instanceFinalizer);
    } else if (member === undefined || !hasMember(member)) removeFinalizer(metadata, instanceFinalizer);
    return settled;
  },
};

const recheckMs = 100;

/** Delays placement until the finalizer is set. The finalizer step may have skipped it for a reference that now exists. */
export const held: Step<Draft<Instance>, unknown> = {
  run({ metadata, status }) {
    if (status.member !== undefined || metadata.finalizers?.includes(instanceFinalizer) === true)
      return settled;
    return { kind: 'waiting', reason: 'NotHeldYet', message: 'waiting for its finalizer', recheckMs };
  },
};
