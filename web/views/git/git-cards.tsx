import type { ComponentChildren } from 'preact';

import { erasureWithheldReason, shortenCommit } from '../../../src/api/cluster/git.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import { gitRepositories } from '../../../src/api/generated/resources.ts';
import type { Condition } from '../../../src/api/meta.ts';
import type { StatusSummary } from '../../../src/api/status-summary.ts';
import { standingAt } from '../../api/relations.ts';
import { refer } from '../../model/kinds.ts';
import { toVisibleText } from '../../model/visible-text.ts';
import { spellOut } from '../../model/words.ts';
import { Ago, Badge, Card, Facts, ObjectLink, SmallTable } from '../../widgets/parts.tsx';
import { HeldPlan } from './held-plan.tsx';
import { ObjectName } from './object-name.tsx';

interface Props {
  readonly repository: GitRepository;
}

const holdTexts = {
  DataLoss: 'Commits that erase data',
  Disruption: 'Commits that disrupt or erase',
  None: 'Nothing',
};
const pruneTexts = {
  KeepData: 'Deleted, unless they hold data',
  All: 'Deleted with their data',
  Nothing: 'Kept',
};
/** The limit of the lists in the status. */
const maxListed = 50;

export function GitCards({ repository }: Props) {
  const { held } = repository.status ?? {};
  return (
    <>
      {held !== undefined && (
        <Card title={`Commit ${shortenCommit(held.commit)} waits for approval`} isWide>
          <HeldPlan held={held} hasLinks />
        </Card>
      )}
      <AppliedCommit repository={repository} />
      <Source repository={repository} />
      <Findings repository={repository} />
    </>
  );
}

function AppliedCommit({ repository: { status } }: Props) {
  const { applied, objectCount } = status ?? {};
  const health = describeCondition(findCondition(status, 'Healthy'), {
    True: { tone: 'good', word: 'Healthy' },
    False: { tone: 'warn', word: 'Not healthy' },
  });
  const drift = describeCondition(findCondition(status, 'Drifted'), {
    True: { tone: 'warn', word: 'Drifted' },
    False: { tone: 'good', word: 'None' },
  });
  return (
    <Card title="Applied commit">
      {applied === undefined ? (
        <p class="muted">No commit is applied yet.</p>
      ) : (
        <Facts
          facts={[
            ['Commit', <code title={applied.id}>{shortenCommit(applied.id)}</code>],
            ['Subject', toVisibleText(applied.subject)],
            ['Author', toVisibleText(applied.author)],
            ['Objects', objectCount],
            ['Health', <Badge standing={health} />],
            ['Drift', <Badge standing={drift} />],
          ]}
        />
      )}
    </Card>
  );
}

function describeCondition(
  condition: Condition | undefined,
  summaries: Readonly<Record<'False' | 'True', StatusSummary>>,
): StatusSummary {
  const { status = 'Unknown' } = condition ?? {};
  return status === 'Unknown' ? { tone: 'idle', word: 'Unknown' } : summaries[status];
}

function Source({ repository: { metadata, spec } }: Props) {
  const dependencies = spec.dependsOn?.map((name) => {
    const reference = refer(gitRepositories, name, metadata.namespace);
    return (
      <p key={name}>
        <ObjectLink to={reference} /> <Badge standing={standingAt(reference)} />
      </p>
    );
  });
  return (
    <Card title="Source">
      <Facts
        facts={[
          ['URL', spec.url],
          ['Follows', spec.branch ?? spec.tag ?? spec.commit ?? 'The default branch'],
          ['Directory', spec.path],
          ['Waits for', dependencies?.length === 0 ? undefined : dependencies],
          ['Held for approval', holdTexts[spec.hold ?? 'DataLoss']],
          ['Manual changes', spec.drift === 'Report' ? 'Reported' : 'Reverted'],
          ['Removed objects', pruneTexts[spec.prune ?? 'KeepData']],
        ]}
      />
    </Card>
  );
}

function Findings({ repository: { status = {} } }: Props) {
  const { problems, unhealthy, drift, contested, overruled, leftOver, leftOverReasons } = status;
  const drifted = findCondition(status, 'Drifted');
  const withheld = drifted?.reason === erasureWithheldReason ? drifted.message.split('\n') : [];
  return (
    <>
      <List title="Problems" heads={['Problem']} rows={problems?.map((line) => [line])} />
      <List
        title="Unhealthy objects"
        heads={['Object', 'Reason', 'Details']}
        rows={unhealthy?.map(({ object, reason, message }) => [
          <ObjectName text={object} />,
          spellOut(reason),
          message,
        ])}
      />
      <List
        title="Drift"
        heads={['Object', 'Differs in', 'Changed by']}
        rows={drift?.map(({ object, fields, managers }) => [
          <ObjectName text={object} />,
          drawFields(fields),
          managers?.join(', '),
        ])}
      />
      <List
        title="Withheld, because it would erase data"
        heads={['Write']}
        rows={withheld.map((line) => [line])}
      />
      <List
        title="Conflicts with other writers"
        heads={['Object', 'Differs in', 'Changed by', 'Next revert']}
        rows={contested?.map(({ object, field, managers, nextRevertAt }) => [
          <ObjectName text={object} />,
          drawFields(field === undefined ? undefined : [field]),
          managers?.join(', '),
          <Ago at={nextRevertAt} />,
        ])}
      />
      <List
        title="Conflicts with Muster’s decisions"
        heads={['Object', 'Cause', 'Details']}
        rows={overruled?.map(({ object, cause, message }) => [
          <ObjectName text={object} />,
          spellOut(cause),
          message,
        ])}
      />
      <List
        title="Left over"
        heads={['Object', 'Why it was not deleted']}
        rows={leftOver?.map((object) => [
          <ObjectName text={object} />,
          leftOverReasons?.find((one) => one.object === object)?.message,
        ])}
      />
    </>
  );
}

function drawFields(fields: readonly string[] | undefined) {
  return (
    fields?.map((field) => (
      <p>
        <code>{toVisibleText(field)}</code>
      </p>
    )) ?? 'The object is deleted'
  );
}

interface ListProps {
  readonly title: string;
  readonly heads: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[] | undefined;
}

function List({ title, heads, rows = [] }: ListProps) {
  if (rows.length === 0) return null;
  return (
    <Card title={title} isWide>
      <SmallTable heads={heads} rows={rows} />
      {rows.length >= maxListed && <p class="hint">Only the first {maxListed} are listed.</p>}
    </Card>
  );
}
