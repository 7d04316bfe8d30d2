// LXD allows names that Kubernetes does not, such as "before_Upgrade". Such a name is stored as a lower-case stem, "--x" and
// a code that restores it. The mapping needs no lookup, so it also works for references, paths and messages.

/** The characters that a dash in the stem most often stands for. One further code value marks any other character. */
const common = '-_:. @+';
const codePoints = 0x11_00_00;
const checkChars = 3;
const encoded = /[a-z][a-z\d-]{0,62}--x[a-z\d]{4,60}/g;

const plainNames = {
  any: /^[a-z\d]([a-z\d-]*[a-z\d])?(\.[a-z\d]([a-z\d-]*[a-z\d])?)*$/,
  project: /^[a-z\d]([a-z\d-]*[a-z\d])?$/,
  volume: /^[a-z]([a-z\d-]*[a-z\d])?$/,
};

export type NameRule = keyof typeof plainNames;

/** Returns the name of the object that LXD's clients know as `name`. A name that Kubernetes allows is returned unchanged. */
export function toObjectName(name: string, rule: NameRule = 'any'): string {
  return name === '' || name.length > 253 || plainNames[rule].test(name) ? name : encode(name);
}

/** Returns the name under which LXD's clients know the object. */
export function toLxdName(name: string): string {
  return (name.includes('--x') ? decode(name) : undefined) ?? name;
}

/** Replaces each object name in the text with the name that LXD's clients know. */
export function withLxdNames(text: string): string {
  return text.includes('--x') ? text.replaceAll(encoded, toLxdName) : text;
}

function encode(name: string): string {
  const isPrefixed = !/^[a-z]/i.test(name);
  const digits: (readonly [value: number, radix: number])[] = [[Number(isPrefixed), 2]];
  const stem = name.replaceAll(/\D/gu, (char) => {
    const index = common.indexOf(char);
    if (/^[A-Za-z]$/.test(char)) digits.push([Number(char < 'a'), 2]);
    else if (index >= 0) digits.push([index, common.length + 1]);
    else digits.push([common.length, common.length + 1], [char.codePointAt(0) ?? 0, codePoints]);
    return /^[A-Za-z]$/.test(char) ? char.toLowerCase() : '-';
  });
  const code = digits.reduceRight((rest, [value, radix]) => rest * BigInt(radix) + BigInt(value), 0n);
  const text = `${isPrefixed ? 'x' : ''}${stem}--x${code.toString(36)}`;
  return text + checksum(text);
}

/** Returns undefined unless `encode` has produced the name. */
function decode(name: string): string | undefined {
  const [, stem, text] = /^([a-z][a-z\d-]*)--x([a-z\d]+)[a-z\d]{3}$/.exec(name) ?? [];
  if (stem === undefined || text === undefined) return undefined;
  let code = 0n;
  for (const char of text) code = code * 36n + BigInt(Number.parseInt(char, 36));
  const take = (radix: number): number => {
    const value = Number(code % BigInt(radix));
    code /= BigInt(radix);
    return value;
  };
  const original = stem.slice(take(2)).replaceAll(/\D/g, (char) => {
    if (char !== '-') return take(2) === 1 ? char.toUpperCase() : char;
    return common[take(common.length + 1)] ?? String.fromCodePoint(take(codePoints));
  });
  // A user can create an object with any name through Kubernetes, and no name may decode to a path or a control
  // character.
  return encode(original) === name && isLxdName(original) && !plainNames.volume.test(original)
    ? original
    : undefined;
}

/** Whether any of LXD's kinds allows the name. */
export function isLxdName(name: string): boolean {
  return !/[\p{C}/\\"'<>]/u.test(name) && !['', '.', '..'].includes(name);
}

/** The checksum keeps a name that only looks encoded from being decoded. */
function checksum(text: string): string {
  let sum = 0;
  for (const byte of new TextEncoder().encode(text)) sum = (sum * 131 + byte) % 46_649;
  return sum.toString(36).padStart(checkChars, '0');
}

/** Returns the host name of an instance: the name that LXD's clients gave it, if that is a valid one. */
export function toHostname(name: string): string {
  const given = toLxdName(name);
  return /^[a-z][a-z\d-]*$/i.test(given) ? given : name;
}
