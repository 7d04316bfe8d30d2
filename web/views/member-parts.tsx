// Images, pools and networks have a part on each member.
import { members } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { refer } from '../model/kinds.ts';
import type { StatusTone } from '../../src/api/status-summary.ts';
import type { Column } from '../objects/view.ts';
import { Badge, Card, ObjectLink, SmallTable } from '../widgets/parts.tsx';

interface Part {
  readonly name: string;
  readonly state: string;
  readonly message?: string | undefined;
  readonly warnings?: readonly { readonly message: string }[] | undefined;
}

interface WithParts<P extends Part = Part> extends KubernetesObject {
  readonly status?: { readonly members?: readonly P[] | undefined } | undefined;
}

function toneOf({ state, warnings = [] }: Part): StatusTone {
  if (state === 'Ready' || state === 'Created') return warnings.length > 0 ? 'warn' : 'good';
  return ['Errored', 'Failed', 'Unavailable'].includes(state) ? 'bad' : 'busy';
}

function noteOf({ message, warnings = [] }: Part): string {
  return [message, ...warnings.map((one) => one.message)].filter(Boolean).join('; ');
}

const maxShown = 5;

/** Unhealthy members come first, so that they are never the ones that are cut off. */
export const partsColumn: Column<WithParts> = {
  key: 'member',
  title: 'Members',
  text: ({ status }) => status?.members?.map(({ name }) => name).join(', '),
  draw({ status }) {
    const parts = (status?.members ?? []).toSorted(
      (a, b) => Number(toneOf(a) === 'good') - Number(toneOf(b) === 'good'),
    );
    return (
      <span class="parts">
        {parts.slice(0, maxShown).map((part) => (
          <span key={part.name} title={`${part.state} ${noteOf(part)}`.slice(0, 500)}>
            <Badge standing={{ tone: toneOf(part), word: part.name }} />
            <span class="unseen">{part.state}</span>
          </span>
        ))}
        {parts.length > maxShown && <span class="muted">+{parts.length - maxShown}</span>}
      </span>
    );
  },
};

interface PartsCardProps<P extends Part> {
  readonly object: WithParts<P>;
  readonly more?: Pick<Column<P>, 'draw' | 'title'>;
}

export function PartsCard<P extends Part>({ object, more }: PartsCardProps<P>) {
  return (
    <Card title="Status by member" isWide>
      <SmallTable
        heads={['Member', 'State', ...(more === undefined ? [] : [more.title]), 'Message']}
        rows={(object.status?.members ?? []).map((part) => [
          <ObjectLink to={refer(members, part.name)} />,
          <Badge standing={{ tone: toneOf(part), word: part.state }} />,
          ...(more === undefined ? [] : [more.draw?.(part)]),
          noteOf(part),
        ])}
        empty="Not on any member yet."
      />
    </Card>
  );
}
