import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJson } from '../../../../base/json-object.ts';
import { linkLocalAddress } from '../../../../base/net/eui64.ts';
import { readOnce } from '../../../../base/read-once.ts';
import { KeyedMutex } from '../../../../base/keyed-mutex.ts';
import { replaceFile } from '../../../../base/replace-file.ts';
import { enforcedHostStateOf } from '../../../drift/enforced-host-state.ts';
import { enforcedNftTablesOf } from '../../../drift/enforced-nft-tables.ts';
import type { CommandRunner } from '../../../exec/command.ts';
import { readText } from '../../../exec/read-text.ts';
import type { NetworkRef, NetworkSpec } from '../../driver.ts';
import { enforceNetworkExpectations } from '../../enforce-network-expectations.ts';
import type { NicOwner, LocalNic, NetworkPolicies, PlanPolicies } from '../../policies.ts';
import type { AddressAllocator } from '../address-allocator.ts';
import { ensureGate, removeGate, type AclGateDeps } from './acl-gate.ts';
import {
  allowHairpins,
  deleteConntrackEntries,
  flushNeighborEntries,
  disableBridgeNetfilter,
  enableBridgeNetfilter,
  type ForwardMapping,
  expectNetfilterAndHairpin,
} from './bridge-switches.ts';
import {
  buildNewSetsScript,
  buildNftUpdateScript,
  nftListContentsArgs,
  emptyPolicyTables,
  parseContents,
  renderPolicyTables,
  type PolicyTables,
  buildReplaceTablesScript,
} from './policy-tables.ts';

type NotedNic = NicOwner & Pick<LocalNic, 'routes'>;

interface Memory {
  readonly cards: Readonly<Record<string, NotedNic>>;
  readonly flows: readonly ForwardMapping[];
}

/**
 * The ACLs and forwards of one bridge. A file exists as long as rules may be loaded, so a bridge without it runs no command.
 * The file records each NIC's owner, so that a NIC stays guarded while its interface exists, even if the API has lost it.
 */
export class BridgePolicies {
  readonly #commands: CommandRunner;
  readonly #deps: AclGateDeps;
  readonly #path: string;
  readonly #nics = new Map<string, NotedNic>();
  readonly #turns = new KeyedMutex();
  #last: ((signal: AbortSignal) => Promise<void>) | undefined;
  #isRecalled = false;
  #written = '';
  #flows: readonly ForwardMapping[] = [];
  /** The IDs of the NICs that the loaded rules forward to. */
  #targets: ReadonlySet<string> = new Set();
  /** The IDs of the NICs that have loaded ingress rules. */
  #receivers: ReadonlySet<string> = new Set();

  constructor(deps: AclGateDeps) {
    this.#commands = deps.commands;
    this.#deps = deps;
    this.#path = join(deps.directory, 'policies.json');
  }

  note(id: string, owner: NicOwner | undefined, routes = this.#nics.get(id)?.routes ?? []): void {
    if (owner !== undefined) this.#nics.set(id, { ...owner, routes });
  }

  forget(id: string): void {
    this.#nics.delete(id);
  }

  /** Returns undefined until the NICs that an earlier process recorded have been read. */
  listOwners(): readonly NicOwner[] | undefined {
    return this.#isRecalled ? [...this.#nics.values()] : undefined;
  }

