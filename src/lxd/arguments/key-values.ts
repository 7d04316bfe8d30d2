import { UsageError } from '../../base/usage-error.ts';

/** Parses LXD's two forms: any number of `key=value`, or one key and its value as two words. */
export function readKeyValues(words: readonly string[]): ReadonlyMap<string, string> {
  const [key = '', value] = words;
  if (words.length === 2 && value !== undefined && !key.includes('=')) return new Map([[key, value]]);
  const pairs = words.map((word) => {
    const end = word.indexOf('=');
    if (end > 0) return [word.slice(0, end), word.slice(end + 1)] as const;
    throw new UsageError(`"${word}" has no value: write key=value`);
  });
  const values = new Map(pairs);
  const twice = pairs.find(([one, text]) => values.get(one) !== text);
  if (twice !== undefined) throw new UsageError(`"${twice[0]}" has two values`);
  return values;
}
