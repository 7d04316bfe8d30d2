import { toGoTime } from '../../../api/formats/go-time.ts';
import { isJsonObject, type JsonObject } from '../../../base/json-object.ts';
import { withMicroTimes } from './micro-time.ts';

/**
 * Returns a stored Event with times that a Go client can read, or `kubectl events` would reject the whole list. Returns the
 * same object if they are readable already.
 */
export function withReadableEventTimes(event: JsonObject): JsonObject {
  const timed = withMicroTimes(withGoTimes(event, ['eventTime', 'firstTimestamp', 'lastTimestamp']), [
    'eventTime',
  ]);
  const { series } = timed;
  if (!isJsonObject(series)) return timed;
  const shown = withMicroTimes(withGoTimes(series, ['lastObservedTime']), ['lastObservedTime']);
  return shown === series ? timed : { ...timed, series: shown };
}

function withGoTimes(object: JsonObject, keys: readonly string[]): JsonObject {
  return keys.reduce((result, key) => {
    const time = result[key];
    return typeof time !== 'string' || toGoTime(time) === time
      ? result
      : { ...result, [key]: toGoTime(time) };
  }, object);
}
