import { createHash } from 'node:crypto';

/** The text is not a valid schedule. The message explains the format. */
export class ScheduleError extends Error {
  override readonly name = 'ScheduleError';
}

/** Whether the schedule is due in the minute that starts at `atMs`. */
export type Schedule = (atMs: number) => boolean;

interface Field {
  readonly title: string;
  readonly first: number;
  readonly last: number;
  /** Three-letter names of the values, starting at `first`. */
  readonly names?: readonly string[];
}

const minuteMs = 60_000;
const yearMinutes = 367 * 24 * 60;

const fields: readonly Field[] = [
  { title: 'minute', first: 0, last: 59 },
  { title: 'hour', first: 0, last: 23 },
  { title: 'day of the month', first: 1, last: 31 },
  {
    title: 'month',
    first: 1,
    last: 12,
    names: ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'],
  },
  // Sunday is 0, and 7 as well.
  { title: 'day of the week', first: 0, last: 7, names: ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'] },
];

/**
 * The patterns of LXD's `snapshots.schedule`, in UTC: cron's five fields or an alias, several joined by ", ". The seed
 * chooses minute and hour for the aliases, so that a thousand `@daily` do not begin together. Throws a ScheduleError.
 */
export function parseSchedule(text: string, seed: string): Schedule {
  const patterns = text
    .split(', ')
    .map((pattern) => pattern.trim())
    .filter((pattern) => pattern !== '')
    .map((pattern) => parsePattern(pattern, seed));
  return (atMs) => patterns.some((isDue) => isDue(atMs));
}

/** Parses an instance's schedule, which may also have `@startup`. Throws a ScheduleError. */
export function parseInstanceSchedule(
  text: string,
  seed: string,
): { readonly isDue: Schedule; readonly isDueAtStart: boolean } {
  const patterns = text.split(', ');
  const timed = patterns.filter((pattern) => pattern.trim() !== '@startup');
  return { isDue: parseSchedule(timed.join(', '), seed), isDueAtStart: timed.length < patterns.length };
}

/**
 * Returns the nearest due minute after `fromMs`, or at or before it if `direction` is -1. Returns undefined if there is
 * none within a year.
 */
export function findScheduledTimeMs(isDue: Schedule, fromMs: number, direction: -1 | 1): number | undefined {
  const startMs = Math.floor(fromMs / minuteMs) * minuteMs + (direction === 1 ? minuteMs : 0);
  for (let minutes = 0; minutes < yearMinutes; minutes += 1) {
    const atMs = startMs + direction * minutes * minuteMs;
    if (isDue(atMs)) return atMs;
  }
  return undefined;
}

function parsePattern(pattern: string, seed: string): Schedule {
  const words = (pattern.startsWith('@') ? expandAlias(pattern, seed) : pattern).split(/\s+/);
  if (words.length !== fields.length) {
    throw new ScheduleError(
      `"${pattern}" is not a schedule: write minute, hour, day of the month, month and day of the week, such as "0 3 * * *", or @daily`,
    );
  }
  const [minutes, hours, days, months, weekdays] = fields.map((field, index) =>
    parseField(words[index] ?? '', field),
  );
  const isAny = (index: number): boolean => /^[*?]/.test(words[index] ?? '');
  return (atMs) => {
    const date = new Date(atMs);
    const isDay = days?.has(date.getUTCDate()) === true;
    const isWeekday = weekdays?.has(date.getUTCDay()) === true;
    return (
      minutes?.has(date.getUTCMinutes()) === true &&
      hours?.has(date.getUTCHours()) === true &&
      months?.has(date.getUTCMonth() + 1) === true &&
      // As in cron: if both the day of the month and the weekday are restricted, either may match.
      (isAny(2) || isAny(4) ? isDay && isWeekday : isDay || isWeekday)
    );
  };
}

function expandAlias(alias: string, seed: string): string {
  const [first = 0, second = 0] = createHash('sha256').update(seed).digest();
  const minute = first % 60;
  const hour = second % 24;
  switch (alias) {
    case '@hourly':
      return `${minute} * * * *`;
    case '@daily':
    case '@midnight':
      return `${minute} ${hour} * * *`;
    case '@weekly':
      return `${minute} ${hour} * * 0`;
    case '@monthly':
      return `${minute} ${hour} 1 * *`;
    case '@annually':
    case '@yearly':
      return `${minute} ${hour} 1 1 *`;
    default:
      throw new ScheduleError(
        `"${alias}" is not a schedule: use @hourly, @daily, @midnight, @weekly, @monthly, @annually or @yearly, five cron fields, or for an instance @startup`,
      );
  }
}

/** Parses one cron field, such as `*`, `5`, `1-5`, `10-20/2` or `mon,wed`. */
function parseField(text: string, field: Field): ReadonlySet<number> {
  const numbers = new Set<number>();
  for (const part of text.split(',')) {
    const [range = '', step] = part.split('/');
    const [from, end] = /^[*?]$/.test(range) ? [`${field.first}`, `${field.last}`] : range.split('-');
    // A single number with a step is the start of a range that runs to the last value.
    const to = end ?? (step === undefined ? from : `${field.last}`);
    const low = readNumber(from, field);
    const high = readNumber(to, field);
    const by = Number(step ?? 1);
    if (low === undefined || high === undefined || low > high || !Number.isInteger(by) || by < 1) {
      throw new ScheduleError(
        `"${text}" is not a valid ${field.title} in a schedule: write ${field.first} to ${field.last}, *, ranges such as 1-5, steps such as */10, or a list of these`,
      );
    }
    for (let number = low; number <= high; number += by) numbers.add(number);
  }
  if (field.last === 7 && numbers.has(7)) numbers.add(0);
  return numbers;
}

function readNumber(text: string | undefined, { first, last, names = [] }: Field): number | undefined {
  const named = names.indexOf(text?.toLowerCase() ?? '');
  const number = named >= 0 ? first + named : /^\d{1,2}$/.test(text ?? '') ? Number(text) : -1;
  return number >= first && number <= last ? number : undefined;
}
