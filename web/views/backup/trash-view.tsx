import { ArchiveRestore, ArrowLeftRight } from 'lucide';

import { operations, trashItems } from '../../../src/api/generated/resources.ts';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import { readDiskLifetimeMs } from '../../../src/api/storage/trash.ts';
import { formatSize, spellOut, formatSpan } from '../../model/words.ts';
import { fieldColumn, timeColumn } from '../../objects/columns.tsx';
import type { View } from '../../objects/view.ts';
import { Ago, Card, Facts } from '../../widgets/parts.tsx';

/** The exact time tells apart the items of one instance. */
function drawErasure({ spec }: TrashItem) {
  return (
    <>
      <Ago at={spec.erasedAt} />
      <span class="second-line">
        {new Date(spec.erasedAt).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' })}
      </span>
    </>
  );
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
    // A phone shows only the name and this column.
    { ...timeColumn('Erased', 'spec.erasedAt'), draw: drawErasure },
    fieldColumn('Of', 'spec.of.name', { width: 7 }),
    { key: 'reason', title: 'Reason', width: 7, text: ({ spec }) => spellOut(spec.reason) },
    { ...timeColumn('Expires', 'spec.expiresAt', { width: 5.5 }), draw: drawExpiry },
    { key: 'size', title: 'Size', width: 6, text: ({ status }) => formatSize(status?.usedBytes) },
    { key: 'use', title: 'In use for', width: 5.5, text: (item) => formatSpan(readDiskLifetimeMs(item)) },
  ],
  actions: [
    {
      label: 'Restore',
      icon: ArchiveRestore,
      isProminent: true,
      right: { verb: 'create', resource: operations },
      run: async ([item]) => (await import('../lazy-views.ts')).askToRestore(item),
    },
    {
      label: 'Swap',
      icon: ArrowLeftRight,
      isProminent: true,
      right: { verb: 'create', resource: operations },
      run: async ([item]) => (await import('../lazy-views.ts')).askToSwap(item),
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
