import { ArrowRightLeft, Copy, Layers, Undo2 } from 'lucide';

import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, instances, members, storagePools } from '../../../src/api/generated/resources.ts';
import { expandPresent } from '../../../src/api/instance/expand-instance.ts';
import { withoutIdentity } from '../../../src/api/instance/without-history.ts';
import { isHandedOver } from '../../../src/api/placement/move.ts';
import { navigate } from '../../api/address.ts';
import { listNames, findObject } from '../../api/objects.ts';
import { profilesBeside } from '../../api/relations.ts';
import { create } from '../../api/write.ts';
import { referTo, refer, type AnyResource } from '../../model/kinds.ts';
import { linkTo } from '../../model/links.ts';
import { spellWithin } from '../../model/words.ts';
import { inNamespace } from '../../objects/actions.tsx';
import { changeAll, nameAll } from '../../objects/change.ts';
import type { Action } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { takePassingSnapshot } from '../storage/take-snapshot.ts';

/** The API takes any name, and waits for it to come. Who may not list them is taken at their word. */
function requireKnown(resource: AnyResource, name: string): void {
  if (findObject(refer(resource, name)).isMissing)
    throw new Error(
      `${spellWithin(resource.kind)} ${name} not found; available: ${listNames(resource).join(', ')}`,
    );
}

/** Its root disk keeps its other settings, also those that a profile gives it. */
function onPool(instance: Instance, pool: string): object {
  const { devices } = expandPresent(instance, profilesBeside(instance));
  const [name = 'root', root] = [...devices].find(([, { disk }]) => disk?.path === '/') ?? [];
  return { devices: { [name]: { type: 'disk', disk: { ...root?.disk, path: '/', pool } } } };
}

/** `snapshot` answers the name of the Snapshot that it is made from. */
export function askForCopy(instance: Instance, snapshot: () => Promise<string>): void {
  const { name: source, namespace = '' } = instance.metadata;
  ask({
    title: `Copy ${source}`,
    text: 'Copies the configuration and the root disk. The copy is not started.',
    prompts: [{ name: 'name', label: 'New instance name', initial: `${source}-copy` }],
    confirm: 'Copy',
    async run({ values: { name }, showProgress }) {
      const copy = {
        metadata: { name, namespace },
        spec: { ...withoutIdentity(instance.spec), running: false },
      };
      // One that was adopted has no image, and is not accepted without an origin.
      const trial = { ...copy.spec, from: { kind: 'Snapshot', name: 'any' } } as const;
      await create(instances, { ...copy, spec: trial }, { isDryRun: true });
      showProgress('Creating a snapshot…');
      const from = { kind: 'Snapshot', name: await snapshot() } as const;
      navigate(
        linkTo(referTo(instances, await create(instances, { ...copy, spec: { ...copy.spec, from } }))),
      );
    },
  });
}

export function askForImage({ metadata, spec: { type } }: Instance, snapshot: () => Promise<string>): void {
  ask({
    title: `Publish ${metadata.name} as an image`,
    prompts: [{ name: 'name', label: 'Image name', initial: metadata.name }],
    confirm: 'Publish',
    async run({ values: { name }, showProgress }) {
      showProgress('Creating a snapshot…');
      const spec = { source: { snapshot: await snapshot() }, type };
      const image = await create(images, { metadata: { name, namespace: metadata.namespace ?? '' }, spec });
      navigate(linkTo(referTo(images, image)));
    },
  });
}

export const copyActions: readonly Action<Instance>[] = [
  {
    label: 'Move',
    icon: ArrowRightLeft,
    key: 'm',
    right: { verb: 'patch' },
    isForMany: true,
    run(all) {
      const [first] = all;
      ask<'member' | 'pool'>({
        title: `Move ${nameAll(all)}`,
        text: 'The disk is copied while the instance runs. The instance then stops for the final sync, unless it is a VM with live migration enabled.',
        prompts: [
          { name: 'member', label: 'Target member', suggest: () => listNames(members) },
          {
            name: 'pool',
            label: 'Target pool',
            hint: 'Leave empty to keep the current pool.',
            isOptional: true,
            suggest: () => listNames(storagePools),
          },
        ],
        confirm: 'Move',
        ...(all.length === 1 && {
          command: ({ member, pool }) => [
            'muster',
            'move',
            first.metadata.name,
            '--target',
            member || 'MEMBER',
            ...(pool ? ['--storage', pool] : []),
            ...inNamespace(first),
          ],
        }),
        run: ({ values: { member, pool } }) => {
          requireKnown(members, member);
          if (pool !== '') requireKnown(storagePools, pool);
          return changeAll(instances, all, `Moving ${nameAll(all)} to ${member}.`, (one) => ({
            spec: { placement: { member }, ...(pool === '' ? {} : onPool(one, pool)) },
          }));
        },
      });
    },
  },
  {
    label: 'Cancel move',
    icon: Undo2,
    right: { verb: 'patch' },
    applies: ({ status }) => status?.move?.reason === 'Requested' && !isHandedOver(status.move),
    run: (all) =>
      changeAll(instances, all, `Cancelling the move of ${nameAll(all)}.`, ({ status }) => ({
        spec: { placement: { member: status?.member } },
      })),
  },
  {
    label: 'Copy',
    icon: Copy,
    right: { verb: 'create' },
    run: ([instance]) => askForCopy(instance, () => takePassingSnapshot(instance, 'copy')),
  },
  {
    label: 'Publish as image',
    icon: Layers,
    right: { verb: 'create', resource: images },
    run: ([instance]) => askForImage(instance, () => takePassingSnapshot(instance, 'publish')),
  },
];
