import { ArchiveRestore } from 'lucide';

import { ignoreReasons } from '../../../src/api/api-error.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { operations, trashItems } from '../../../src/api/generated/resources.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import { identityOf, findByIdentity } from '../../../src/api/identity.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import { buildBackupOperation } from '../../../src/api/operation.ts';
import type { ObjectName } from '../../../src/api/resource.ts';
import { snapshotSources } from '../../../src/api/storage/snapshot-source.ts';
import { readDiskLifetimeMs, readManifest } from '../../../src/api/storage/trash.ts';
import { openObject } from '../../api/address.ts';
import { nameClearly } from '../../api/namespace.ts';
import { listNames, listObjects } from '../../api/objects.ts';
import { readObject } from '../../api/read.ts';
import { formatSize, spellOut, formatSpan } from '../../model/words.ts';
import { toCreate, type Write } from '../../model/writes.ts';
import { checkNewName } from '../../objects/check-name.ts';
import { fieldColumn, timeColumn } from '../../objects/columns.tsx';
import { askToWrite, commit } from '../../objects/commit.tsx';
import type { View } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { Ago, Card, Facts } from '../../widgets/parts.tsx';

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

function askToRestore(item: TrashItem): void {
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

async function askToSwap(item: TrashItem): Promise<void> {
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

function drawExpiry({ spec }: Pick<TrashItem, 'spec'>) {
  return spec.reason === 'Stray' ? 'Never' : <Ago at={spec.expiresAt} />;
}

export const trashView: View<TrashItem> = {
  resource: trashItems,
  title: 'Trash',
  makers: [],
  loses: 'the erased disk and its snapshots for good',
  columns: [
    fieldColumn('Of', 'spec.of.name', { width: 10 }),
    { key: 'reason', title: 'Reason', width: 9, text: ({ spec }) => spellOut(spec.reason) },
    timeColumn('Erased', 'spec.erasedAt'),
    { ...timeColumn('Expires', 'spec.expiresAt'), draw: drawExpiry },
    { key: 'size', title: 'Size', width: 6, text: ({ status }) => formatSize(status?.usedBytes) },
    { key: 'use', title: 'In use for', width: 7, text: (item) => formatSpan(readDiskLifetimeMs(item)) },
  ],
  actions: [
    {
      label: 'Restore',
      icon: ArchiveRestore,
      isProminent: true,
      right: { verb: 'create', resource: operations },
      run: ([item]) => askToRestore(item),
    },
    {
      label: 'Swap',
      icon: ArchiveRestore,
      isProminent: true,
      right: { verb: 'create', resource: operations },
      run: ([item]) => askToSwap(item),
    },
  ],
  drawCards: ({ spec, status }) => (
    <Card title="Erased disk">
      <Facts
        facts={[
          [spellOut(spec.of.kind), spec.of.name],
          ['Reason', spellOut(spec.reason)],
          ['Erased by', spec.erasedBy],
          ['Erased', <Ago at={spec.erasedAt} />],
          ['Expires', drawExpiry({ spec })],
          ['Size', formatSize(status?.usedBytes)],
          ['Size limit', formatSize(spec.sizeBytes)],
          ['Pool', spec.member === undefined ? spec.pool : `${spec.pool} on ${spec.member}`],
          ['Snapshots', spec.snapshots?.map(({ name }) => name).join(', ')],
        ]}
      />
    </Card>
  ),
};