  /** The plan is computed under the lock, so that a later call never loads older rules. */
  put(
    network: NetworkSpec,
    book: Pick<AddressAllocator, 'get'>,
    plan: PlanPolicies,
    signal: AbortSignal,
  ): Promise<void> {
    this.#last = (later) => this.put(network, book, plan, later);
    return this.#turns.take('', signal, async () => {
      await this.#recall();
      const nics = this.#listNics(book);
      const policies = plan(nics);
      await (policies === undefined
        ? this.#clear(network, signal)
        : this.#enforce(network, nics, policies, signal));
    });
  }

  /**
   * Repeats the last `put` for the current NICs. Does nothing before the first `put`, because the
   * network's reconcile will follow.
   */
  async putAgain(signal: AbortSignal): Promise<void> {
    await this.#last?.(signal);
  }

  remove(network: NetworkRef, signal: AbortSignal): Promise<void> {
    this.#last = undefined;
    return this.#turns.take('', signal, async () => {
      await this.#recall();
      await this.#clear(network, signal);
      this.#nics.clear();
    });
  }

  readonly #recall = readOnce(async () => {
    this.#written = await readText(this.#path);
    const { cards: nics = {}, flows = [] } = parseMemory(this.#written);
    for (const [id, nic] of Object.entries(nics)) if (!this.#nics.has(id)) this.#nics.set(id, nic);
    this.#flows = flows;
    this.#isRecalled = true;
  });

  #listNics(book: Pick<AddressAllocator, 'get'>): readonly LocalNic[] {
    return [...this.#nics.keys()].toSorted().flatMap((id) => {
      const nic = this.#nics.get(id);
      const seat = book.get(id);
      if (nic === undefined || seat === undefined) return [];
      const { hwaddr, ipv4Address, ipv6Addresses } = seat;
      const addresses = [...(ipv4Address === undefined ? [] : [ipv4Address]), ...ipv6Addresses];
      return { ...nic, id, hwaddr, addresses, otherAddresses: [linkLocalAddress(hwaddr), ...nic.routes] };
    });
  }

  async #enforce(
    network: NetworkSpec,
    nics: readonly LocalNic[],
    policies: NetworkPolicies,
    signal: AbortSignal,
  ): Promise<void> {
    const { acls, forwards } = policies;
    const flows = forwards.flatMap(({ listenAddress: listen, targets }) =>
      targets.map(({ address }) => ({ listen, target: address })),
    );
    const seated = new Set(nics.map(({ id }) => id));
    const text = JSON.stringify({
      cards: Object.fromEntries([...this.#nics].filter(([id]) => seated.has(id))),
      flows,
    } satisfies Memory);
    // Write the file before the first rules. Later updates write it after the rules, so that a full disk cannot block them.
    if (this.#written === '') await this.#write(text);
    // Load the rules even if br_netfilter cannot be enabled. They then drop all traffic, which is safer than allowing it.
    const [shown] = await Promise.allSettled(
      acls.groups.length === 0 ? [] : [enableBridgeNetfilter(this.#commands, network.interface, signal)],
    );
    const all = forwards.flatMap((forward) => forward.targets);
    const added = all.filter(({ nic }) => !this.#targets.has(nic)).map(({ address }) => address);
    await flushNeighborEntries(this.#commands, network.interface, added, signal);
    await this.#load(network, renderPolicyTables(network, nics, policies), policies.isGated === true, signal);
    await this.#dropQueued(network, nics, policies, signal);
    const targets = (this.#targets = new Set(all.map(({ nic }) => nic)));
    const hairpins = [...seated].filter((id) => targets.has(id));
    await allowHairpins(this.#commands, hairpins, signal);
    const switches = expectNetfilterAndHairpin(network.interface, shown?.status === 'fulfilled', hairpins);
    enforceNetworkExpectations(this.#commands, this.#path, network, switches);
    const listens = new Set(forwards.map(({ listenAddress }) => listenAddress));
    await deleteConntrackEntries(this.#commands, this.#flows, { flows, listens }, signal);
    this.#flows = flows;
    await this.#write(text);
    if (shown?.status === 'rejected') throw shown.reason;
  }

  /**
   * Drops the packets that wait for neighbor resolution of a NIC that has just got ingress rules, because those packets passed
   * the hooks before the rules existed.
   */
  async #dropQueued(
    network: NetworkRef,
    nics: readonly LocalNic[],
    { acls }: NetworkPolicies,
    signal: AbortSignal,
  ): Promise<void> {
    const receivers = new Set(acls.groups.flatMap((group) => (group.ingress.length > 0 ? group.nics : [])));
    const added = nics.filter(({ id }) => receivers.has(id) && !this.#receivers.has(id));
    await flushNeighborEntries(
      this.#commands,
      network.interface,
      added.flatMap(({ addresses }) => addresses),
      signal,
    );
    this.#receivers = receivers;
  }

  async #clear(network: NetworkRef, signal: AbortSignal): Promise<void> {
    if (this.#written === '') return;
    await enforcedHostStateOf(this.#commands).release(this.#path);
    await this.#load(network, emptyPolicyTables, false, signal);
    await deleteConntrackEntries(this.#commands, this.#flows, { flows: [], listens: new Set() }, signal);
    await rm(this.#path, { force: true });
    [this.#written, this.#flows, this.#targets, this.#receivers] = ['', [], new Set(), new Set()];
  }

  async #load(
    { interface: bridge }: NetworkRef,
    tables: PolicyTables,
    isGated: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const commands = this.#commands;
    const ruleset = await commands.run({ program: 'nft', args: nftListContentsArgs }, signal);
    if (!isGated) await removeGate(this.#deps, bridge, ruleset, signal);
    const present = parseContents(ruleset, bridge);
    const text = buildNftUpdateScript(bridge, tables, present);
    const scripts = [buildNewSetsScript(bridge, tables, present), text];
    await enforcedNftTablesOf(commands).replace(scripts, signal, buildReplaceTablesScript(bridge, tables));
    if (isGated) await ensureGate(this.#deps, bridge, ruleset, signal);
    if (!text.includes('delete table bridge ')) return;
    await enforcedHostStateOf(commands).release(this.#path);
    await disableBridgeNetfilter(commands, bridge, signal);
  }

  async #write(text: string): Promise<void> {
    if (text !== this.#written) await replaceFile(this.#path, text, 0o600);
    this.#written = text;
  }
}

function parseMemory(text: string): Partial<Memory> {
  // If the file is missing or corrupt, the network's next reconcile notes all NICs that the API knows.
  return (parseJson(text) as Memory | undefined) ?? {}; // this module wrote the file
}
