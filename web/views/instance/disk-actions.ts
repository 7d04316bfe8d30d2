import { Hammer, TextCursorInput } from 'lucide';

import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, operations } from '../../../src/api/generated/resources.ts';
import { findRenameLoss } from '../../../src/api/instance/build-renamed-instance.ts';
import { buildOperation } from '../../../src/api/operation.ts';
import { openObject } from '../../api/address.ts';
import { listNames } from '../../api/objects.ts';
import { inNamespace } from '../../objects/actions.tsx';
import { nameAll } from '../../objects/change.ts';
import { create } from '../../objects/commit.tsx';
import type { Action } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { rename } from './rename.ts';

export const diskActions: readonly Action<Instance>[] = [
  {
    label: 'Rename',
    icon: TextCursorInput,
    right: { verb: 'create' },
    whyNot: (instance) => findRenameLoss(instance)?.replace(/$/, '.'),
    run: ([instance]) =>
      ask({
        title: `Rename ${nameAll([instance])}`,
        text: 'The instance keeps its disk and snapshots, and is restarted if it runs.',
        prompts: [{ name: 'name', label: 'New name', initial: instance.metadata.name }],
        confirm: 'Rename',
        command: ({ name }) => [
          'muster',
          'rename',
          instance.metadata.name,
          name || 'NAME',
          ...inNamespace(instance),
        ],
        run: ({ values, showProgress }) => rename(instance, values.name, showProgress),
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
