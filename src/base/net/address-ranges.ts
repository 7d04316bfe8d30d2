import { isIP } from 'node:net';
import ipaddr from 'ipaddr.js';

/** Addresses of one family, from the first to the last. */
export interface AddressRange {
  readonly bits: 32 | 128;
  readonly first: bigint;
  readonly last: bigint;
}

/** Parses an address or a subnet. Returns undefined for any other text. */
export function parseRange(text: string): AddressRange | undefined {
  const [, address = '', prefix] = /^([\da-f:.]+)(?:\/(\d{1,3}))?$/i.exec(text) ?? [];
  if (isIP(address) === 0 || !ipaddr.isValid(address)) return undefined;
  const bits = address.includes(':') ? 128 : 32;
  const hostBits = BigInt(bits - Number(prefix ?? bits));
  if (hostBits < 0n) return undefined;
  const bytes = ipaddr.parse(address).toByteArray();
  const first = (bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n) >> hostBits) << hostBits;
  return { bits, first, last: first + (1n << hostBits) - 1n };
}

/** Returns the subnets of an address, a subnet or `FIRST-LAST`, or undefined for any other text. */
export function subnetsOfSpan(text: string): readonly string[] | undefined {
  const ends = text.split('-');
  const [from, to] = [ends[0], ends.at(-1)].map((end = '') => parseRange(end));
  if (from === undefined || from.bits !== to?.bits || from.first > to.last) return undefined;
  if (ends.length > (text.includes('/') ? 1 : 2)) return undefined;
  return toSubnets({ ...from, last: to.last });
}

/** Returns the fewest subnets that cover the first list except the second, sorted and in canonical form. */
export function mergeSubnets(texts: readonly string[], except: readonly string[] = []): readonly string[] {
  const holes = mergeRanges(except);
  return mergeRanges(texts)
    .flatMap((range) => cutOut(range, holes))
    .flatMap(toSubnets);
}

function mergeRanges(texts: readonly string[]): readonly AddressRange[] {
  const ranges = texts.flatMap((text) => parseRange(text) ?? []);
  const merged: AddressRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.bits - b.bits || Number(a.first - b.first))) {
    const before = merged.at(-1);
    if (before?.bits !== range.bits || range.first > before.last + 1n) merged.push(range);
    else if (range.last > before.last) merged[merged.length - 1] = { ...before, last: range.last };
  }
  return merged;
}

function cutOut({ bits, first, last }: AddressRange, holes: readonly AddressRange[]): AddressRange[] {
  const left: AddressRange[] = [];
  let next = first;
  for (const hole of holes.filter((one) => one.bits === bits && one.last >= first && one.first <= last)) {
    if (hole.first > next) left.push({ bits, first: next, last: hole.first - 1n });
    next = hole.last + 1n;
  }
  return next > last ? left : [...left, { bits, first: next, last }];
}

function toSubnets({ bits, first, last }: AddressRange): string[] {
  const subnets: string[] = [];
  for (let next = first; next <= last;) {
    let prefix: number = bits;
    let size = 1n;
    while (next % (size * 2n) === 0n && next + size * 2n - 1n <= last)
      [prefix, size] = [prefix - 1, size * 2n];
    const bytes = Buffer.from(next.toString(16).padStart(bits / 4, '0'), 'hex');
    subnets.push(`${ipaddr.fromByteArray([...bytes]).toString()}/${prefix}`);
    next += size;
  }
  return subnets;
}
