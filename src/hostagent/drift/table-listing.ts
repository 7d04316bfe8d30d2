import { sha256Hex } from '../../base/sha256-hex.ts';

/** An nftables table as Muster wants it. */
export interface WantedTable {
  /** Includes the family. */
  readonly name: string;
  /** The script that replaces the table. */
  readonly text: string;
  /** The interfaces that it hooks or forwards to. */
  readonly links: readonly string[];
}

/** Ends the name of the table without which no traffic passes a bridge's gate. */
export const permitSuffix = '_permit';

/** Returns the permit that vouches for a table of ACLs, or else the name itself. */
export function findPermitName(name: string): string {
  return name.replace(/^\w+ (.*)_policy$/, `inet $1${permitSuffix}`);
}

const linkPattern = /(device|devices = \{|fwd to) "?([^\s";]+)"?( \})?/g;

/** Splits a script of `dropTable` and `replaceTable` texts. A table that is only dropped has no entry in `tables`. */
export function parseTableScript(script: string): {
  readonly names: readonly string[];
  readonly tables: readonly WantedTable[];
} {
  const parts = script.split(/^(?=table \S+ \S+\ndelete table )/m).flatMap((text) => {
    const name = /^table (\S+ \S+)\n/.exec(text)?.[1];
    return name === undefined
      ? []
      : { name, text, links: [...text.matchAll(linkPattern)].map(([, , link = '']) => link) };
  });
  return { names: parts.map(({ name }) => name), tables: parts.filter(({ text }) => text.includes('{')) };
}

/** Returns the name of the chain that tells the versions of a table apart. */
export function findVersionChainName(text: string): string | undefined {
  return /chain (rules_\w+) /.exec(text)?.[1];
}

/** Replaces the table's interfaces with loopback, the only one in an empty network namespace. */
export function withLoopbackInterfaces(text: string, links: readonly string[]): string {
  return text.replaceAll(linkPattern, (whole, key: string, link: string) =>
    links.includes(link) || link === 'lo' ? `${key === 'fwd to' ? key : 'device'} "lo"` : whole,
  );
}

/** Splits the output of `nft list` by table. */
export function splitListing(text: string): ReadonlyMap<string, string> {
  return new Map(
    [...text.matchAll(/^table (\S+ \S+) \{.*?^\}/gms)].map(([table, name = '']) => [name, table]),
  );
}

/** Returns a digest that ignores the order of chains and sets, the elements that packets add, and the count that newer nft prints of them. */
export function digestListing(listing: string, { links }: WantedTable): string {
  const blocks = withLoopbackInterfaces(listing, links)
    .replace(/\}$/, '')
    .replaceAll(/[ \t]+# count \d+$/gm, '')
    .split(/^(?=\t(?:chain|map|set) )/m)
    .map((block) =>
      (/^\t\tflags .*dynamic/m.test(block) ? block.replace(/\s*elements = \{.*?\}/s, '') : block).trim(),
    );
  return sha256Hex(blocks.toSorted().join('\n'));
}
