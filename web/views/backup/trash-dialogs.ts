import { ignoreReasons } from '../../../src/api/api-error.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { operations } from '../../../src/api/generated/resources.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import { identityOf, findByIdentity } from '../../../src/api/identity.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import { buildBackupOperation } from '../../../src/api/operation.ts';
import type { ObjectName } from '../../../src/api/resource.ts';
import { snapshotSources } from '../../../src/api/storage/snapshot-source.ts';
import { readManifest } from '../../../src/api/storage/trash.ts';
import { openObject } from '../../api/address.ts';
import { nameClearly } from '../../api/namespace.ts';
import { listNames, listObjects } from '../../api/objects.ts';
import { readObject } from '../../api/read.ts';
import { toCreate, type Write } from '../../model/writes.ts';
import { checkNewName } from '../../objects/check-name.ts';
import { askToWrite, commit } from '../../objects/commit.tsx';
import { ask } from '../../widgets/ask.tsx';

function toRestore(
  { metadata, spec: { of } }: TrashItem,
  { name, namespace }: Required<ObjectName>,
  existing?: Instance | StorageVolume,
): Write<Operation> {
  const trashItem = {
    name: metadata.name,
    // The item of a deleted namespace is kept in the system namespace.
    namespace: metadata.namespace === namespace ? undefined : systemNamespace,
    withVolumes: of.kind === 'Instance' || undefined,
  } as const;
  const request = {
    of: { kind: of.kind, name: of.name },
    trashItem,
    to: name === of.name ? undefined : { name },
    overwrite: existing && true,
  };
  return toCreate(operations, buildBackupOperation(namespace, request, existing));
}

/** A namespace that has the name of the item's deleted one may belong to another tenant. */
function isOrphan({ metadata, spec }: TrashItem): boolean {
  return metadata.namespace !== spec.of.namespace;
}

export function askToRestore(item: TrashItem): void {
  const { of, reason } = item.spec;
  const isTaken = reason !== 'Deleted' || listNames(snapshotSources[of.kind], of.namespace).includes(of.name);
  const hint = `Its namespace ${of.namespace} was deleted. A new one of that name may belong to someone else.`;
  ask<'name' | 'namespace'>({
    title: `Restore ${of.name} from the trash`,
    text: `Creates ${of.kind === 'Instance' ? 'an instance' : 'a volume'}${isOrphan(item) ? '' : ` in namespace ${of.namespace}`}, with the erased disks and their snapshots.`,
    prompts: [
      { name: 'name', label: 'Name', initial: isTaken ? `${of.name}-restored` : of.name },
      ...(isOrphan(item) ? [{ name: 'namespace', label: 'Namespace', hint } as const] : []),
    ],
    confirm: 'Restore',
    async run({ values }) {
      const to = { name: values.name, namespace: isOrphan(item) ? values.namespace : of.namespace };
      checkNewName(snapshotSources[of.kind], to.namespace, to.name);
      openObject(operations, await commit(toRestore(item, to), { verb: 'Restore', subject: to.name }));
    },
  });
}

export async function askToSwap(item: TrashItem): Promise<void> {
  const resource = snapshotSources[item.spec.of.kind];
  const present = listObjects<Instance | StorageVolume>(resource, item.spec.of.namespace).items;
  const { name } = findByIdentity(present, identityOf(readManifest(item).metadata))?.metadata ?? item.spec.of;
  const of = { ...item.spec.of, name };
  const existing = await readObject<Instance | StorageVolume>(resource, of).catch(ignoreReasons('NotFound'));
  if (existing === undefined || isOrphan(item)) {
    askToRestore(item);
    return;
  }
  const write = toRestore(item, of, existing);
  const stopped =
    of.kind === 'Instance'
      ? 'The instance restarts with the erased disk and volumes.'
      : 'The instances that use the volume restart with its erased content.';
  askToWrite({
    writes: [write],
    title: `Swap ${nameClearly(of)} with ${item.metadata.name}?`,
    text: `${stopped} The current data goes to the trash, so this can be undone.`,
    mustBe: nameClearly(of),
    confirm: 'Swap',
    isDanger: true,
    run: async (intent) => openObject(operations, await commit(write, intent)),
  });
}
