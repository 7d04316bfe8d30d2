import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';

import { isWitness } from '../../src/api/cluster/witness.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { memberSettings } from '../../src/api/defaults.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import type { Member } from '../../src/api/generated/member.ts';
import { instances, members } from '../../src/api/generated/resources.ts';
import { keyOf } from '../../src/api/resource.ts';
import { openObject } from '../api/address.ts';
import { describeError } from '../api/request.ts';
import { usageOf } from '../api/usage.ts';
import { referTo } from '../model/kinds.ts';
import { linkToList } from '../model/links.ts';
import { isProblem, statusSummaryOf, type StatusTone } from '../../src/api/status-summary.ts';
import { count } from '../model/words.ts';
import { drawLoad } from '../views/member/member-view.tsx';
import { planFor } from '../views/member/review.ts';
import { Badge, Card, ObjectLink } from '../widgets/parts.tsx';

const maxSquares = 120;
// The hover delay. A plan costs a write, so a pointer that only passes over a member must not request one.
const restMs = 500;

const legend: Readonly<Record<StatusTone, string>> = {
  good: 'Running',
  idle: 'Stopped or frozen',
  busy: 'In progress',
  warn: 'Warning',
  bad: 'Error',
};

/** Members as boxes within their failure domains, instances as squares, votes as dots. */
export function ClusterMap({
  all,
  placed,
}: {
  readonly all: readonly Member[];
  readonly placed: readonly Instance[];
}) {
  const pointed = useSignal<string | undefined>(undefined);
  const timer = useRef<number>(undefined);
  const pointAt = (name: string | undefined): void => {
    clearTimeout(timer.current);
    timer.current = setTimeout(() => (pointed.value = name), restMs);
  };
  const byMember = Map.groupBy(placed, ({ status }) => status?.member);
  const domains = [...Map.groupBy(all, ({ spec }) => memberSettings(spec).failureDomain)].sort(([a], [b]) =>
    a.localeCompare(b),
  );
  return (
    <Card title="Map" isWide>
      <div class="domains">
        {domains.map(([domain, own]) => (
          <div
            key={domain}
            class="domain"
            role="group"
            aria-label={`Failure domain ${domain}`}
            style={{ flexGrow: own.length }}
          >
            {domains.length > 1 && (
              <h3>
                <span class="muted">Failure domain</span> {domain}
              </h3>
            )}
            <div class="boxes">
              {own.map((member) => (
                <MemberBox
                  key={member.metadata.name}
                  member={member}
                  own={byMember.get(member.metadata.name) ?? []}
                  onPoint={pointAt}
                />
              ))}
            </div>
          </div>
        ))}
      </div>
      <ul class="legend hint" aria-label="Legend">
        <li>Instances:</li>
        {Object.entries(legend).map(([tone, text]) => (
          <li key={tone}>
            <span class="squares">
              <span class={tone} />
            </span>
            {text}
          </li>
        ))}
      </ul>
      <p class="hint map-note" role="status">
        {pointed.value === undefined
          ? 'Hover over a member to see the impact of its failure.'
          : describeFailure(pointed.value)}
      </p>
    </Card>
  );
}

function describeFailure(member: string): string {
  const { value, error } = planFor({ action: 'Fail', member });
  if (error !== undefined) return describeError(error);
  if (value === undefined) return `If ${member} fails: …`;
  if (value.quorumProblem !== undefined)
    return `If ${member} fails: ${findCondition(value, 'Ready')?.message ?? value.quorumProblem}.`;
  const { Heal: healed = 0, Down: down = 0 } = value.counts ?? {};
  return `If ${member} fails: quorum is kept, ${count(healed, 'instance fails', 'instances fail')} over, ${count(down, 'stays', 'stay')} down.`;
}

interface BoxProps {
  readonly member: Member;
  readonly own: readonly Instance[];
  readonly onPoint: (name: string | undefined) => void;
}

function MemberBox({ member, own, onPoint }: BoxProps) {
  const {
    metadata: { name },
    status,
  } = member;
  const standing = statusSummaryOf(member);
  const role = status?.roles?.includes('database-leader') === true ? 'leader' : status?.databaseRole;
  const shown =
    own.length <= maxSquares
      ? own
      : [true, false]
          .flatMap((isWanted) => own.filter((one) => isProblem(one, Date.now()) === isWanted))
          .slice(0, maxSquares);
  const enter = () => onPoint(standing.tone === 'bad' ? undefined : name);
  const leave = () => onPoint(undefined);
  return (
    <div
      class={`box ${standing.tone}`}
      onPointerEnter={enter}
      onPointerLeave={leave}
      onFocusIn={enter}
      onFocusOut={leave}
    >
      <div class="box-head">
        <strong>
          <ObjectLink to={referTo(members, member)} />
        </strong>
        <Badge standing={standing} />
        {role !== undefined && role !== 'spare' && <span class={`vote ${role}`}>database {role}</span>}
      </div>
      {/* The link below offers the same for users without a pointer. */}
      <div class="squares" aria-hidden="true">
        {shown.map((one) => (
          <span
            key={keyOf(one)}
            class={statusSummaryOf(one).tone}
            title={`${keyOf(one)}: ${statusSummaryOf(one).word}`}
            onClick={() => openObject(instances, one)}
          />
        ))}
      </div>
      <div class="box-load">
        {usageOf(member) !== undefined && (
          <>
            <span class="hint">CPU</span>
            {drawLoad(member, 'cpu')}
            <span class="hint">Memory</span>
            {drawLoad(member, 'memory')}
          </>
        )}
      </div>
      {isWitness(member) && own.length === 0 ? (
        <p class="hint">
          <span class="chip">Witness</span> It votes, and runs no instances.
        </p>
      ) : (
        <a class="hint" href={linkToList(instances, { q: `member:${name}` })}>
          {count(own.length, 'instance')}
          <span class="unseen"> on {name}</span>
        </a>
      )}
    </div>
  );
}
