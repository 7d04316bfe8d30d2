// Muster accepts more forms of these values than LXD does. Each function returns other text unchanged.
import { nanosPerUnit, parseQuantity } from '../../api/formats/parse-quantity.ts';
import { formatBytes } from '../../api/formats/quantity.ts';

/** LXD takes only whole numbers, and its units end with B: `1.5Gi` becomes `1536MiB`. */
export function toLxdSize(text: string): string {
  if (/^\d+(([kMGTPE]|[KMGTPE]i)?B)?$/.test(text)) return text;
  const quantity = text.replace(/B$/, '').replace(/K$/, 'k');
  if (/^\d+([kMGTPE]|[KMGTPE]i)$/.test(quantity)) return `${quantity}B`;
  const nanos = parseQuantity(quantity);
  if (nanos === undefined) return text;
  return `${formatBytes(Number((nanos + nanosPerUnit - 1n) / nanosPerUnit))}B`;
}

/** A quota may be a quantity, such as `1k` or `1500m`. It limits whole things, so its fraction has no effect. */
export function toLxdCount(text: string): string {
  const nanos = /^\d+$/.test(text) ? undefined : parseQuantity(text);
  return nanos === undefined ? text : String(nanos / nanosPerUnit);
}

/** LXD takes each unit once, with one space between the parts. */
export function toLxdExpiry(text: string): string {
  // Checked first, because the search below takes quadratic time on a long run of digits.
  if (!/^(?:\d{1,9}[SMHdwmy] *){1,64}$/.test(text.trim())) return text;
  const sums = new Map<string, number>();
  for (const [, count, unit = ''] of text.matchAll(/(\d+)([SMHdwmy])/g))
    sums.set(unit, (sums.get(unit) ?? 0) + Number(count));
  return [...sums].map(([unit, count]) => `${count}${unit}`).join(' ');
}

/** LXD takes one space between the fields, and only 0 for Sunday. */
export function toLxdSchedule(text: string): string {
  const patterns = text.split(', ').flatMap((pattern) => {
    const fields = pattern.match(/\S+/g);
    if (fields === null) return [];
    return fields.map((field, index) => (index === 4 ? toLxdWeekdays(field) : field)).join(' ');
  });
  return patterns.join(', ');
}

function toLxdWeekdays(field: string): string {
  return field.replaceAll(/(?<=^|,)(?:(\d)-)?0?7(?:\/(\d+))?(?=,|$)/g, (_all, first = '7', step = '1') => {
    const days: number[] = [];
    for (let day = Number(first); day <= 7; day += Math.max(1, Number(step))) days.push(day % 7);
    return days.join(',');
  });
}
