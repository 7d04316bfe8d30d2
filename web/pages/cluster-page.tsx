import { events } from '../../src/api/builtin.ts';
import { isMemberIn, listJoinedMembers } from '../../src/api/cluster/member-state.ts';
import { withoutWitnesses } from '../../src/api/cluster/witness.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import type { Member } from '../../src/api/generated/member.ts';
import { instances, members, storagePools } from '../../src/api/generated/resources.ts';
import { allocatableOf } from '../../src/api/placement/allocatable.ts';
import { nameClearly, namespace } from '../api/namespace.ts';
import { listObjects } from '../api/objects.ts';
import { problems, type Problem, areProblemsKnown } from '../api/relations.ts';
import { session } from '../api/session.ts';
import { usageOf } from '../api/usage.ts';
import { referTo } from '../model/kinds.ts';
import { linkToList, linkToPage } from '../model/links.ts';
import { listConditions, statusSummaryOf, type StatusTone } from '../../src/api/status-summary.ts';
import { timeOf } from '../model/time-line.ts';
import { count, formatCpu, spellOut } from '../model/words.ts';
import { stateColumn } from '../objects/columns.tsx';
import { Involved } from '../views/event-view.tsx';
import { PoolFill } from '../views/storage/pool-views.tsx';
import { Loading } from '../widgets/lazy.tsx';
import {
  Ago,
  Badge,
  Card,
  Dot,
  Facts,
  Meter,
  Notice,
  ObjectLink,
  PageHead,
  SmallTable,
  drawBytesMeter,
} from '../widgets/parts.tsx';
import { ClusterMap } from './cluster-map.tsx';
import { LimitsCard } from '../objects/limits-card.tsx';
import { findMissingProtection } from '../../src/api/healing/missing-protection.ts';
import { survivableCondition } from '../../src/api/healing/survivable.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';

export function ClusterPage() {
  const all = listObjects(members);
  const placed = listObjects(instances, namespace.value);
  if (!areProblemsKnown.value)
    return (
      <div class="page">
        <PageHead title="Cluster" />
        <Loading />
      </div>
    );
  if (placed.refusal !== undefined && all.items.length === 0)
    return (
      <div class="page">
        <PageHead title="Cluster" />
        <Notice tone="warn">{placed.refusal} Select your namespace at the top left.</Notice>
      </div>
    );
  const { tone, text } = sumUp(all.items, placed.items);
  const found = problems.value;
  return (
    <div class="page">
      <PageHead title="Cluster" />
      <p class="headline">
        <Dot tone={tone} /> {text}
      </p>
      <div class="cards">
        {found.length > 0 && (
          <Card
            title="Problems"
            isWide
            more={found.length > 5 && <a href={linkToPage('problems')}>All {found.length}</a>}
          >
            <ProblemTable found={found.slice(0, 5)} />
          </Card>
        )}
        {all.items.length > 0 && <ClusterMap all={all.items} placed={placed.items} />}
        {all.items.length > 0 && <Capacity all={all.items} />}
        <LimitsCard namespace={namespace.value} />
        <LastChanges />
      </div>
    </div>
  );
}

/** Summarizes the cluster. Members are mentioned only to users who may list them. */
function sumUp(
  all: readonly Member[],
  placed: readonly Instance[],
): { readonly tone: StatusTone; readonly text: string } {
  if (session.value?.hasQuorum === false)
    return { tone: 'bad', text: 'The cluster has no quorum. Showing the last known state.' };
  const away = all.filter((one) => statusSummaryOf(one).tone === 'bad').length;
  const online = listJoinedMembers(all).filter((one) => statusSummaryOf(one).tone !== 'bad').length;
  const pending = all.filter((one) => isMemberIn(one, 'Pending')).length;
  const running = placed.filter(({ status }) => status?.state === 'Running').length;
  const open = problems.value.length;
  const parts = [
    ...(all.length === 0
      ? []
      : [`${online.toLocaleString('en')}/${count(all.length - pending, 'member')} online`]),
    ...(pending === 0 ? [] : [`${pending.toLocaleString('en')} pending`]),
    `${running.toLocaleString('en')}/${count(placed.length, 'instance')} running`,
  ];
  const verdict = open === 0 ? 'No problems' : count(open, 'problem');
  return { tone: away > 0 ? 'bad' : open > 0 ? 'warn' : 'good', text: [verdict, ...parts].join(' · ') };
}

