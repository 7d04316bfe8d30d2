import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';

import { findCondition } from '../../src/api/conditions.ts';
import { memberSettings } from '../../src/api/defaults.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import type { Member } from '../../src/api/generated/member.ts';
import { instances, members } from '../../src/api/generated/resources.ts';
import { keyOf } from '../../src/api/resource.ts';
import { navigate } from '../api/address.ts';
import { describeError } from '../api/request.ts';
import { referTo } from '../model/kinds.ts';
import { linkTo, linkToList } from '../model/links.ts';
import { isProblem, standingOf } from '../model/standing.ts';
import { count } from '../model/words.ts';
import { drawLoad } from '../views/member/member-view.tsx';
import { planFor } from '../views/member/review.ts';
import { Badge, Card, ObjectLink } from '../widgets/parts.tsx';

const mostSquares = 120;
// Asking takes a write, so a pointer that only passes by does not.
const restMs = 500;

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
            {domains.length > 1 && <h3>{domain}</h3>}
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
      <p class="hint map-note" role="status">
        {pointed.value === undefined
          ? 'Point at a member to see what happens if it fails.'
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
  return `If ${member} fails: the quorum holds, ${count(healed, 'instance starts', 'instances start')} elsewhere, ${count(down, 'stays', 'stay')} down.`;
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
  const standing = standingOf(member);
  const role = status?.roles?.includes('database-leader') === true ? 'leader' : status?.databaseRole;
  const shown =
    own.length <= mostSquares
      ? own
      : [...own.filter(isProblem), ...own.filter((one) => !isProblem(one))].slice(0, mostSquares);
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
        {role !== undefined && role !== 'spare' && <span class={`vote ${role}`}>{role}</span>}
      </div>
      {/* The link below leads to the same for those who use no pointer. */}
      <div class="squares" aria-hidden="true">
        {shown.map((one) => (
          <span
            key={keyOf(one)}
            class={standingOf(one).tone}
            title={`${keyOf(one)}: ${standingOf(one).word}`}
            onClick={() => navigate(linkTo(referTo(instances, one)))}
          />
        ))}
      </div>
      <div class="box-load">
        {drawLoad(member, 'cpu')}
        {drawLoad(member, 'memory')}
      </div>
      <a class="hint" href={linkToList(instances, { q: `member:${name}` })}>
        {count(own.length, 'instance')}
        <span class="unseen"> on {name}</span>
      </a>
    </div>
  );
}
