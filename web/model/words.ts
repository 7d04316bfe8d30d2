import { humanizeBytes } from '../../src/api/formats/quantity.ts';
import { quoteForShell } from '../../src/base/quote-for-shell.ts';

export function pluralOf(word: string): string {
  return word.replace(/(?<![aeiou])y$/, 'ie').replace(/s$/, 'se') + 's';
}

/** `1 member`, `1,200 instances`. */
export function count(amount: number, one: string, many = pluralOf(one)): string {
  return `${amount.toLocaleString('en')} ${amount === 1 ? one : many}`;
}

export function formatSize(bytes: number | undefined): string {
  return bytes === undefined ? '' : humanizeBytes(Math.round(bytes)).replace(/(?<=\d)(?=[A-Z])/, ' ');
}

/** CPU usage is always a number of CPUs: `0.25 CPUs`, or `0.25 of 4 CPUs`. */
export function formatCpu(cpuCount: number | undefined, total?: number): string {
  if (cpuCount === undefined) return '';
  return `${cpuCount.toFixed(2)} ${total === undefined ? 'CPUs' : `of ${count(total, 'CPU')}`}`;
}

const spans = [
  ['y', 31_557_600],
  ['d', 86_400],
  ['h', 3_600],
  ['min', 60],
] as const;

/** `5 min`, in the largest unit that fits. */
export function formatSpan(ms: number): string {
  const seconds = Math.abs(ms) / 1_000;
  const [unit, length] = spans.find(([, one]) => seconds >= one) ?? ['s', 1];
  return `${Math.floor(seconds / length)} ${unit}`;
}

export function formatTime(atMs: number): string {
  return new Date(atMs).toLocaleTimeString('en-GB');
}

/** Leaves a first word alone that looks like a name, such as `n2`, `instances.muster.dev` or the ID of a commit. */
export function capitalize(text: string): string {
  if (/^([\w-]*(\d|[./]\w)|[a-f]{10})/.test(text)) return text;
  return text.charAt(0).toUpperCase() + text.slice(1);
}

const abbreviations = new Map(
  'ACLs ACME BGP CA CPU CPUs DHCP DNS GPU GPUs ID IPv4 IPv6 MTU NAT NIC OIDC OVN PCI TPM URL USB VLAN'
    .split(' ')
    .map((word) => [word.toLowerCase(), word]),
);

/** `Storage pool` for `StoragePool`, `Network ACL` for `NetworkACL`. */
export function spellOut(name: string): string {
  const spaced = name.replace(/(?<=[a-z\d])(?=[A-Z])/g, ' ');
  const words = spaced
    .split(' ')
    .map(
      (word) => abbreviations.get(word.toLowerCase()) ?? (/^.[A-Z]/.test(word) ? word : word.toLowerCase()),
    );
  return capitalize(words.join(' '));
}

/** The fields whose keys are chosen by users. */
const maps = new Set([
  'annotations',
  'config',
  'data',
  'devices',
  'env',
  'hard',
  'labels',
  'matchLabels',
  'sysctls',
  'used',
]);

/** `Source › Kind` for `spec.of.kind`. */
export function labelField(path: readonly string[]): string {
  const steps = path.length > 1 && (path[0] === 'spec' || path[0] === 'status') ? path.slice(1) : path;
  return steps
    .map((step, index) =>
      maps.has(steps[index - 1] ?? '') ? step : spellOut(step === 'of' ? 'source' : step),
    )
    .join(' › ');
}

/** Like `spellOut`, for the middle of a sentence. */
export function spellWithin(name: string): string {
  return spellOut(name).replace(/^(?!Git )[A-Z](?![A-Z])/, (first) => first.toLowerCase());
}

/** Formats a field's value as one string. */
export function formatValue(value: unknown): string {
  if (value === undefined) return '';
  if (typeof value === 'string') return value;
  const isPlainList =
    Array.isArray(value) && value.length > 0 && value.every((one) => typeof one !== 'object');
  return isPlainList ? value.join(', ') : JSON.stringify(value);
}

/** A command line that a shell reads back as these words. */
export function formatCommand(words: readonly string[]): string {
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : quoteForShell(word))).join(' ');
}

/** Returns a key for natural sorting: `web-2` before `web-10`. */
export function toSortKey(text: string): string {
  return text.slice(0, 400).replace(/\d+/g, (digits) => digits.padStart(12, '0'));
}
