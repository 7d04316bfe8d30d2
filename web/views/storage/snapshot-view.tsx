import { Camera, Copy, History, Layers } from 'lucide';

import { describeCapture } from '../../../src/api/capture/consistency.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { images, instances, operations, profiles, snapshots } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import { expandWithExistingProfiles } from '../../../src/api/instance/expand-instance.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { chooseName, selectSnapshots, shortNameOf } from '../../../src/api/storage/snapshot-names.ts';
import { snapshotSources } from '../../../src/api/storage/snapshot-source.ts';
import { valueAt } from '../../../src/base/json-object.ts';
import { openObject } from '../../api/address.ts';
import { nameClearly } from '../../api/namespace.ts';
import { getObject, listObjects } from '../../api/objects.ts';
import { profilesInNamespaceOf } from '../../api/relations.ts';
import { findObstacle } from '../../api/rights.ts';
import { whyRestricted } from '../../api/limits.ts';
import { readObject } from '../../api/read.ts';
import { toCreate } from '../../model/writes.ts';
import { askToWrite, commit } from '../../objects/commit.tsx';
import { findKnownResource, referTo, type AnyResource } from '../../model/kinds.ts';
import { statusSummaryOf } from '../../../src/api/status-summary.ts';
import { formatValue } from '../../model/words.ts';
import { Actions } from '../../objects/actions.tsx';
import { changeAll } from '../../objects/change.ts';
import { fieldColumn, stateColumn, timeColumn } from '../../objects/columns.tsx';
import type { Action, ObjectTab, View } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { Button } from '../../widgets/button.tsx';
import { Ago, Badge, Card, ObjectLink, SmallTable } from '../../widgets/parts.tsx';
import { report } from '../../widgets/toasts.tsx';
import { askForCopy, askForImage } from '../instance/copy-actions.ts';
import { takeSnapshot } from './take-snapshot.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { buildOperation } from '../../../src/api/operation.ts';
import { shouldRun } from '../../../src/api/instance/should-run.ts';
import { promptForVolumes, readWithVolumes } from './volumes-prompt.ts';

/** Returns the snapshots oldest first, without the one that exists only for a standby copy. */
function listSnapshotsOf({ kind, metadata: { name, namespace } }: KubernetesObject): readonly Snapshot[] {
  const own = listObjects(snapshots, namespace).items.filter(({ spec }) => spec.of.name === name);
  return selectSnapshots(own, kind);
}

function whyNotKnown({ metadata }: KubernetesObject): string | undefined {
  const { isLoaded, refusal } = listObjects(snapshots, metadata.namespace);
  return isLoaded ? refusal : 'Snapshots are still loading.';
}

function resourceOf(source: KubernetesObject): AnyResource {
  return findKnownResource(source) ?? instances;
}

export const snapshotAction: Action<KubernetesObject> = {
  label: 'Create snapshot',
  icon: Camera,
  right: { verb: 'create', resource: snapshots },
  whyNot: (source) => whyRestricted(source, 'snapshots') ?? whyNotKnown(source),
  run: ([source]) =>
    ask({
      title: `Create a snapshot of ${source.metadata.name}`,
      prompts: [
        { name: 'name', label: 'Name', initial: chooseName(listSnapshotsOf(source)) },
        { name: 'days', label: 'Expire after (days)', hint: 'Leave empty for no expiry.', isOptional: true },
        ...promptForVolumes(source),
      ],
      confirm: 'Create',
      async run({ values: { name, days, disks } }) {
        if (!/^([1-9]\d{0,4})?$/.test(days))
          throw new Error(`“${days}” is not a valid number of days; enter a whole number such as 7`);
        await takeSnapshot(source, name, days === '' ? undefined : Number(days), readWithVolumes(disks));
        openObject(resourceOf(source), source, 'snapshots');
      },
    }),
};

function describeTaken({ status }: Snapshot): string {
  return status?.takenAt === undefined ? '' : describeCapture(status.capture);
}

function whyNotTaken({ status }: Snapshot): string | undefined {
  return isTrue(status, 'Ready') ? undefined : 'The snapshot is not ready yet.';
}

/**
 * Returns why a volume cannot be restored now. A request for a volume in use would wait for the next stop, which may be
 * months away.
 */
function whyInUse({ metadata: { namespace }, spec: { of } }: Snapshot): string | undefined {
  if (of.kind === 'Instance') return undefined;
  const { isLoaded, items } = listObjects(instances, namespace);
  if (!isLoaded || !listObjects(profiles, namespace).isLoaded)
    return 'Still checking whether the volume is in use.';
  const user = items.find(
    (one) =>
      shouldRun(one) &&
      [...expandWithExistingProfiles(one, profilesInNamespaceOf(one)).devices.values()].some(
        ({ disk }) => disk?.volume === of.name,
      ),
  );
  return user && `The volume is in use by ${user.metadata.name}. Stop that instance first.`;
}

