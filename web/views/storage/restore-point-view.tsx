import { describeCapture } from '../../../src/api/capture/consistency.ts';
import {
  summarizeRestorePoint,
  findItemByIdentity,
  sortNewestFirst,
  type RestorePointItem,
} from '../../../src/api/cluster/restore-point.ts';
import { humanizeBytes } from '../../../src/api/formats/quantity.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { operations, restorePoints } from '../../../src/api/generated/resources.ts';
import type { RestorePoint } from '../../../src/api/generated/restore-point.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { identityOf } from '../../../src/api/identity.ts';
import { buildBackupOperation, buildTargetReference } from '../../../src/api/operation.ts';
import { snapshotSources } from '../../../src/api/storage/snapshot-source.ts';
import { openObject } from '../../api/address.ts';
import { nameClearly } from '../../api/namespace.ts';
import { listObjects } from '../../api/objects.ts';
import { findObstacle } from '../../api/rights.ts';
import { toCreate, type Write } from '../../model/writes.ts';
import { askToWrite, commit } from '../../objects/commit.tsx';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { linkToPage } from '../../model/links.ts';
import { referTo } from '../../model/kinds.ts';
import { checkNewName } from '../../objects/check-name.ts';
import { timeColumn } from '../../objects/columns.tsx';
import type { ObjectTab, View } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { Button } from '../../widgets/button.tsx';
import { Loading } from '../../widgets/lazy.tsx';
import { Ago, Card, ObjectLink, SmallTable } from '../../widgets/parts.tsx';

type Target = Instance | StorageVolume;

interface Choice {
  readonly point: RestorePoint;
  readonly item: RestorePointItem;
  /** The item's own object, under its present name. */
  readonly existing: Target | undefined;
}

function toRestore(
  { point, item: { kind, name }, existing }: Choice,
  to: string,
  overwrite?: true,
): Write<Operation> {
  const request = {
    of: { kind, name },
    restorePoint: point.metadata.name,
    overwrite,
    to: to === name ? undefined : { name: to },
  };
  return toCreate(operations, buildBackupOperation(point.metadata.namespace ?? '', request, existing));
}

function askToRestore(choice: Choice): void {
  const { point, item, existing } = choice;
  ask({
    title: `Restore ${item.name} from ${point.metadata.name}`,
    text:
      item.kind === 'Instance'
        ? 'Creates an instance with the settings, disk and volumes in the backup.'
        : 'Creates a volume with the content in the backup.',
    prompts: [
      { name: 'name', label: 'Name', initial: existing === undefined ? item.name : `${item.name}-restored` },
    ],
    confirm: 'Restore',
    // The Operation's page shows the progress, and then links to the result.
    async run({ values: { name } }) {
      checkNewName(snapshotSources[item.kind], point.metadata.namespace, name);
      openObject(operations, await commit(toRestore(choice, name), { verb: 'Restore', subject: name }));
    },
  });
}

function askToOverwrite(choice: Choice): void {
  const { point, item, existing } = choice;
  const { name } = existing?.metadata ?? item;
  const shown = nameClearly({ ...point.metadata, name });
  const replaced =
    item.kind === 'Instance'
      ? 'The instance is stopped, and its settings, disk and volumes are replaced.'
      : 'Its content is replaced.';
  const write = toRestore(choice, name, true);
  askToWrite({
    writes: [write],
    title: `Overwrite ${shown} with ${point.metadata.name}?`,
    text: `${replaced} The current data is kept as a snapshot.`,
    mustBe: shown,
    confirm: 'Overwrite',
    isDanger: true,
    run: async (intent) => openObject(operations, await commit(write, intent)),
  });
}

