import { fieldCause } from '../field-cause.ts';
import { asObject, asText, type JsonObject } from '../../../base/json-object.ts';
import type { OpenApiSchema } from '../open-api-schema.ts';
import { builtInKind } from './built-in-kind.ts';
import { checkEvent } from './check-event.ts';
import { withMicroTimes, withMicroTimesIn } from './micro-time.ts';
import { asAtomic, field, resourceSchema } from './schema-parts.ts';
import { withReadableEventTimes } from './readable-event-times.ts';

const objectReference = asAtomic(
  field.object('A reference to an object.', {
    apiVersion: field.text('Group and version of the object.'),
    kind: field.text('Kind of the object.'),
    namespace: field.text('Namespace of the object.'),
    name: field.text('Name of the object.'),
    uid: field.text('UID of the object.'),
    resourceVersion: field.text('Resource version of the object.'),
    fieldPath: field.text('Path of the field that the reference points to.'),
  }),
);

/** Optional times of an event are null rather than absent, as clients write and expect them. */
const nullableTime = (description: string): OpenApiSchema => ({ ...field.time(description), nullable: true });

export const eventKind = builtInKind({
  kind: 'Event',
  shortNames: ['ev'],
  selectableFields: [
    ...['kind', 'namespace', 'name', 'uid', 'apiVersion', 'resourceVersion', 'fieldPath'].map(
      (key) => `involvedObject.${key}`,
    ),
    ...['reason', 'reportingComponent', 'source', 'type'],
  ],
  schema: resourceSchema(
    'A report of something that happened to an object. Events are informational, expire, and may be lost.',
    {
      'involvedObject!': { ...objectReference, description: 'The object that the event is about.' },
      reason: field.text('Machine-readable reason for the event.'),
      message: field.text('Human-readable description.'),
      source: field.object('The reporter of the event (deprecated form).', {
        component: field.text('The component that reported it.'),
        host: field.text('The host that it ran on.'),
      }),
      firstTimestamp: nullableTime('When the event was first seen (deprecated form).'),
      lastTimestamp: nullableTime('When the event was last seen (deprecated form).'),
      count: field.integer('How often the event was seen (deprecated form).'),
      type: field.text('Normal or Warning.'),
      eventTime: nullableTime('When the event was first seen, to the microsecond.'),
      series: field.object('Set if the event represents a series of similar events.', {
        count: field.integer('How often it was seen.'),
        lastObservedTime: nullableTime('When it was last seen.'),
      }),
      action: field.text('The action that was taken, or failed.'),
      related: { ...objectReference, description: 'A second, related object.' },
      reportingComponent: field.text('The component that reported the event.'),
      reportingInstance: field.text('The instance of the reporting component.'),
    },
  ),
  prepare(object) {
    const timed = withExactTimes(object);
    // New-style recorders omit the deprecated `source`, but readers expect it.
    return timed['source'] === null || timed['source'] === undefined ? { ...timed, source: {} } : timed;
  },
  repair: withReadableEventTimes,
  validateMore: checkEvent,
});

function withExactTimes(event: JsonObject): JsonObject {
  return withMicroTimesIn(withMicroTimes(event, ['eventTime']), 'series', ['lastObservedTime']);
}

/** The name of each field in `events.k8s.io`, and in the core group, under which it is stored. */
const storedNames: Readonly<Record<string, string>> = {
  regarding: 'involvedObject',
  note: 'message',
  reportingController: 'reportingComponent',
  deprecatedSource: 'source',
  deprecatedFirstTimestamp: 'firstTimestamp',
  deprecatedLastTimestamp: 'lastTimestamp',
  deprecatedCount: 'count',
};
const shownNames = Object.fromEntries(Object.entries(storedNames).map(([shown, stored]) => [stored, shown]));
const { required: _required, properties = {}, ...schema } = eventKind.schema;

/** The core group's Events, served under the field names that newer clients use. */
export const newEventKind = builtInKind({
  group: 'events.k8s.io',
  kind: 'Event',
  shortNames: ['ev'],
  selectableFields: eventKind.selectableFields.filter((path) => path !== 'source').map(showField),
  schema: { ...schema, properties: rename(properties, shownNames) },
  storedAs: {
    kind: eventKind,
    toStored: (event) => ({
      source: {},
      involvedObject: {},
      ...withoutDerivedTime(rename(event, storedNames)),
    }),
    fromStored: (event) =>
      rename(
        withReadableEventTimes({ ...event, eventTime: event['eventTime'] ?? deriveTime(event) }),
        shownNames,
      ),
  },
  prepare: withExactTimes,
  *validateMore(event, stored) {
    // Only old-style Events may lack `eventTime`, and those are created through the core group.
    if (stored === undefined && typeof event['eventTime'] !== 'string')
      yield fieldCause.required('eventTime');
    const before = stored === undefined ? undefined : withoutDerivedTime(rename(stored, storedNames));
    const after = rename(event, storedNames);
    for (const cause of checkEvent(stored === undefined ? after : withoutDerivedTime(after), before)) {
      yield { ...cause, field: showField(cause.field ?? '') };
    }
  },
});

/** Typed clients require `eventTime` in this group, so an event of the old form shows its creation time there. */
function deriveTime({ metadata }: JsonObject): JsonObject[string] {
  return withExactTimes({ eventTime: asObject(metadata)['creationTimestamp'] ?? null })['eventTime'] ?? null;
}

/** Keeps an old-style Event old-style when a client writes back what it has read. */
function withoutDerivedTime(event: JsonObject): JsonObject {
  const { eventTime, ...rest } = event;
  const isNewForm = ['action', 'reportingComponent', 'reportingInstance'].every(
    (key) => asText(event[key]) !== '',
  );
  return !isNewForm && eventTime === deriveTime(event) ? rest : event;
}

function rename<T>(
  event: Readonly<Record<string, T>>,
  names: Readonly<Record<string, string>>,
): Record<string, T> {
  return Object.fromEntries(Object.entries(event).map(([key, value]) => [names[key] ?? key, value]));
}

function showField(path: string): string {
  const [first = '', ...rest] = path.split('.');
  return [shownNames[first] ?? first, ...rest].join('.');
}
