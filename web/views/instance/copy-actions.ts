import { ArrowRightLeft, Copy, Layers, Undo2 } from 'lucide';

import type { Instance } from '../../../src/api/generated/instance.ts';
import {
  images,
  instances,
  members,
  operations,
  storagePools,
} from '../../../src/api/generated/resources.ts';
import { buildRootOnPool, findRootDevice } from '../../../src/api/instance/root-device.ts';
import { buildCancelPatch, isHandedOver } from '../../../src/api/placement/move.ts';
import { navigate } from '../../api/address.ts';
import { listNames, findObject } from '../../api/objects.ts';
import { profilesInNamespaceOf } from '../../api/relations.ts';
import { waitFor } from '../../api/read.ts';
import { whyRestricted } from '../../api/limits.ts';
import { create } from '../../objects/commit.tsx';
import { refer, type AnyResource } from '../../model/kinds.ts';
import { linkTo } from '../../model/links.ts';
import { spellWithin } from '../../model/words.ts';
import { inNamespace } from '../../objects/actions.tsx';
import { changeAll, nameAll } from '../../objects/change.ts';
import type { Action } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { buildOperation, type OperationRequest } from '../../../src/api/operation.ts';
import { promptForVolumes, readWithVolumes } from '../storage/volumes-prompt.ts';

/** The API accepts any name, and waits for that object to appear. If the user may not list the kind, the name is not checked. */
function requireKnown(resource: AnyResource, name: string): void {
  if (findObject(refer(resource, name)).isMissing)
    throw new Error(
      `${spellWithin(resource.kind)} ${name} not found; available: ${listNames(resource).join(', ')}`,
    );
}

/** The root disk keeps its other settings, including those from a profile. */
function onPool(instance: Instance, pool: string): object {
  return { devices: buildRootOnPool(findRootDevice(instance, profilesInNamespaceOf(instance)), pool) };
}

/** Opens the new object as soon as it exists. The cluster does the rest, whether or not this page stays open. */
async function createFrom(
  instance: Instance,
  request: OperationRequest,
  resource: AnyResource,
  showProgress: (text: string) => void,
): Promise<void> {
  const created = await create(operations, buildOperation(instance, request), {
    verb: request.action,
    subject: nameAll([instance]),
  });
  const evaluate = ({ status }: Operation): true | undefined => {
    if (status?.outcome !== undefined && status.outcome.phase !== 'Succeeded')
      throw new Error(status.outcome.message);
    showProgress(status?.progress ?? '');
    return status?.applied === true || undefined;
  };
  await waitFor(operations, created, evaluate, 3_600_000);
  navigate(linkTo(refer(resource, request.to?.name ?? '', instance.metadata.namespace)));
}

/** Without `snapshot`, the current disk is copied. */
export function askForCopy(instance: Instance, snapshot?: string): void {
  const source = instance.metadata.name;
  ask({
    title: `Copy ${source}`,
    text: 'The copy is not started. It gets a volume that is not copied read-only.',
    prompts: [
      { name: 'name', label: 'New instance name', initial: `${source}-copy` },
      ...promptForVolumes(instance),
    ],
    confirm: 'Copy',
    run: ({ values: { name, disks }, showProgress }) =>
      createFrom(
        instance,
        { action: 'Copy', snapshot, to: { name }, withVolumes: readWithVolumes(disks) },
        instances,
        showProgress,
      ),
  });
}

export function askForImage(instance: Instance, snapshot?: string): void {
  ask({
    title: `Publish ${instance.metadata.name} as an image`,
    prompts: [{ name: 'name', label: 'Image name', initial: instance.metadata.name }],
    confirm: 'Publish',
    run: ({ values: { name }, showProgress }) =>
      createFrom(instance, { action: 'Publish', snapshot, to: { name } }, images, showProgress),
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
          return changeAll(
            instances,
            all,
            `Moving ${nameAll(all)} to ${member}.`,
            (one) => ({
              spec: { placement: { member }, ...(pool === '' ? {} : onPool(one, pool)) },
            }),
            { verb: 'Move' },
          );
        },
      });
    },
  },
  {
    label: 'Cancel move',
    icon: Undo2,
    right: { verb: 'patch' },
    applies: ({ status }) => status?.move?.reason === 'Requested' && !isHandedOver(status.move),
    run: (all) => changeAll(instances, all, `Cancelling the move of ${nameAll(all)}.`, buildCancelPatch),
  },
  {
    label: 'Copy',
    icon: Copy,
    right: { verb: 'create' },
    run: ([instance]) => askForCopy(instance),
  },
  {
    label: 'Publish as image',
    icon: Layers,
    right: { verb: 'create', resource: images },
    whyNot: (instance) => whyRestricted(instance, 'backups'),
    run: ([instance]) => askForImage(instance),
  },
];
