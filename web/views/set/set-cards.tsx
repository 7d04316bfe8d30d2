import { findCondition } from '../../../src/api/conditions.ts';
import type { InstanceSet, InstanceSetStatusRevision } from '../../../src/api/generated/instance-set.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, instanceSets } from '../../../src/api/generated/resources.ts';
import { templateHashLabel } from '../../../src/api/instance/set-marks.ts';
import { listObjects } from '../../api/objects.ts';
import { findObstacle } from '../../api/rights.ts';
import { formatPath, listFineChanges } from '../../model/changes.ts';
import { summarize } from '../../model/form-texts.ts';
import { referTo } from '../../model/kinds.ts';
import { statusSummaryOf } from '../../../src/api/status-summary.ts';
import { capitalize, toSortKey } from '../../model/words.ts';
import { Button } from '../../widgets/button.tsx';
import { Ago, Badge, Card, Facts, Meter, ObjectLink, SmallTable } from '../../widgets/parts.tsx';
import { isCurrent, rollBack, whyPaused } from './set-actions.ts';

interface Props {
  readonly set: InstanceSet;
}

const maxDifferences = 12;

export function SetCards({ set }: Props) {
  const { spec, status = {} } = set;
  const meter = (label: string, done = 0) => (
    <Meter label={label} isProgress share={done / spec.replicas} text={`${done} of ${spec.replicas}`} />
  );
  const isInPlace = spec.updateStrategy?.type !== 'Replace';
  return (
    <>
      <Card title="Rollout" isWide>
        <Facts
          facts={[
            ['State', describeRollout(set)],
            ['Up to date', meter('Up to date', status.updatedReplicas)],
            ['Ready', meter('Ready', status.readyReplicas)],
            [
              'Updates',
              isInPlace
                ? 'In place: replicas keep their root disks'
                : 'By replacement: root disks are erased',
            ],
          ]}
        />
      </Card>
      <Replicas set={set} />
      <Revisions set={set} />
    </>
  );
}

function describeRollout({ spec, status }: InstanceSet): string {
  if (spec.paused === true) return 'Paused';
  const { status: isReady, message = 'waiting for the controller' } = findCondition(status, 'Ready') ?? {};
  return isReady === 'True' ? 'Complete' : capitalize(message);
}

function Replicas({ set }: Props) {
  const { revisions = [], rollout } = set.status ?? {};
  const describe = (replica: Instance) => {
    const revision = revisions.find(({ hash }) => hash === replica.metadata.labels?.[templateHashLabel]);
    const standing = statusSummaryOf(replica);
    const isUpdated = revision !== undefined && isCurrent(set, revision);
    const waiting =
      rollout === undefined || rollout.phase === 'Updating'
        ? 'Waiting for its update'
        : 'On the earlier revision';
    return [
      <ObjectLink to={referTo(instances, replica)} />,
      revision?.revision,
      <Badge standing={standing} />,
      capitalize(standing.reason ?? (isUpdated ? 'Up to date' : waiting)),
      replica.status?.member,
    ];
  };
  const owned = listObjects(instances, set.metadata.namespace)
    .items.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === set.metadata.uid))
    .toSorted((a, b) => (toSortKey(a.metadata.name) < toSortKey(b.metadata.name) ? -1 : 1));
  return (
    <Card title="Replicas" isWide>
      <SmallTable
        heads={['Replica', 'Revision', 'State', 'Progress', 'Member']}
        rows={owned.map(describe)}
        empty="No replicas."
      />
    </Card>
  );
}

function Revisions({ set }: Props) {
  const { revisions = [], stableHash } = set.status ?? {};
  const whyNot = findObstacle({ verb: 'patch', resource: instanceSets, ...set.metadata }) ?? whyPaused(set);
  const rows = revisions.map((one, index) => [
    `${one.revision}${one.hash === stableHash ? ' (deployed)' : ''}`,
    <Ago at={one.createdAt} />,
    <Differences before={revisions[index - 1]} after={one} />,
    isCurrent(set, one) ? (
      'Current'
    ) : (
      <Button label={`Roll back to ${one.revision}`} whyNot={whyNot} onPress={() => rollBack(set, one)} />
    ),
  ]);
  return (
    <Card title="Revisions" isWide>
      <SmallTable heads={['Revision', 'Created', 'Differences', 'Actions']} rows={rows.toReversed()} />
    </Card>
  );
}

function Differences({
  before,
  after,
}: {
  readonly before: InstanceSetStatusRevision | undefined;
  readonly after: InstanceSetStatusRevision;
}) {
  const changes = before === undefined ? [] : listFineChanges(before.template, after.template);
  return (
    <>
      {after.changeCause !== undefined && <p>{after.changeCause}</p>}
      {before === undefined && <p class="muted">The oldest revision that is kept.</p>}
      {changes.slice(0, maxDifferences).map((change) => (
        <p>
          <code>{formatPath(change.path).replace(/^spec\./, '')}</code>{' '}
          {change.before !== undefined && <del>{summarize(change.before)}</del>}{' '}
          {change.after !== undefined && <ins>{summarize(change.after)}</ins>}
        </p>
      ))}
      {changes.length > maxDifferences && <p class="muted">and {changes.length - maxDifferences} more</p>}
    </>
  );
}
