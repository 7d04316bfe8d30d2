import { type Exchange, headerOf } from './exchange.ts';

/** The user agents of human readers. Other clients get compact JSON, which is faster. */
const readers = /^(?:curl|Wget|Mozilla\/5\.0)/u;

export function wantsIndented({ url, request, isStream }: Exchange): boolean {
  if (isStream) return false;
  const asked = url.searchParams.get('pretty');
  if (asked !== null) return ['', '1', 'true'].includes(asked);
  return readers.test(headerOf(request, 'user-agent') ?? '');
}

/** Preserves the source text of numbers, because some have more digits than a JavaScript number can hold. */
export function indentJson(text: string): string {
  const value = sourceJson.parse(text, (_key, member, { source }) =>
    typeof member === 'number' && source !== undefined ? sourceJson.rawJSON(source) : member,
  );
  return `${JSON.stringify(value, null, 2)}\n`;
}

type Revive = (key: string, member: unknown, context: { readonly source?: string }) => unknown;

// This API is newer than TypeScript's standard library types.
const sourceJson = JSON as unknown as {
  parse: (text: string, revive: Revive) => unknown;
  rawJSON: (text: string) => unknown;
};
