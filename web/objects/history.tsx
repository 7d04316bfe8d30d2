import { events } from '../../src/api/builtin.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { asked } from '../api/asked.ts';
import { findObject, listObjects } from '../api/objects.ts';
import { needsOf } from '../api/relations.ts';
import { may } from '../api/rights.ts';
import { identify, referTo, type AnyResource, type Reference } from '../model/kinds.ts';
import { buildTimeLine, type Lane, type Moment } from '../model/time-line.ts';
import { formatTime, spellOut } from '../model/words.ts';
import { Ago, Badge, Card, ObjectLink, SmallTable } from '../widgets/parts.tsx';

/** Returns the object with `managedFields`, which lists omit. They are at most five seconds old. */
export function withOwners(reference: Reference): KubernetesObject | undefined {
  const { object } = findObject(reference);
  const { resource, name, namespace } = reference;
  if (object === undefined || may({ verb: 'get', resource, name, namespace }) !== true) return object;
  const accept = 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1';
  const query = { resourceVersion: '0' };
  const managedFields = asked<KubernetesObject>(resourcePath(resource, reference), 5_000, { query, accept })
    .value?.metadata.managedFields;
  return managedFields === undefined
    ? object
    : { ...object, metadata: { ...object.metadata, managedFields } };
}

/** The history of an object and its dependencies. */
export function History({
  resource,
  object,
}: {
  readonly resource: AnyResource;
  readonly object: KubernetesObject;
}) {
  const references = [referTo(resource, object), ...needsOf(object).slice(0, 12)];
  const lanes = references.map((reference) => ({ reference, object: withOwners(reference) }));
  const { namespace } = object.metadata;
  const told = listObjects(events, may({ verb: 'list', resource: events }) === true ? undefined : namespace);
  const moments = buildTimeLine(lanes, told.items);
  return (
    <div class="cards">
      <Card title="Timeline" isWide>
        <Lanes lanes={lanes} moments={moments} />
      </Card>
      <Card title="Activity" isWide>
        <SmallTable
          heads={['Time', 'Event', 'Object', 'Details', 'Source']}
          rows={moments.map(({ atMs, of, tone, title: word, text, by }) => [
            <Ago at={atMs} />,
            <Badge standing={{ tone, word }} />,
            <ObjectLink to={of} />,
            text,
            by,
          ])}
        />
      </Card>
    </div>
  );
}

const maxMarks = 300;

/** A chart of the table below it, from the object's creation until now. */
function Lanes({ lanes, moments }: { readonly lanes: readonly Lane[]; readonly moments: readonly Moment[] }) {
  const endMs = Math.max(Date.now(), moments[0]?.atMs ?? 0);
  const createdMs = Date.parse(lanes[0]?.object?.metadata.creationTimestamp ?? '');
  const startMs = Math.min(Math.max(createdMs, endMs - 24 * 3_600_000), endMs - 60_000);
  const shown = moments
    .filter(({ atMs }) => atMs >= startMs)
    .slice(0, maxMarks)
    .toReversed();
  const placeOf = ({ atMs }: Moment) => ({ left: `${(100 * (atMs - startMs)) / (endMs - startMs)}%` });
  const outages = shown.filter(({ isOutage }) => isOutage);
  const label = `${shown.length} events since ${formatTime(startMs)}${outages.length > 0 ? ', including a member failure' : ''}`;
  return (
    <div class="lanes" role="img" aria-label={label}>
      {lanes.map(({ reference }) => (
        <div key={identify(reference)} class="lane">
          <span>
            <span class="muted">{spellOut(reference.resource.kind)}</span> {reference.name}
          </span>
          <span class="track">
            {outages.map((moment) => (
              <span class="outage" style={placeOf(moment)} />
            ))}
            {shown
              .filter(({ of }) => identify(of) === identify(reference))
              .map((moment) => (
                <span
                  class={`dot ${moment.tone}`}
                  style={placeOf(moment)}
                  title={`${formatTime(moment.atMs)} ${moment.title}`}
                />
              ))}
          </span>
        </div>
      ))}
      <div class="lane hint">
        <span />
        <span class="axis">
          <span>{formatTime(startMs)}</span>
          <span>now</span>
        </span>
      </div>
    </div>
  );
}
