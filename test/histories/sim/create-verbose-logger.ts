import { writeSync } from 'node:fs';

import { describeError } from '../../../src/base/describe-error.ts';
import type { Logger } from '../../../src/base/logger.ts';

/** Writes the members' logs to standard error, and each commit with the fields that it has changed. */
export function createVerboseLogger(
  context: object = {},
  known = new Map<string, Map<string, string>>(),
): Logger {
  const print = (text: string): void =>
    void writeSync(2, `${(performance.now() / 1_000).toFixed(3)} ${text}\n`);
  const log = (fields: object, message: string): void =>
    print(
      `${message} ${JSON.stringify({ ...context, ...fields }, (_key, value: unknown) => (value instanceof Error ? describeError(value) : value))}`,
    );
  return {
    debug({ key, object }: { readonly key?: string; readonly object?: object }, message) {
      if (message !== 'commit' || key === undefined || key.includes('/events/')) return;
      const before = known.get(key) ?? new Map<string, string>();
      const after = new Map(flatten(object, ''));
      known.set(key, after);
      const changed = [...new Set([...after.keys(), ...before.keys()])].filter(
        (field) => before.get(field) !== after.get(field),
      );
      print(
        `${key.split('/').slice(3).join('/')} ${object === undefined ? '-' : changed.map((field) => `${field}=${after.get(field) ?? ''}`).join(' ')}`,
      );
    },
    info: log,
    warn: log,
    error: log,
    child: (fields) => createVerboseLogger({ ...context, ...fields }, known),
  };
}

function flatten(value: unknown, at: string): readonly (readonly [string, string])[] {
  if (/managedFields|resourceVersion|observedGeneration/.test(at)) return [];
  if (typeof value !== 'object' || value === null) return [[at, JSON.stringify(value)]];
  if ('reason' in value && 'type' in value && 'status' in value && 'message' in value)
    return [
      [
        value.type as string,
        `${value.status as string}(${value.reason as string}: ${value.message as string})`,
      ],
    ];
  return Object.entries(value).flatMap(([key, inner]) =>
    flatten(inner, at === '' || at === 'status' ? key : `${at}.${key}`),
  );
}