async function askToRestore(snapshot: Snapshot): Promise<void> {
  const { name, kind } = snapshot.spec.of;
  const place = { ...snapshot.metadata, name };
  const source = await readObject<Instance | StorageVolume>(snapshotSources[kind], place);
  const isRootOnly = promptForVolumes(source).length > 0 && snapshot.status?.capture?.volumes === undefined;
  const write = toCreate(
    operations,
    buildOperation(source, {
      action: 'Restore',
      snapshot: snapshot.metadata.name,
      ...(isRootOnly && { withVolumes: false }),
    }),
  );
  askToWrite({
    writes: [write],
    title: `Restore ${isRootOnly ? 'only the root disk of ' : ''}${nameClearly(place)} to ${shortNameOf(snapshot)}?`,
    mustBe: nameClearly(place),
    confirm: 'Restore',
    isDanger: true,
    async run(intent) {
      await commit(write, intent);
      report({ text: `Restoring ${name}.` });
    },
  });
}

function making(label: string, resource: AnyResource, askFor: typeof askForCopy): Action<Snapshot> {
  const sourceOf = ({ spec, metadata }: Snapshot) => getObject(instances, spec.of.name, metadata.namespace);
  return {
    label,
    icon: resource === images ? Layers : Copy,
    right: { verb: 'create', resource },
    whyNot: whyNotTaken,
    applies: (snapshot) => snapshot.spec.of.kind === 'Instance' && sourceOf(snapshot) !== undefined,
    run([snapshot]) {
      const source = sourceOf(snapshot);
      if (source !== undefined) askFor(source, snapshot.metadata.name);
    },
  };
}

export const snapshotView: View<Snapshot> = {
  resource: snapshots,
  loses: 'the snapshot data',
  makers: [],
  columns: [
    stateColumn,
    fieldColumn('Source', 'spec.of.name', { key: 'of', width: 10 }),
    timeColumn('Taken', 'status.takenAt'),
    timeColumn('Expires', 'spec.expiresAt'),
    { key: 'consistency', title: 'Consistency', text: describeTaken },
  ],
  actions: [
    {
      label: 'Restore',
      icon: History,
      isProminent: true,
      right: { verb: 'patch', resource: instances },
      whyNot: (snapshot) => whyNotTaken(snapshot) ?? whyInUse(snapshot),
      run: ([snapshot]) => askToRestore(snapshot),
    },
    making('Create instance', instances, askForCopy),
    making('Publish as image', images, askForImage),
  ],
};

function askForSchedule(source: KubernetesObject): void {
  const initialOf = (key: string): string => formatValue(valueAt(source, ['spec', 'snapshots', key]));
  ask({
    title: `Snapshot schedule for ${source.metadata.name}`,
    prompts: [
      {
        name: 'schedule',
        label: 'Schedule',
        hint: 'A cron expression in UTC, or an alias such as @daily. Leave empty to disable.',
        initial: initialOf('schedule'),
        isOptional: true,
        suggest: () => ['@hourly', '@daily', '@weekly'],
      },
      {
        name: 'expiry',
        label: 'Expire after',
        hint: 'Such as 7d or 4w. Leave empty for no expiry.',
        initial: initialOf('expiry'),
        isOptional: true,
      },
      ...promptForVolumes(source, valueAt(source, ['spec', 'snapshots', 'withVolumes']) !== false),
    ],
    confirm: 'Save',
    run: ({ values: { schedule, expiry, disks } }) =>
      changeAll(resourceOf(source), [source], 'Saved the schedule.', () => ({
        spec: {
          snapshots: {
            schedule: schedule || null,
            expiry: (schedule && expiry) || null,
            withVolumes: readWithVolumes(disks) ?? null,
          },
        },
      })),
  });
}

function Snapshots({ source }: { readonly source: KubernetesObject }) {
  const { name, namespace } = source.metadata;
  const schedule = formatValue(valueAt(source, ['spec', 'snapshots', 'schedule']));
  const buttons = (
    <div class="buttons">
      <Button
        label={schedule === '' ? 'Schedule' : `Schedule: ${schedule}`}
        whyNot={findObstacle({ verb: 'patch', resource: resourceOf(source), name, namespace })}
        onPress={() => askForSchedule(source)}
      />
      <Button
        label={snapshotAction.label}
        icon={Camera}
        whyNot={
          findObstacle({ verb: 'create', resource: snapshots, namespace }) ??
          whyRestricted(source, 'snapshots')
        }
        onPress={() => snapshotAction.run([source])}
      />
    </div>
  );
  return (
    <Card title="Snapshots" more={buttons}>
      <SmallTable
        heads={['Name', 'State', 'Taken', 'Expires', 'Consistency', 'Actions']}
        rows={listSnapshotsOf(source)
          .toReversed()
          .map((one) => [
            <ObjectLink to={referTo(snapshots, one)}>{shortNameOf(one)}</ObjectLink>,
            <>
              <Badge standing={statusSummaryOf(one)} /> {statusSummaryOf(one).reason}
            </>,
            <Ago at={one.status?.takenAt} />,
            <Ago at={one.spec.expiresAt} />,
            describeTaken(one),
            <Actions view={snapshotView} objects={[one]} isCompact />,
          ])}
        empty="No snapshots."
      />
    </Card>
  );
}

export const snapshotsTab: ObjectTab<KubernetesObject> = {
  path: 'snapshots',
  label: 'Snapshots',
  draw: (source) => <Snapshots source={source} />,
};
