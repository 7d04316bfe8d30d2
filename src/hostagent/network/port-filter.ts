import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../base/replace-file.ts';
import { runAll } from '../../base/run-all.ts';
import { KeyedMutex } from '../../base/keyed-mutex.ts';
import { enforcedNftTablesOf } from '../drift/enforced-nft-tables.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { listDirectory } from '../exec/list-directory.ts';
import { readText } from '../exec/read-text.ts';
import type { NetworkRef, RenderedText } from './driver.ts';
import { isOwnedByOtherNetwork, networkOwnerCommentOf } from './network-mark.ts';
import { parsePortDigests, removePortRules } from './port-rules.ts';

/** Restricts what each instance may send. The rules are kept in files, to be loaded when an interface appears. */
export interface NicPortFilter {
  put(network: NetworkRef, id: string, rules: RenderedText, signal: AbortSignal): Promise<void>;
  /**
   * Loads missing rules of existing interfaces, as after an upgrade or a flush. `bridge` limits this to its ports, so
   * that a NIC that is still on its old network does not get the new one's rules.
   */
  enforce(ids: readonly string[], signal: AbortSignal, bridge?: string): Promise<void>;
  /**
   * Removes a NIC's rules, but keeps rules that the NIC's next network has written. Returns false and does nothing while the
   * interface is still on this network, because it would be left unfiltered.
   */
  remove(network: NetworkRef, id: string, signal: AbortSignal): Promise<boolean>;
  /** Whether the NIC's rules are this network's, and let it send from any address. */
  isUnfiltered(network: NetworkRef, id: string): Promise<boolean>;
  /** Returns `known`, and the other NICs that have rules of this network. */
  list(network: NetworkRef, known: readonly string[]): Promise<readonly string[]>;
  /** Throws `NotSupported` if the kernel cannot attach rules to one interface. */
  checkKernel(signal: AbortSignal): Promise<void>;
}

const probe = `table netdev muster.probe {
  chain input {
    type filter hook ingress device "lo" priority filter; policy accept;
  }
}
`;

// Serializes by NIC file, across all drivers: a NIC's next network may write the file while its former one removes it.
const turns = new KeyedMutex();

export function createNicPortFilter(commands: CommandRunner, directory: string): NicPortFilter {
  const pathOf = (id: string): string => join(directory, id);
  const runNft = (text: string, signal: AbortSignal, ...options: readonly string[]): Promise<string> =>
    commands.run({ program: 'nft', args: [...options, '-f', '-'], input: { kind: 'text', text } }, signal);
  const tables = enforcedNftTablesOf(commands);
  const kernel = { isKnownGood: false };

  /** Maps each link to the bridge that it is a port of. */
  async function listLinks(signal: AbortSignal): Promise<ReadonlyMap<string, string | undefined>> {
    const text = await commands.run({ program: 'ip', args: ['-json', 'link', 'show'] }, signal);
    const links = JSON.parse(text) as readonly { readonly ifname?: string; readonly master?: string }[]; // iproute2's format
    return new Map(links.map(({ ifname = '', master }) => [ifname, master]));
  }

  async function listDigests(signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
    const args = ['--json', 'list', 'chains', 'netdev'];
    return parsePortDigests(await commands.run({ program: 'nft', args }, signal));
  }

  return {
    put: (network, id, rules, signal) =>
      turns.take(pathOf(id), signal, async () => {
        const text = `${networkOwnerCommentOf(network)}\n${rules.text}`;
        tables.keep(text, { isPending: true });
        if ((await readText(pathOf(id))) === text) return;
        await mkdir(directory, { recursive: true, mode: 0o700 });
        await replaceFile(pathOf(id), text, 0o600);
      }),

    async enforce(ids, signal, bridge) {
      if (ids.length === 0) return;
      const [links, digests] = await Promise.all([listLinks(signal), listDigests(signal)]);
      const load = async (id: string): Promise<void> => {
        const text = await readText(pathOf(id));
        const wanted = /chain rules_(\w+) /.exec(text)?.[1];
        if (text === '' || wanted === digests.get(id)) {
          tables.keep(text);
          return;
        }
        await tables.replace([text], signal).catch(async (error: unknown) => {
          // The interface may have disappeared with its instance.
          if ((await listLinks(signal)).has(id)) throw error;
        });
      };
      const present = ids.filter((one) =>
        bridge === undefined ? links.has(one) : links.get(one) === bridge,
      );
      await runAll(
        present.map((id) => () => turns.take(pathOf(id), signal, () => load(id))),
        signal,
      );
    },

    remove: (network, id, signal) =>
      turns.take(pathOf(id), signal, async () => {
        const links = await listLinks(signal);
        if (await isOwnedByOtherNetwork(pathOf(id), network)) return links.get(id) !== network.interface;
        if (links.has(id)) {
          // The API may have lost its instance, so that nothing else would keep its rules.
          tables.keep(await readText(pathOf(id)), { isPending: true });
          return false;
        }
        tables.keep(removePortRules(id));
        // Removing rules that do not exist fails only if the kernel does not support them.
        if (kernel.isKnownGood || (await listDigests(signal)).has(id))
          await runNft(removePortRules(id), signal);
        await rm(pathOf(id), { force: true });
        return true;
      }),

    async isUnfiltered(network, id) {
      const text = await readText(pathOf(id));
      return text.startsWith(`${networkOwnerCommentOf(network)}\n`) && !text.includes('policy drop;');
    },
    async list(network, known) {
      const ids = new Set(known);
      // A name with a dot is a NIC's script or route list, or a temporary file.
      for (const id of (await listDirectory(directory)).filter(
        (name) => /^\w+$/.test(name) && !ids.has(name),
      ))
        if ((await readText(pathOf(id))).startsWith(`${networkOwnerCommentOf(network)}\n`)) ids.add(id);
      return [...ids];
    },

    async checkKernel(signal) {
      if (kernel.isKnownGood) return;
      try {
        await runNft(probe, signal, '--check');
      } catch (error) {
        if (!isHostError(error, 'CommandFailed')) throw error;
        const remedy =
          'this requires nftables with ingress hooks (CONFIG_NF_TABLES_NETDEV), or the instance in unfilteredInstances';
        throw new HostError('NotSupported', `restricting NICs to their addresses: ${remedy}`, {
          cause: error,
        });
      }
      kernel.isKnownGood = true;
    },
  };
}
