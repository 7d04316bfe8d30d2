import { sortNewestFirst } from '../../src/api/cluster/restore-point.ts';
import {
  backupSchedules,
  instances,
  restorePoints,
  storageVolumes,
} from '../../src/api/generated/resources.ts';
import { identityOf } from '../../src/api/identity.ts';
import { keyInNamespaceOf, keyOf } from '../../src/api/resource.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { nameClearly, namespace } from '../api/namespace.ts';
import { listObjects } from '../api/objects.ts';
import { referTo } from '../model/kinds.ts';
import { linkTo, linkToNew } from '../model/links.ts';
import { spellOut } from '../model/words.ts';
import { listOffers } from '../objects/actions.tsx';
import { stateColumn } from '../objects/columns.tsx';
import { LastBackup, LastDrill } from '../views/backup/schedule-cards.tsx';
import { scheduleView } from '../views/backup/schedule-view.tsx';
import { Button } from '../widgets/button.tsx';
import { Loading } from '../widgets/lazy.tsx';
import { Ago, Badge, Card, ObjectLink, SmallTable } from '../widgets/parts.tsx';

const maxRows = 200;

export function BackupsPage() {
  return (
    <div class="cards">
      <Schedules />
      <Protection />
    </div>
  );
}

/** Shows nothing to a tenant, who may not read schedules. */
function Schedules() {
  const { items, isLoaded, refusal } = listObjects(backupSchedules);
  if (!isLoaded || refusal !== undefined) return null;
  const rows = items.map((schedule) => [
    <ObjectLink to={referTo(backupSchedules, schedule)} />,
    stateColumn.draw?.(schedule),
    <LastBackup schedule={schedule} />,
    <LastDrill schedule={schedule} />,
    listOffers(scheduleView, [schedule], ({ isProminent }) => isProminent === true).map(
      ({ label, whyNot, run }) => <Button label={label} whyNot={whyNot} onPress={run} />,
    ),
  ]);
  return (
    <Card title="Schedules" isWide more={<a href={linkToNew(backupSchedules)}>New schedule</a>}>
      <SmallTable
        heads={['Schedule', 'State', 'Last complete backup', 'Last drill', 'Actions']}
        rows={rows}
        empty="There is no schedule, so nothing is backed up."
      />
    </Card>
  );
}

/** An object counts as protected by what the backups contain, and not by what a schedule selects. */
function Protection() {
  const points = listObjects(restorePoints, namespace.value);
  const lists = [instances, storageVolumes].map((resource) => ({
    resource,
    ...listObjects<KubernetesObject>(resource, namespace.value),
  }));
  if (![points, ...lists].every(({ isLoaded }) => isLoaded)) return <Loading />;
  if (points.refusal !== undefined) return <p class="empty wide">{points.refusal}</p>;
  const newest = new Map<string, string>(
    sortNewestFirst(points.items)
      .toReversed()
      .flatMap((point) =>
        point.spec.items
          .filter(({ missing }) => missing !== true)
          .map(
            ({ kind, name, identity = name }) =>
              [`${kind} ${keyInNamespaceOf(point, identity)}`, point.spec.takenAt] as const,
          ),
      ),
  );
  const all = lists
    .flatMap(({ resource, items }) =>
      items.map((object) => ({
        resource,
        object,
        takenAt:
          newest.get(`${resource.kind} ${keyInNamespaceOf(object, identityOf(object.metadata))}`) ??
          newest.get(`${resource.kind} ${keyOf(object)}`) ??
          '',
      })),
    )
    .toSorted((a, b) => Number(a.takenAt > b.takenAt) - Number(a.takenAt < b.takenAt));
  const rows = all
    .slice(0, maxRows)
    .map(({ resource, object, takenAt }) => [
      <a href={linkTo(referTo(resource, object), 'backups')}>{nameClearly(object.metadata)}</a>,
      spellOut(resource.kind),
      takenAt === '' ? (
        <Badge standing={{ tone: 'warn', word: 'Not in any backup' }} />
      ) : (
        <Ago at={takenAt} />
      ),
    ]);
  const saved = all.filter(({ takenAt }) => takenAt !== '').length;
  return (
    <Card title="What is protected" isWide>
      <p>
        In a backup: {saved} of {all.length} instances and volumes.
        {all.length > maxRows && ` These are the ${maxRows} with the oldest backup, or none.`}
      </p>
      <SmallTable heads={['Name', 'Kind', 'Newest backup']} rows={rows} empty="No instances or volumes." />
    </Card>
  );
}
