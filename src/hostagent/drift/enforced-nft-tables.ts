import { KeyedMutex } from '../../base/keyed-mutex.ts';
import type { CommandRunner } from '../exec/command.ts';
import { isHostError } from '../exec/host-error.ts';
import { listLinks } from '../system/list-links.ts';
import {
  type WantedTable,
  digestListing,
  findPermitName,
  findVersionChainName,
  withLoopbackInterfaces,
  parseTableScript,
  permitSuffix,
  splitListing,
} from './table-listing.ts';

interface Kept extends WantedTable {
  /** An earlier version may stay in the kernel, as that of a NIC which is still on its former network. */
  isPending: boolean;
  /** A pending version, which takes this one's place once something else has loaded it. */
  next?: Kept | undefined;
  /** The digest of what the kernel lists for this text. */
  listed?: string;
}

export interface TableRepairs {
  readonly repaired: readonly WantedTable[];
  readonly failed: readonly WantedTable[];
}

// An interface takes at most 1,024 hooks.
const batchSize = 200;
const singleListingsMax = 4;
const outputLimitBytes = 256 * 2 ** 20;
const sampleScript = 'nft -f - && exec nft --stateless list ruleset';

/**
 * Muster's nftables tables on this host. nft prints rules differently than they were written, so a table is compared with
 * what the kernel lists for the same text in an empty network namespace.
 */
export class EnforcedNftTables {
  /** Called with a table that should be compared soon. */
  onKept: ((name: string) => void) | undefined;
  /** Called with the tables that a reconcile has restored before `repair` did. */
  onRestored: ((tables: readonly WantedTable[]) => void) | undefined;
  readonly #commands: CommandRunner;
  readonly #tables = new Map<string, Kept>();
  readonly #turns = new KeyedMutex();

  constructor(commands: CommandRunner) {
    this.#commands = commands;
  }

  /** Runs a script, and from then on keeps the tables as `wanted` has them. */
  load(script: string, signal: AbortSignal, wanted = script): Promise<void> {
    return this.#loadInOrder([script], signal, wanted);
  }