/** The state of an instance that runs would hide why it is listed. */
function drawProblem(object: KubernetesObject) {
  const { tone, word, reason = '' } = statusSummaryOf(object);
  if (tone !== 'warn' || !['Running', 'Stopped'].includes(word)) return stateColumn.draw?.(object);
  const missing = findMissingProtection({ ...object, status: { conditions: listConditions(object) } });
  const isAtRisk = missing !== undefined && reason.endsWith(missing.message);
  const risk = missing?.type === survivableCondition ? 'Would not survive' : 'Not protected';
  return (
    <>
      <Badge standing={{ tone, word: isAtRisk ? risk : 'Needs attention' }} />
      <p class="second-line">{reason}</p>
    </>
  );
}

function ProblemTable({ found }: { readonly found: readonly Problem[] }) {
  return (
    <div class="problems">
      <SmallTable
        heads={['Object', 'Problem']}
        rows={found.slice(0, 200).map(({ resource, object }) => [
          <>
            <span class="muted">{spellOut(resource.kind)}</span>{' '}
            <ObjectLink to={referTo(resource, object)}>{nameClearly(object.metadata)}</ObjectLink>
          </>,
          drawProblem(object),
        ])}
        empty="No problems."
      />
    </div>
  );
}

export function ProblemsPage() {
  const found = problems.value;
  const more = found.length > 200 && (
    <a href={linkToList(instances, { q: 'is:problem' })}>All instances with a problem</a>
  );
  return (
    <div class="page">
      <PageHead title="Problems" note={<span class="count">{found.length}</span>} />
      <Card title="Current problems" more={more}>
        <ProblemTable found={found} />
      </Card>
    </div>
  );
}

function Capacity({ all }: { readonly all: readonly Member[] }) {
  const measured = withoutWitnesses(all).filter((member) => usageOf(member) !== undefined);
  const sumOf = (read: (member: Member) => number | undefined): number =>
    measured.reduce((sum, one) => sum + (read(one) ?? 0), 0);
  const cpus = sumOf((one) => allocatableOf(one).cpus);
  const busy = sumOf((one) => usageOf(one)?.cpuCount);
  const bytes = sumOf(({ status }) => status?.capacity?.memoryBytes);
  const used = sumOf((one) => usageOf(one)?.memoryBytes);
  return (
    <Card title="Capacity">
      <Facts
        facts={[
          ['CPU', cpus > 0 && <Meter label="CPU" share={busy / cpus} text={formatCpu(busy, cpus)} />],
          ['Memory', bytes > 0 && drawBytesMeter('Memory', used, bytes)],
          ...listObjects(storagePools).items.map(
            (pool) => [`Pool ${pool.metadata.name}`, <PoolFill pool={pool} />] as const,
          ),
        ]}
      />
    </Card>
  );
}

function LastChanges() {
  // Each backup creates and deletes a snapshot of every disk, which would leave room for nothing else.
  const timed = listObjects(events, namespace.value)
    .items.filter(({ involvedObject, type }) => involvedObject.kind !== 'Snapshot' || type === 'Warning')
    .map((event) => ({ event, atMs: timeOf(event) }));
  return (
    <Card title="Recent events" more={<a href={linkToList(events)}>All events</a>}>
      <SmallTable
        heads={['Object', 'Reason', 'Time']}
        rows={timed
          .sort((a, b) => b.atMs - a.atMs)
          .slice(0, 6)
          .map(({ event, atMs }) => [
            <Involved event={event} />,
            <Badge standing={statusSummaryOf(event)} />,
            <Ago at={atMs} />,
          ])}
        empty="No recent events."
      />
    </Card>
  );
}
