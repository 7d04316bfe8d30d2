import { mkdir, readlink, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ParentType } from '../../../api/network/parent-network.ts';
import { quoteForShell } from '../../../base/quote-for-shell.ts';
import { enforcedHostStateOf } from '../../drift/enforced-host-state.ts';
import { enforcedNftTablesOf } from '../../drift/enforced-nft-tables.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { isHostError } from '../../exec/host-error.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import { linkLocalAddress } from '../../../base/net/eui64.ts';
import type { NetworkHost, NetworkRef, NetworkSpec, RenderedText } from '../driver.ts';
import { isOwnedByOtherNetwork, networkOwnerCommentOf } from '../network-mark.ts';
import { dropTable } from '../../drift/nft-table.ts';
import { createNicPortFilter, type NicPortFilter } from '../port-filter.ts';
import { buildBlockedPort, buildUnfilteredPortRules, buildPortRules } from '../port-rules.ts';
import {
  portScriptCommand,
  portScriptOf,
  portUndoCommand,
  portUndoScriptPathOf,
  putPortScript,
  removePortScript,
} from '../port-script.ts';
import { listLinks } from '../../system/list-links.ts';
import { buildPhysicalNicScript, buildVirtualNicScript } from './direct-scripts.ts';
import {
  macvlanRelayNamesOf,
  buildRoutedNicScript,
  buildBridgedNicScript,
  buildMacvlanNicScript,
  buildPointToPointNicScript,
  buildRelayTable,
} from './pair-scripts.ts';
import { onlyIfExitedArg, type ScriptLines, type NicScriptContext } from './script-parts.ts';

interface Deps {
  readonly commands: CommandRunner;
  readonly directory: string;
  readonly portsDirectory: string;
}

/** Manages the NICs of one network type: their rules, their scripts, and the host state that the scripts create. */
export class ParentNics {
  readonly #type: ParentType;
  readonly #deps: Deps;
  readonly #guard: NicPortFilter;

  constructor(type: ParentType, deps: Deps) {
    this.#type = type;
    this.#deps = deps;
    this.#guard = createNicPortFilter(deps.commands, deps.portsDirectory);
  }

