import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isAccessible } from '../../../base/is-accessible.ts';
import { canonicalSubnet } from '../../../base/net/subnets.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import { expectAddress, expectLink, expectMtu, expectRoute, expectUp } from '../../drift/expectation.ts';
import { enforcedHostStateOf } from '../../drift/enforced-host-state.ts';
import { enforcedNftTablesOf } from '../../drift/enforced-nft-tables.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { findProgram } from '../../exec/find-program.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { readText } from '../../exec/read-text.ts';
import { listLinks, type Link } from '../../system/list-links.ts';
import { tunnelAliasPrefix, wireGuardPrefix } from '../../shared/network-names.ts';
import { dropTable, loadRules } from '../../drift/nft-table.ts';
import { wireGuardRules, wireGuardTable, type WireGuardSpec, isSameConfig } from './render-wireguard.ts';

const owner = { kind: 'Member', name: 'wireguard' } as const;
// Unlike `setconf`, `syncconf` keeps the sessions of the peers that have not changed. It reads a pipe, because Ubuntu's AppArmor
// profile lets wg open no file outside /etc/wireguard.
const syncScript = 'cat | wg syncconf "$0" /dev/stdin';

/** This member's WireGuard interface and its key. The interface outlives musterd. */
export class WireGuardDevice {
  readonly #commands: CommandRunner;
  readonly #directory: string;
  readonly #name: string;

  constructor(commands: CommandRunner, directory: string) {
    this.#commands = commands;
    this.#directory = directory;
    // wireguard-go names its socket in /run after the interface, and members in network namespaces share that directory.
    this.#name = wireGuardPrefix + sha256Hex(directory).slice(0, 6);
  }