  /**
   * Like `load`, for a caller that has seen another version in the kernel. If the wanted one was kept already, that is a repair.
   * Each script is a transaction of its own, and no repair runs between them.
   */
  async replace(scripts: readonly string[], signal: AbortSignal, wanted = scripts.join('')): Promise<void> {
    const { names, tables } = parseTableScript(scripts.every((script) => script === '') ? '' : wanted);
    const known = names.flatMap((name) => this.#tables.get(name) ?? []);
    const isRepair =
      known.length === tables.length &&
      known.every(({ isPending, text }, at) => !isPending && text === tables[at]?.text);
    await this.#loadInOrder(scripts, signal, wanted);
    if (isRepair) this.onRestored?.(tables);
  }

  /** Keeps the tables of a script that is loaded already, or that a helper loads. Forgets those that it only drops. */
  keep(script: string, { isPending = false } = {}): void {
    const { names, tables } = parseTableScript(script);
    for (const name of names) {
      const table = tables.find((one) => one.name === name);
      const known = this.#tables.get(name);
      if (table === undefined) this.#tables.delete(name);
      else if (known?.text === table.text) {
        known.isPending &&= isPending;
        known.next = undefined;
      } else if (isPending && known?.isPending === false) known.next = { ...table, isPending };
      else {
        this.#tables.set(name, { ...table, isPending });
        this.onKept?.(name);
      }
    }
  }

  /** Keeps Muster's tables as the kernel has them now. A table that a process owns cannot be changed anyway. */
  async adopt(signal: AbortSignal): Promise<void> {
    const names = (await this.#run('nft', ['list', 'tables'], '', signal)).match(
      /(?<=^table )\S+ muster\S*/gm,
    );
    for (const [name, listing] of await this.#listTables(names?.map((one) => ({ name: one })) ?? [], signal))
      if (names?.includes(name) === true && !listing.includes('flags owner'))
        this.keep(`table ${name}\ndelete table ${name}\n${listing}\n`, { isPending: true });
  }

  list(): readonly string[] {
    return [...this.#tables.keys()];
  }

  /** Whether a transaction that added these chains has probably loaded the wanted version, or changed a table that is not kept. */
  isOwnChange(name: string, chains: readonly string[]): boolean {
    const table = this.#tables.get(name);
    return table === undefined || chains.includes(findVersionChainName(table.text) ?? '');
  }

  async repair(names: readonly string[], signal: AbortSignal): Promise<TableRepairs> {
    const tables = await this.#selectInUse(
      names.flatMap((name) => this.#tables.get(name) ?? []),
      signal,
    );
    const drifted = await this.#findDrifted(tables, signal);
    const rules = drifted.filter(({ name }) => !name.endsWith(permitSuffix));
    const permits = [...new Set(drifted.map(({ name }) => findPermitName(name)))]
      .filter((name) => name.endsWith(permitSuffix))
      .flatMap((name) => this.#tables.get(name) ?? []);
    // A gate stays closed while the sets of its ACLs are filled, and until no NIC can forge an address.
    await this.#withdraw(
      permits.filter((one) => !drifted.includes(one)),
      signal,
    );
    // The ACLs are back before the many tables of the NICs.
    const { true: ofLinks = [], false: others = [] } = Object.groupBy(
      rules,
      ({ links }) => `${links.length > 0}`,
    );
    const repaired = [...(await this.#reload(others, signal)), ...(await this.#reload(ofLinks, signal))];
    const closed = rules
      .filter((one) => !repaired.includes(one) && this.#isCurrent(one))
      .map(({ name }) => findPermitName(name));
    repaired.push(
      ...(await this.#reload(
        permits.filter(({ name }) => !closed.includes(name)),
        signal,
      )),
    );
    const left = drifted.filter((table) => this.#isCurrent(table) && !repaired.includes(table));
    // An interface may have disappeared with its instance.
    return { repaired, failed: await this.#selectInUse(left, signal) };
  }

  async #withdraw(permits: readonly Kept[], signal: AbortSignal): Promise<void> {
    const script = permits.map(({ name }) => `table ${name}\ndelete table ${name}\n`).join('');
    if (script !== '')
      await this.#turns.take('', signal, () => this.#run('nft', ['-f', '-'], script, signal));
  }

  #loadInOrder(scripts: readonly string[], signal: AbortSignal, wanted: string): Promise<void> {
    return this.#turns.take('', signal, async () => {
      for (const script of scripts) if (script !== '') await this.#run('nft', ['-f', '-'], script, signal);
      this.keep(wanted);
    });
  }

  /** An interface that is down may be getting its rules from a helper right now. */
  async #selectInUse(tables: readonly Kept[], signal: AbortSignal): Promise<readonly Kept[]> {
    if (tables.every(({ links }) => links.length === 0)) return tables;
    const present = await listLinks(this.#commands, signal);
    return tables.filter(({ links }) => links.every((link) => present.get(link)?.flags.includes('UP')));
  }

  async #findDrifted(tables: readonly Kept[], signal: AbortSignal): Promise<readonly Kept[]> {
    const listings = await this.#listTables(tables, signal);
    const unknown = tables.filter(({ name, listed }) => listings.has(name) && listed === undefined);
    for (let at = 0; at < unknown.length; at += batchSize)
      await this.#sample(unknown.slice(at, at + batchSize), signal);
    return tables.filter((table) => {
      const listing = listings.get(table.name);
      if (listing === undefined) return true;
      const marker = findVersionChainName(listing);
      if (table.next !== undefined && marker !== undefined && marker !== findVersionChainName(table.text)) {
        if (this.#isCurrent(table)) this.#tables.set(table.name, table.next);
        this.onKept?.(table.name);
        return false;
      }
      if (marker !== findVersionChainName(table.text)) return !table.isPending || marker === undefined;
      table.isPending = false;
      return table.listed !== undefined && table.listed !== digestListing(listing, table);
    });
  }

  /** The whole ruleset is not listed, because another firewall's sets can be huge. */
  async #listTables(
    tables: readonly Pick<Kept, 'name'>[],
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, string>> {
    const list = (words: string): Promise<string> =>
      this.#run('nft', ['--stateless', `list ${words}`], '', signal);
    const existing = new Set(tables.length === 0 ? [] : (await list('tables')).split('\n'));
    const present = tables.map(({ name }) => `table ${name}`).filter((words) => existing.has(words));
    const requests = present.map((words) =>
      present.length > singleListingsMax && words.startsWith('table netdev ') ? 'ruleset netdev' : words,
    );
    let text = '';
    for (const words of new Set(requests))
      text += await list(words).catch((error: unknown) => {
        if (!isHostError(error, 'CommandFailed')) throw error;
        return ''; // it has just been deleted
      });
    return splitListing(text);
  }

  /** If this fails, only the markers are compared until the next attempt. */
  async #sample(tables: readonly Kept[], signal: AbortSignal): Promise<void> {
    const script = tables.map(({ text, links }) => withLoopbackInterfaces(text, links)).join('');
    const listings = splitListing(
      await this.#run('unshare', ['--net', 'sh', '-c', sampleScript], script, signal).catch(() => ''),
    );
    for (const table of tables) {
      const listing = listings.get(table.name);
      if (listing !== undefined) table.listed = digestListing(listing, table);
    }
  }

  /** Returns the tables that were loaded. A transaction that fails is split, so that one table does not block the others. */
  async #reload(tables: readonly Kept[], signal: AbortSignal): Promise<readonly Kept[]> {
    try {
      return await this.#turns.take('', signal, async () => {
        const current = tables.filter((table) => this.#isCurrent(table));
        if (current.length > 0)
          await this.#run('nft', ['-f', '-'], current.map(({ text }) => text).join(''), signal);
        return current;
      });
    } catch (error) {
      if (!isHostError(error)) throw error;
      const half = Math.floor(tables.length / 2);
      if (half === 0) return [];
      return [
        ...(await this.#reload(tables.slice(0, half), signal)),
        ...(await this.#reload(tables.slice(half), signal)),
      ];
    }
  }

  #isCurrent(table: Kept): boolean {
    return this.#tables.get(table.name) === table;
  }

  #run(program: string, args: readonly string[], text: string, signal: AbortSignal): Promise<string> {
    return this.#commands.run({ program, args, input: { kind: 'text', text }, outputLimitBytes }, signal);
  }
}

const byHost = new WeakMap<CommandRunner, EnforcedNftTables>();

/** See `enforcedHostStateOf`. */
export function enforcedNftTablesOf(commands: CommandRunner): EnforcedNftTables {
  const kept = byHost.get(commands) ?? new EnforcedNftTables(commands);
  byHost.set(commands, kept);
  return kept;
}
