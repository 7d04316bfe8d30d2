import { ArchiveRestore } from 'lucide';

import { operations, trashItems } from '../../../src/api/generated/resources.ts';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import { buildBackupOperation } from '../../../src/api/operation.ts';
import { snapshotSources } from '../../../src/api/storage/snapshot-source.ts';
import { openObject } from '../../api/address.ts';
import { listNames } from '../../api/objects.ts';
import { formatSize, spellOut } from '../../model/words.ts';
import { checkNewName } from '../../objects/check-name.ts';
import { fieldColumn, timeColumn } from '../../objects/columns.tsx';
import { create } from '../../objects/commit.tsx';
import type { View } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { Ago, Card, Facts } from '../../widgets/parts.tsx';

function askToRestore({ metadata, spec: { of, reason } }: TrashItem): void {
  const isTaken = reason !== 'Deleted' || listNames(snapshotSources[of.kind], of.namespace).includes(of.name);
  ask({
    title: `Restore ${of.name} from the trash`,
    text: `Creates ${of.kind === 'Instance' ? 'an instance' : 'a volume'} in namespace ${of.namespace}, with the erased disk and its snapshots.`,
    prompts: [{ name: 'name', label: 'Name', initial: isTaken ? `${of.name}-restored` : of.name }],
    confirm: 'Restore',
    async run({ values: { name } }) {
      checkNewName(snapshotSources[of.kind], of.namespace, name);
      // The item of a deleted namespace is kept in the system namespace.
      const trashItem = {
        name: metadata.name,
        namespace: metadata.namespace === of.namespace ? undefined : systemNamespace,
      } as const;
      const request = {
        of: { kind: of.kind, name: of.name },
        trashItem,
        to: name === of.name ? undefined : { name },
      };
      const operation = buildBackupOperation(of.namespace, request, undefined);
      openObject(operations, await create(operations, operation, { verb: 'Restore', subject: name }));
    },
  });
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
    timeColumn('Expires', 'spec.expiresAt'),
  ],
  actions: [
    {
      label: 'Restore',
      icon: ArchiveRestore,
      isProminent: true,
      right: { verb: 'create', resource: operations },
      run: ([item]) => askToRestore(item),
    },
  ],
  drawCards: ({ spec }) => (
    <Card title="Erased disk">
      <Facts
        facts={[
          [spellOut(spec.of.kind), spec.of.name],
          ['Reason', spellOut(spec.reason)],
          ['Erased by', spec.erasedBy],
          ['Erased', <Ago at={spec.erasedAt} />],
          ['Expires', <Ago at={spec.expiresAt} />],
          ['Size', formatSize(spec.sizeBytes)],
          ['Pool', spec.member === undefined ? spec.pool : `${spec.pool} on ${spec.member}`],
          ['Snapshots', spec.snapshots?.map(({ name }) => name).join(', ')],
        ]}
      />
    </Card>
  ),
};
