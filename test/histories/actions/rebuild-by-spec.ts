import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { pickAny } from '../history/model.ts';

/** Requests a rebuild as a manifest does. It is carried out once, at any later time. */
export const rebuildBySpec = defineAction({
  weight: 1,
  choose(random, model) {
    const instance = pickAny(random, model.instances);
    return instance === undefined ? undefined : { instance, request: model.invent('q') };
  },
  async perform({ instance, request }, run) {
    const command = await run.patch(
      instances,
      instance,
      { spec: { rebuild: request } },
      ({ spec }) => spec.rebuild === request,
    );
    run.recording.losses.push({
      resource: instances,
      name: instance,
      command,
      to: 'empty',
      isPending(one) {
        const { spec, status } = (one ?? {}) as Partial<Instance>;
        // A later request replaces this one, but not a rebuild that has begun.
        return (
          (spec?.rebuild === request && status?.rebuilt !== request) ||
          (spec?.rebuild !== undefined && status?.operation?.action === 'Rebuild')
        );
      },
    });
  },
});
