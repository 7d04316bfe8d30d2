import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../field-cause.ts';
import { type JsonObject, asObject, asText } from '../../../base/json-object.ts';

const maxTextLength = 128;
const maxMessageLength = 1024;
const changeable = new Set(['metadata', 'series', 'apiVersion', 'kind']);

/**
 * Validates an Event in the core group's form. One with `eventTime` is new-style: it must name its reporter and action, and
 * only its series may change. The others come from older recorders, which update counts freely.
 */
export function* checkEvent(event: JsonObject, stored: JsonObject | undefined): Generator<StatusCause> {
  yield* checkNamespace(event);
  if (asText(event['eventTime']) === '') return;
  yield* checkTexts(event);
  if (asText(stored?.['eventTime']) === '') return;
  for (const key of new Set([...Object.keys(event), ...Object.keys(stored ?? {})])) {
    if (changeable.has(key) || isDeepStrictEqual(event[key], stored?.[key])) continue;
    yield fieldCause.invalid(key, event[key] ?? null, 'field is immutable');
  }
}

/** An Event is in its object's namespace. Events about cluster-scoped objects are in `default` or `kube-system`. */
function* checkNamespace({ metadata, involvedObject }: JsonObject): Generator<StatusCause> {
  const namespace = asText(asObject(metadata)['namespace']);
  const wanted = asText(asObject(involvedObject)['namespace']);
  const allowed = wanted === '' ? ['default', 'kube-system'] : [wanted];
  if (allowed.includes(namespace)) return;
  yield fieldCause.invalid('involvedObject.namespace', wanted, 'does not match event.namespace');
}

function* checkTexts(event: JsonObject): Generator<StatusCause> {
  for (const key of ['reportingComponent', 'reportingInstance', 'action', 'reason']) {
    const text = asText(event[key]);
    const shown = key === 'reportingComponent' ? 'reportingController' : key;
    if (text === '') yield fieldCause.required(shown);
    if (text.length > maxTextLength) yield fieldCause.tooLong(shown, maxTextLength);
  }
  if (asText(event['message']).length > maxMessageLength) {
    yield fieldCause.tooLong('message', maxMessageLength);
  }
  const { type } = event;
  if (type !== 'Normal' && type !== 'Warning') {
    yield fieldCause.invalid('type', type ?? '', 'has invalid value: must be Normal or Warning');
  }
}
