import type { KubernetesObject } from '../../src/api/meta.ts';
import { isJsonObject, valueAt } from '../../src/base/json-object.ts';
import { findCauses, listUsers, needsOf, standingAt } from '../api/relations.ts';
import { listFineChanges } from '../model/changes.ts';
import { isEmptyList, summarize } from '../model/form-texts.ts';
import { identify, referTo, type Reference } from '../model/kinds.ts';
import { linkToList } from '../model/links.ts';
import { listConditions, statusSummaryOf } from '../../src/api/status-summary.ts';
import { capitalize, formatValue, labelField, spellOut } from '../model/words.ts';
import { Ago, Badge, Card, Dot, Facts, Notice, ObjectLink, SmallTable } from '../widgets/parts.tsx';
import { GitNotice } from './git-notice.tsx';
import type { View } from './view.ts';

interface OverviewProps {
  readonly view: View;
  readonly object: KubernetesObject;
}

export function Overview({ view, object }: OverviewProps) {
  const conditions = listConditions(object);
  return (
    <div class="cards">
      <Why object={object} />
      <GitNotice object={object} />
      {view.drawCards?.(object)}
      <About view={view} object={object} />
      <Relations view={view} object={object} />
      {conditions.length > 0 && (
        <Card title="Conditions" isWide>
          <SmallTable
            heads={['Condition', 'Status', 'Message', 'Since']}
            rows={conditions.map(({ type, status, reason, message, lastTransitionTime }) => [
              spellOut(type),
              status,
              message || reason,
              <Ago at={lastTransitionTime} />,
            ])}
          />
        </Card>
      )}
    </div>
  );
}

/** Shows the object's own reason, then that of its dependency, and so on to the root cause. */
function Why({ object }: { readonly object: KubernetesObject }) {
  const { tone, reason } = statusSummaryOf(object);
  if (reason === undefined) return null;
  const causes = findCauses(object);
  // Many reasons end with their cause's reason, which the next line shows, so strip that.
  const before = (text = '', index: number): string => {
    const told = `: ${causes[index]?.standing.reason ?? '\0'}`;
    return text.endsWith(told) ? text.slice(0, -told.length) : text;
  };
  return (
    <section class="wide" aria-label="Status reason">
      <Notice tone={tone}>
        <ol class="chain">
          <li>{capitalize(before(reason, 0))}</li>
          {causes.map(({ reference, standing }, index) => (
            <li key={identify(reference)}>
              {spellOut(reference.resource.kind)} <ObjectLink to={reference} /> <Badge standing={standing} />{' '}
              {before(standing.reason, index + 1)}
            </li>
          ))}
        </ol>
      </Notice>
    </section>
  );
}

const maxFacts = 60;

/** Objects, such as rules, get one line each. */
function listItems(items: readonly unknown[]) {
  if (!items.some(isJsonObject)) return formatValue(items);
  return (
    <>
      {items.slice(0, maxFacts).map((item) => (
        <p>{summarize(item, maxFacts)}</p>
      ))}
      {items.length > maxFacts && <p class="muted">and {items.length - maxFacts} more</p>}
    </>
  );
}

/** For a kind without its own cards, lists each field that is set. */
function About({ view, object }: OverviewProps) {
  const { apiVersion: _apiVersion, kind: _kind, metadata, ...rest } = object;
  const description = valueAt(rest, ['spec', 'description']);
  const fields = view.drawCards === undefined ? listFineChanges({}, rest) : [];
  const labels = Object.entries(metadata.labels ?? {}).map((pair) => pair.join('='));
  return (
    <Card title="About">
      <Facts
        facts={[
          ['Namespace', metadata.namespace],
          ['Description', fields.length === 0 && formatValue(description)],
          ['Created', <Ago at={metadata.creationTimestamp} />],
          [
            'Labels',
            labels.length > 0 && (
              <span class="chips">
                {labels.map((label) => (
                  <a key={label} class="chip" href={linkToList(view.resource, { q: `label:${label}` })}>
                    {label}
                  </a>
                ))}
              </span>
            ),
          ],
          ...fields
            .filter(({ path }) => !['conditions', 'observedGeneration'].includes(path[1] ?? ''))
            .filter(({ path, after }) => path[0] !== 'status' || !isEmptyList(after))
            .slice(0, maxFacts)
            .map(
              ({ path, after }) =>
                [
                  labelField(path) +
                    (path[0] === 'status' && valueAt(rest, path.with(0, 'spec')) !== undefined
                      ? ' (actual)'
                      : ''),
                  Array.isArray(after) ? listItems(after) : formatValue(after),
                ] as const,
            ),
        ]}
      />
    </Card>
  );
}

const maxRelated = 12;

function Relations({ view, object }: OverviewProps) {
  const needs = needsOf(object);
  const users = listUsers(referTo(view.resource, object));
  if (needs.length + users.length === 0) return null;
  const side = (title: string, references: readonly Reference[]) =>
    references.length > 0 && (
      <div>
        <h3>{title}</h3>
        <ul aria-label={title}>
          {references.slice(0, maxRelated).map((reference) => (
            <li key={identify(reference)}>
              <Dot tone={standingAt(reference).tone} />
              <span class="muted">{spellOut(reference.resource.kind)}</span> <ObjectLink to={reference} />
            </li>
          ))}
          {references.length > maxRelated && <li class="muted">and {references.length - maxRelated} more</li>}
        </ul>
      </div>
    );
  return (
    <Card title="Related">
      <div class="relations">
        {side('Depends on', needs)}
        {side('Used by', users)}
      </div>
    </Card>
  );
}