  list(network: NetworkRef): Promise<readonly string[]> {
    return listDirectory(this.#directoryOf(network));
  }

  /** Returns the parent interfaces that are currently inside containers. */
  async listLent(network: NetworkRef): Promise<readonly string[]> {
    if (this.#type !== 'physical') return [];
    const undos = await Promise.all((await this.list(network)).map((id) => this.#readUndo(id)));
    return undos.flatMap((undo) => valueIn(undo, 'parent') ?? []);
  }

  /** Only writes files. A NIC that cannot be attached fails only its own instance, when its script runs. */
  async put(network: NetworkSpec, host: NetworkHost, signal: AbortSignal): Promise<void> {
    const { portsDirectory } = this.#deps;
    const { id, nic } = host;
    if (nic === undefined) return;
    if (!host.isUnfiltered) await this.#guard.checkKernel(signal);
    await mkdir(this.#directoryOf(network), { recursive: true, mode: 0o700 });
    await writeFile(join(this.#directoryOf(network), id), '');
    await this.#guard.put(network, id, buildRules(this.#type, host), signal);
    if (this.#type === 'macvlan' && !nic.isDirect)
      enforcedNftTablesOf(this.#deps.commands).keep(`${dropRelayTable(id)}${buildRelayTable(id)}\n`);
    const wiring = {
      host,
      nic,
      parent: network.parent ?? '',
      undoPath: portUndoScriptPathOf(portsDirectory, id),
    };
    const refusal =
      nic.refusal === undefined ? undefined : [`echo ${quoteForShell(nic.refusal)} >&2`, 'exit 1'];
    await putPortScript(portsDirectory, id, [
      networkOwnerCommentOf(network),
      ...(refusal ?? wire(this.#type, wiring)),
    ]);
  }

  /** Reclaims what exited instances still hold, and restores what the host has lost for strays. Other NICs are kept by `expectNic`. */
  async repair(network: NetworkRef, ids: readonly string[], signal: AbortSignal): Promise<void> {
    const { commands, portsDirectory } = this.#deps;
    await this.#guard.enforce(ids, signal);
    const all = await Promise.all(ids.map(async (id) => ({ id, undo: await this.#readUndo(id) })));
    const plugged = all.filter(({ undo }) => undo !== '');
    if (plugged.length === 0) return;
    const links = await listLinks(commands, signal);
    const tables =
      this.#type === 'macvlan'
        ? await commands.run({ program: 'nft', args: ['list', 'tables', 'netdev'] }, signal)
        : '';
    const proxies: string[] = [];
    for (const { id, undo } of plugged) {
      const { link, table } = macvlanRelayNamesOf(id);
      if (!(await isInUse(undo, links.has(id)))) await this.#undo(id, signal);
      else if (links.get(id)?.flags.includes('UP') !== true || enforcedHostStateOf(commands).watches(id))
        continue;
      else if (this.#type === 'routed') proxies.push(...listProxies(undo));
      else if (this.#type === 'macvlan' && !(links.has(link) && tables.includes(table)))
        await commands.run(portScriptCommand(portsDirectory, id), signal).catch(ignoreFailure);
    }
    if (proxies.length === 0) return;
    const input = { kind: 'text', text: proxies.join('') } as const;
    await commands
      .run({ program: 'ip', args: ['-force', '-batch', '-'], input }, signal)
      .catch(ignoreFailure);
  }

  /** Returns false, and does nothing, while an instance still uses the NIC. */
  async remove(network: NetworkRef, id: string, signal: AbortSignal): Promise<boolean> {
    const script = portScriptOf(this.#deps.portsDirectory, id);
    if (!(await isOwnedByOtherNetwork(script, network)) && !(await this.#clear(network, id, signal)))
      return false;
    await rm(join(this.#directoryOf(network), id), { force: true });
    return true;
  }

  async #clear(network: NetworkRef, id: string, signal: AbortSignal): Promise<boolean> {
    const { commands, portsDirectory } = this.#deps;
    const undo = await this.#readUndo(id);
    const hasHostEnd = (await listLinks(commands, signal)).has(id);
    if (await isInUse(undo, hasHostEnd)) return false;
    if (!(await this.#undo(id, signal)) || !(await this.#guard.remove(network, id, signal))) return false;
    enforcedNftTablesOf(commands).keep(dropRelayTable(id));
    await removePortScript(portsDirectory, id);
    await rm(`${portUndoScriptPathOf(portsDirectory, id)}~`, { force: true });
    return true;
  }

  /** Returns false while a parent has not come back. That is retried, and does not block other NICs. */
  async #undo(id: string, signal: AbortSignal): Promise<boolean> {
    const { commands, portsDirectory } = this.#deps;
    const { program, args } = portUndoCommand(portsDirectory, id);
    await commands.run({ program, args: [...args, '', onlyIfExitedArg] }, signal).catch(ignoreFailure);
    return (await this.#readUndo(id)) === '';
  }

  #readUndo(id: string): Promise<string> {
    return readText(portUndoScriptPathOf(this.#deps.portsDirectory, id));
  }

  #directoryOf({ name }: NetworkRef): string {
    return join(this.#deps.directory, name, 'cards');
  }
}

function dropRelayTable(id: string): string {
  return dropTable(`netdev ${macvlanRelayNamesOf(id).table}`);
}

function wire(type: ParentType, wiring: NicScriptContext): ScriptLines {
  switch (type) {
    case 'host-bridge':
      return buildBridgedNicScript(wiring);
    case 'ipvlan':
      return buildVirtualNicScript(wiring, type);
    case 'macvlan':
      return wiring.nic.isDirect ? buildVirtualNicScript(wiring, type) : buildMacvlanNicScript(wiring);
    case 'p2p':
      return buildPointToPointNicScript(wiring);
    case 'physical':
      return wiring.nic.vlan === undefined
        ? buildPhysicalNicScript(wiring)
        : buildVirtualNicScript(wiring, 'vlan');
    case 'routed':
      return buildRoutedNicScript(wiring);
  }
}

/** Address ownership on a parent is unknown, so a NIC's IP addresses are restricted only if it specifies them. */
function buildRules(type: ParentType, host: NetworkHost): RenderedText {
  const { id, hwaddr, ipv4Address, ipv6Address, routes = [], nic } = host;
  const link = { hwaddr, linkLocal: linkLocalAddress(hwaddr) };
  if (nic?.refusal !== undefined) return buildBlockedPort(id);
  if (host.isUnfiltered) return buildUnfilteredPortRules(id, host);
  const own = (address: string | undefined) =>
    address === undefined ? (type === 'routed' || type === 'p2p' ? [] : 'any') : [address];
  // A p2p NIC has no IPv4 address to be a gateway, so it answers ARP for its subnets.
  const ipv4 = type === 'p2p' ? routes.filter((subnet) => !subnet.includes(':')) : own(ipv4Address);
  return buildPortRules(id, { ...link, ipv4, ipv6: own(ipv6Address), routes }, host);
}

/** A container's NIC is in use while its first process exists, and a VM's while its tap exists. */
async function isInUse(undo: string, hasHostEnd: boolean): Promise<boolean> {
  const pid = valueIn(undo, 'pid');
  if (pid === undefined) return hasHostEnd;
  return (await readlink(`/proc/${pid}/ns/net`).catch(() => '')) === valueIn(undo, 'space');
}

/** Derives the proxy entries that the script has added from those that its undo script would delete. */
function listProxies(undo: string): readonly string[] {
  const parent = valueIn(undo, 'parent') ?? '';
  return [...undo.matchAll(/^ip neigh delete proxy (\S+)/gm)].map(
    ([, address = '']) => `neigh replace proxy ${address} dev ${parent}\n`,
  );
}

function valueIn(undo: string, variable: string): string | undefined {
  return new RegExp(`^${variable}="(.+)"$`, 'm').exec(undo)?.[1];
}

/** A failure affects only that NIC, and is retried in the next reconcile. */
function ignoreFailure(error: unknown): void {
  if (!isHostError(error, 'CommandFailed')) throw error;
}