function RestoreButtons({ choice }: { readonly choice: Choice }) {
  const { point, item, existing } = choice;
  const { namespace } = point.metadata;
  const resource = snapshotSources[item.kind];
  const whyNot =
    item.missing === true
      ? 'Its disk could not be saved in this backup.'
      : (findObstacle({ verb: 'create', resource, namespace }) ??
        findObstacle({ verb: 'create', resource: operations, namespace }));
  return (
    <div class="buttons">
      <Button label="Restore" whyNot={whyNot} onPress={() => askToRestore(choice)} />
      {existing !== undefined && (
        <Button
          label="Overwrite"
          whyNot={
            whyNot ?? findObstacle({ verb: 'patch', resource, namespace, name: existing.metadata.name })
          }
          onPress={() => askToOverwrite(choice)}
        />
      )}
    </div>
  );
}

function describeSize({ missing, sizeBytes = 0 }: RestorePointItem): string {
  return missing === true ? 'Missing' : humanizeBytes(sizeBytes);
}

function describeConsistency({ missing, capture }: RestorePointItem): string {
  return missing === true ? '' : describeCapture(capture);
}

function Backups({ existing }: { readonly existing: Target }) {
  const { items, isLoaded, refusal } = listObjects(restorePoints, existing.metadata.namespace);
  if (!isLoaded) return <Loading />;
  const rows = sortNewestFirst(items).flatMap((point) => {
    const item = findItemByIdentity(point, buildTargetReference(existing), [existing], 'own');
    if (item === undefined) return [];
    const link = <ObjectLink to={referTo(restorePoints, point)} />;
    return [
      [
        link,
        <Ago at={point.spec.takenAt} />,
        describeSize(item),
        describeConsistency(item),
        <RestoreButtons choice={{ point, item, existing }} />,
      ],
    ];
  });
  return (
    <Card title="Backups" more={<a href={linkToPage('backups')}>All backups</a>}>
      <SmallTable
        heads={['Backup', 'Taken', 'Size', 'Consistency', 'Actions']}
        rows={rows}
        empty={
          refusal ??
          `No backup contains ${existing.metadata.name}. Backups are made by a schedule that an administrator creates.`
        }
      />
    </Card>
  );
}

export const backupsTab: ObjectTab<Target> = {
  path: 'backups',
  label: 'Backups',
  draw: (existing) => <Backups existing={existing} />,
};

/** Deleted items come first: they have no page of their own to be restored from. */
function Contents({ point }: { readonly point: RestorePoint }) {
  const lists = Object.values(snapshotSources).map((resource) =>
    listObjects<Target>(resource, point.metadata.namespace),
  );
  if (lists.some(({ isLoaded }) => !isLoaded)) return <Loading />;
  const present = new Map(
    lists.flatMap(({ items }) =>
      items.flatMap((one) =>
        [`${buildTargetReference(one).kind}/${one.metadata.name}`, identityOf(one.metadata)].map(
          (key) => [key, one] as const,
        ),
      ),
    ),
  );
  const rows = point.spec.items
    .map((item) => ({ point, item, existing: present.get(item.identity ?? `${item.kind}/${item.name}`) }))
    .toSorted((a, b) => Number(a.existing !== undefined) - Number(b.existing !== undefined))
    .map((choice) => {
      const { item, existing } = choice;
      return [
        existing === undefined ? (
          `${item.name} (deleted)`
        ) : (
          <ObjectLink to={referTo(snapshotSources[item.kind], existing)} />
        ),
        item.kind === 'Instance' ? 'Instance' : 'Volume',
        describeSize(item),
        describeConsistency(item),
        <RestoreButtons choice={choice} />,
      ];
    });
  return (
    <Card title="Contents" isWide>
      <SmallTable heads={['Name', 'Kind', 'Size', 'Consistency', 'Actions']} rows={rows} />
    </Card>
  );
}

export const restorePointView: View<RestorePoint> = {
  resource: restorePoints,
  isReadOnly: true,
  makers: [],
  columns: [
    timeColumn('Taken', 'spec.takenAt'),
    { key: 'contents', title: 'Contents', text: ({ spec }) => summarizeRestorePoint(spec) },
  ],
  drawCards: (point) => <Contents point={point} />,
};
