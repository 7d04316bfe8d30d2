import { CORE_SCHEMA } from 'js-yaml';

const booleans: ReadonlyMap<string, boolean> = new Map([
  ...'y Y yes Yes YES true True TRUE on On ON'.split(' ').map((word) => [word, true] as const),
  ...'n N no No NO false False FALSE off Off OFF'.split(' ').map((word) => [word, false] as const),
]);

/** Takes YAML 1.1's words too, as kubectl, LXD and Compose do. Returns undefined for any other text. */
export function readBoolean(text: string): boolean | undefined {
  return booleans.get(text);
}

/** The value of an unquoted scalar in YAML 1.2, where `010` is ten and `yes` is text. */
export function parseUnquotedScalar(text: string): unknown {
  return CORE_SCHEMA.resolveImplicitScalarTag(text).value;
}

/** The value of an unquoted scalar for kubectl, whose parser follows YAML 1.1 and Go's number syntax. */
export function readAsKubectl(text: string): unknown {
  const boolean = readBoolean(text);
  if (boolean !== undefined) return boolean;
  if (!/^[-+.\d]/.test(text)) return parseUnquotedScalar(text);
  const [, sign = '', digits = ''] = /^([-+]?)(.*)$/s.exec(text.replaceAll('_', '')) ?? [];
  const isPrefixed = /^0(b[01]+|o?[0-7]+|x[\da-f]+)$/i.test(digits);
  if (isPrefixed) return Number(digits.replace(/^0(?=\d)/, '0o')) * (sign === '-' ? -1 : 1);
  const value = parseUnquotedScalar(sign + digits);
  return typeof value === 'number' ? value : text;
}
