import { Hammer, TextCursorInput } from 'lucide';

import { isApiError } from '../../../src/api/api-error.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, instances, operations } from '../../../src/api/generated/resources.ts';
import { buildRenamedInstance, findRenameLoss } from '../../../src/api/instance/build-renamed-instance.ts';
import { buildOperation } from '../../../src/api/operation.ts';
import { openObject } from '../../api/address.ts';
import { listNames } from '../../api/objects.ts';
import { readObject } from '../../api/read.ts';
import { sleep } from '../../api/request.ts';
import { toPatch } from '../../model/writes.ts';
import { inNamespace } from '../../objects/actions.tsx';
import { nameAll } from '../../objects/change.ts';
import { checkNewName } from '../../objects/check-name.ts';
import { commit, create } from '../../objects/commit.tsx';
import type { Action } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';

const renameMs = 15 * 60_000;

/** Returns undefined once the instance is gone. While the member does not answer, it counts as unchanged. */
function readSame(instance: Instance): Promise<Instance | undefined> {
  return readObject(instances, instance.metadata).then(
    (found) => (found.metadata.uid === instance.metadata.uid ? found : undefined),
    (error: unknown) => (isApiError(error, 'NotFound') ? undefined : instance),
  );
}

async function rename(former: Instance, name: string): Promise<void> {
  checkNewName(instances, former.metadata.namespace, name);
  const renamed = await create(instances, buildRenamedInstance(former, name), {
    verb: 'Rename',
    subject: nameAll([former]),
  });
  openObject(instances, renamed);
  const hasEnded = async (): Promise<boolean> => {
    const [left, heir] = await Promise.all([former, renamed].map(readSame));
    if (heir === undefined || isTrue(heir.status, 'Stalled'))
      throw new Error(
        `${former.metadata.name} was not renamed: ${heir ? `see why ${name} is stalled` : `${name} was deleted`}`,
      );
    return left === undefined;
  };
  const endMs = performance.now() + renameMs;
  while (!(await hasEnded())) {
    if (performance.now() > endMs)
      throw new Error(`${name} has not taken over from ${former.metadata.name} yet; its page says why`);
    await sleep(1_000);
  }
  // An instance with this field is not healed, and its manifest would take over the next instance with the old name.
  await commit(toPatch(instances, renamed, { spec: { renamedFrom: null } }), { verb: 'Rename' });
}

export const diskActions: readonly Action<Instance>[] = [
  {
    label: 'Rename',
    icon: TextCursorInput,
    right: { verb: 'create' },
    whyNot: (instance) => findRenameLoss(instance)?.replace(/$/, '.'),
    run: ([instance]) =>
      ask({
        title: `Rename ${nameAll([instance])}`,
        text: 'The instance keeps its disk and snapshots, and is restarted if it runs. Keep this page open until it has its new name.',
        prompts: [{ name: 'name', label: 'New name', initial: instance.metadata.name }],
        confirm: 'Rename',
        command: ({ name }) => [
          'muster',
          'rename',
          instance.metadata.name,
          name || 'NAME',
          ...inNamespace(instance),
        ],
        run: ({ values }) => rename(instance, values.name),
      }),
  },
  {
    label: 'Rebuild',
    icon: Hammer,
    isDanger: true,
    right: { verb: 'create', resource: operations },
    run: ([instance]) =>
      ask({
        title: `Rebuild ${nameAll([instance])}`,
        text: 'Replaces the root disk with a new one from an image. The settings and the volumes stay.',
        prompts: [
          {
            name: 'image',
            label: 'Image',
            initial: instance.spec.image ?? '',
            suggest: () => listNames(images, instance.metadata.namespace),
          },
        ],
        confirm: 'Continue',
        async run({ values: { image } }) {
          const intent = { verb: 'Rebuild', subject: nameAll([instance]) };
          openObject(
            operations,
            await create(operations, buildOperation(instance, { action: 'Rebuild', image }), intent),
          );
        },
      }),
  },
];