  async isInstalled(signal: AbortSignal): Promise<boolean> {
    if ((await findProgram('wg')) === undefined) return false;
    if ((await findProgram('wireguard-go')) !== undefined || (await isAccessible('/sys/module/wireguard')))
      return true;
    return (await this.#attempt('modinfo', ['wireguard'], signal)) !== undefined;
  }

  /** Creates the key on first use. */
  async readPublicKey(): Promise<string> {
    return (await this.#readKey()).publicKey;
  }

  /** Sets up the interface, or repairs it. No event announces a change of its peers, so call this regularly. */
  async ensure(spec: WireGuardSpec, signal: AbortSignal): Promise<void> {
    const name = this.#name;
    const kept = enforcedHostStateOf(this.#commands);
    const { privateKey } = await this.#readKey();
    const config = `[Interface]\nPrivateKey = ${privateKey}\n${spec.config}`;
    const alias = `muster-wireguard:${sha256Hex(`${spec.address} ${config}`).slice(0, 16)}`;
    if (!enforcedNftTablesOf(this.#commands).list().includes(wireGuardTable))
      await loadRules(this.#commands, wireGuardRules, signal);
    const link = await this.#findLink(signal);
    const isSetUp = link?.ifalias === alias;
    const hasConfig =
      isSetUp && isSameConfig((await this.#attempt('wg', ['showconf', name], signal)) ?? '', config);
    const isWhole =
      link?.flags.includes('UP') === true &&
      link.addr_info?.some(({ local }) => local === spec.address) === true;
    if (!hasConfig || !isWhole || link.mtu !== spec.mtu) {
      await kept.auditAndSuspend(name, signal);
      await this.#setUp({ ...spec, config }, alias, await this.#findLink(signal), signal);
      if (isSetUp && !hasConfig) kept.listener?.onRepaired(owner, [`the peers of ${name}`]);
    }
    const address = `${spec.address}/20`;
    const route = {
      subnet: canonicalSubnet(address),
      link: name,
      protocol: 'kernel',
      flags: `scope link src ${spec.address}`,
    };
    const group = [
      expectLink(name),
      expectUp(name),
      expectMtu(name, spec.mtu),
      expectAddress(name, address, 'scope link'),
      expectRoute(route),
    ];
    kept.keep(name, { owner, groups: [group], version: `${address} ${spec.mtu}` });
  }

  async #setUp(
    spec: WireGuardSpec,
    alias: string,
    link: Link | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const name = this.#name;
    const held = link?.addr_info?.map(({ local }) => local) ?? [];
    if (link === undefined) await this.#create(signal);
    await this.#commands.run(
      { program: 'sh', args: ['-c', syncScript, name], input: { kind: 'text', text: spec.config } },
      signal,
    );
    const lines = [
      ...(held.includes(spec.address)
        ? []
        : [`addr flush dev ${name}`, `addr add ${spec.address}/20 dev ${name} scope link`]),
      `link set dev ${name} mtu ${spec.mtu} up`,
      `link set dev ${name} alias ${alias}`,
    ];
    const input = { kind: 'text', text: `${lines.join('\n')}\n` } as const;
    await this.#commands.run({ program: 'ip', args: ['-batch', '-'], input }, signal);
  }

  /**
   * Deletes the tunnels that do not end at this member's address inside WireGuard, and returns whether there were any. A network
   * that fails to reconcile, or that the cluster does not know, would otherwise keep sending clear text.
   */
  async removeClearTunnels(address: string | undefined, signal: AbortSignal): Promise<boolean> {
    const clear = [...(await listLinks(this.#commands, signal)).values()].filter(
      ({ ifalias, linkinfo }) =>
        ifalias?.startsWith(tunnelAliasPrefix) === true &&
        (address === undefined || linkinfo?.info_data?.local !== address),
    );
    for (const { ifname } of clear) await this.#attempt('ip', ['link', 'delete', 'dev', ifname], signal);
    return clear.length > 0;
  }

  /** Deletes the interface and its key. wireguard-go exits when its interface is deleted. */
  async remove(signal: AbortSignal): Promise<void> {
    if (!(await isAccessible(this.#directory))) return;
    await enforcedHostStateOf(this.#commands).release(this.#name);
    if ((await this.#findLink(signal)) !== undefined)
      await this.#commands.run({ program: 'ip', args: ['link', 'delete', 'dev', this.#name] }, signal);
    await loadRules(this.#commands, dropTable(wireGuardTable), signal);
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #create(signal: AbortSignal): Promise<void> {
    if (!(await this.isInstalled(signal)))
      throw new HostError(
        'NotSupported',
        'install wireguard-tools, and wireguard-go if the kernel lacks WireGuard',
      );
    const args = ['link', 'add', 'dev', this.#name, 'type', 'wireguard'];
    if ((await this.#attempt('ip', args, signal)) === undefined)
      await this.#commands.run({ program: 'setsid', args: ['--wait', 'wireguard-go', this.#name] }, signal);
    // The tunnels need no IPv6 address, and the host would send router solicitations into them.
    await this.#attempt('ip', ['link', 'set', 'dev', this.#name, 'addrgenmode', 'none'], signal);
  }

  async #findLink(signal: AbortSignal): Promise<Link | undefined> {
    const text = await this.#attempt('ip', ['-json', '-details', 'addr', 'show', 'dev', this.#name], signal);
    return (JSON.parse(text ?? '[]') as readonly Link[])[0]; // iproute2's format
  }

  async #readKey(): Promise<Readonly<Record<'privateKey' | 'publicKey', string>>> {
    const file = join(this.#directory, 'private.pem');
    let pem = await readText(file);
    if (pem === '') {
      pem = generateKeyPairSync('x25519').privateKey.export({ format: 'pem', type: 'pkcs8' }).toString();
      await mkdir(this.#directory, { recursive: true, mode: 0o700 });
      await replaceFile(file, pem, 0o600);
    }
    const { d = '', x = '' } = createPrivateKey(pem).export({ format: 'jwk' });
    const toBase64 = (text: string): string => Buffer.from(text, 'base64url').toString('base64');
    return { privateKey: toBase64(d), publicKey: toBase64(x) };
  }

  /** Returns undefined if the command fails. */
  #attempt(program: string, args: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    return this.#commands.run({ program, args }, signal).catch((error: unknown) => {
      if (!isHostError(error, 'CommandFailed', 'NotFound', 'NotSupported')) throw error;
      return undefined;
    });
  }
}
