import type { KubernetesObject } from '../../src/api/meta.ts';
import type { AnyResource } from '../model/kinds.ts';
import { toPatch } from '../model/writes.ts';
import { nameAll } from '../objects/change.ts';
import { commitAll } from '../objects/commit.tsx';
import type { Action } from '../objects/view.ts';
import { report } from '../widgets/toasts.tsx';

/** Returns an action that writes a new request value. Each new value triggers the work once more. */
export function requesting(
  resource: AnyResource,
  look: Pick<Action<KubernetesObject>, 'icon' | 'label'>,
  patchFor: (request: string) => object,
): Action<KubernetesObject> {
  return {
    ...look,
    isProminent: true,
    isForMany: true,
    right: { verb: 'patch' },
    async run(all) {
      const patch = patchFor(new Date().toISOString());
      await commitAll(
        all.map((object) => toPatch(resource, object, patch)),
        { verb: look.label },
      );
      report({ text: `${look.label} requested for ${nameAll(all)}.` });
    },
  };
}
