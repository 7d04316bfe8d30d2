import { isJsonObject, type JsonObject } from '../../../src/base/json-object.ts';

/** Markup, a script address, escape sequences, a turn of direction, a template, and a key that objects inherit. */
export const hostileText = [
  '<img src=x onerror="globalThis.opened=1"><script>globalThis.opened=1</script>',
  'javascript:globalThis.opened=1',
  '\u001b]52;c;b3BlbmVk\u0007\u001b[2J\u202egnp.exe',
  '${7*7}{{7*7}}../../..%2f%zz#?&__proto__',
].join(' ');

/** A value of this schema in which every field is set, and every text is `text`, whatever the schema says of its form. */
export function fillAll(schema: JsonObject, text: string): unknown {
  const { type, properties, additionalProperties: entries, items } = schema;
  if (isJsonObject(properties))
    return Object.fromEntries(
      Object.entries(properties).map(([key, inner]) => [key, fillAll(inner as JsonObject, text)]),
    ); // a schema
  if (isJsonObject(entries))
    return Object.fromEntries([text, '__proto__', 'constructor'].map((key) => [key, fillAll(entries, text)]));
  if (isJsonObject(items)) return [fillAll(items, text)];
  if (type === 'object') return { [text]: text };
  return { boolean: true, integer: 7, number: 7 }[String(type)] ?? text;
}
