import type { CompiledForward } from '../../../../api/policy/forwards.ts';
import { canonicalSubnet } from '../../../../base/net/subnets.ts';
import type { NetworkSpec } from '../../driver.ts';
import { digestChainPrefix, dropTable } from '../../../drift/nft-table.ts';
import {
  ipFamilyOf,
  formatChainHook,
  matchPorts,
  buildSetMatchRule,
  type Chains,
} from '../../../system/nft-syntax.ts';
import type { LocalNic, NetworkPolicies } from '../../policies.ts';
import { firewallTable } from '../firewall.ts';
import { digestOf } from '../render-bridge.ts';
import { renderAclHooks } from './render-acls.ts';
import { renderTiers } from './render-tiers.ts';

type TableFamily = 'bridge' | 'inet';

/** A table without chains is deleted. */
interface Table {
  readonly chains: Chains;
  readonly sets: ReadonlyMap<string, string>;
}

export type PolicyTables = Readonly<Record<TableFamily, Table>>;

/** The current contents of the two tables, each as `FAMILY chain NAME` or `FAMILY set NAME`. */
export type TableContents = ReadonlySet<string>;

export const emptyPolicyTables: PolicyTables = {
  bridge: { chains: {}, sets: new Map() },
  inet: { chains: {}, sets: new Map() },
};

/** The suffix is unambiguous, because no network has an underscore in its name. */
function policyTable(networkInterface: string): string {
  return `${firewallTable(networkInterface)}_policy`;
}

export function renderPolicyTables(
  network: NetworkSpec,
  nics: readonly LocalNic[],
  policies: NetworkPolicies,
): PolicyTables {
  const forwards = renderForwards(network, policies);
  if (policies.acls.groups.length === 0)
    return { ...emptyPolicyTables, inet: sign({ chains: forwards, sets: new Map() }) };
  const { chains, sets } = renderTiers(network, policies.acls);
  const { bridge, inet } = renderAclHooks(network, nics, policies);
  return {
    bridge: sign({ chains: bridge, sets: new Map() }),
    inet: sign({ chains: { ...chains, ...inet, ...forwards }, sets }),
  };
}

function sign({ chains, sets }: Table): Table {
  if (Object.keys(chains).length === 0) return { chains, sets };
  return { chains: { ...chains, [digestChainPrefix + digestOf(JSON.stringify(chains))]: [] }, sets };
}

/** The arguments of nft for `parseContents`. */
export const nftListContentsArgs = ['--terse', 'list chains bridge; list chains inet; list sets inet'];

export function parseContents(text: string, networkInterface: string): TableContents {
  const found = new Set<string>();
  let family: string | undefined;
  for (const line of text.split('\n')) {
    const [word = '', second = '', third] = line.trim().split(' ');
    if (word === 'table') family = third === policyTable(networkInterface) ? second : undefined;
    else if (family !== undefined && ['chain', 'set'].includes(word))
      found.add(`${family} ${word} ${second}`);
  }
  return found;
}

/**
 * Returns the transaction that must precede `buildNftUpdateScript`, or an empty string. On Linux 6.18, an interval set is still empty
 * for a moment after the rules of its own transaction have taken effect, so a packet could pass a rule that drops it.
 */
export function buildNewSetsScript(
  networkInterface: string,
  { inet }: PolicyTables,
  present: TableContents,
): string {
  const missing = [...inet.sets].filter(([name]) => !present.has(`inet set ${name}`));
  if (missing.length === 0) return '';
  return `table inet ${policyTable(networkInterface)} {\n${missing.map((set) => `${formatSet(set)}\n`).join('')}}\n`;
}

function formatSet([name, body]: readonly [string, string]): string {
  return `  set ${name} { ${body}; }`;
}

/**
 * Returns one transaction, or an empty string if nothing changes. The tables are flushed, not replaced: a packet could pass
 * a hook's new chain just before the change and the old one just after it, and find both without rules.
 */
export function buildNftUpdateScript(
  networkInterface: string,
  tables: PolicyTables,
  present: TableContents,
): string {
  const lines = (['inet', 'bridge'] as const).flatMap((family) => {
    const table = `${family} ${policyTable(networkInterface)}`;
    const { chains, sets } = tables[family];
    const wanted = new Set([
      ...Object.keys(chains).map((name) => `${family} chain ${name}`),
      ...[...sets.keys()].map((name) => `${family} set ${name}`),
    ]);
    const stale = [...present].filter((one) => one.startsWith(family) && !wanted.has(one));
    if (stale.length === 0 && [...wanted].every((one) => present.has(one))) return [];
    if (wanted.size === 0) return [`delete table ${table}`];
    return [
      `table ${table}`,
      `flush table ${table}`,
      ...stale.map((one) => one.replace(/^\w+ (\w+)/, `delete $1 ${table}`)),
      `table ${table} {`,
      ...formatChains(chains),
      '}',
    ];
  });
  return lines.map((line) => `${line}\n`).join('');
}

/** Returns the script that replaces the tables, whatever they hold. */
export function buildReplaceTablesScript(networkInterface: string, tables: PolicyTables): string {
  return (['inet', 'bridge'] as const)
    .map((family) => {
      const table = `${family} ${policyTable(networkInterface)}`;
      const { chains, sets } = tables[family];
      const body = [...[...sets].map(formatSet), ...formatChains(chains)];
      return dropTable(table) + (body.length === 0 ? '' : `table ${table} {\n${body.join('\n')}\n}\n`);
    })
    .join('');
}

function formatChains(chains: Chains): readonly string[] {
  return Object.entries(chains).flatMap(([name, rules]) => [
    `  chain ${name} {`,
    ...rules.map((rule) => `    ${rule}`),
    '  }',
  ]);
}

/** A target sees its client's address, unless the reply would then bypass this member. */
function renderForwards(
  { ipv4, ipv6 }: Pick<NetworkSpec, 'ipv4' | 'ipv6'>,
  { farNics, forwards }: NetworkPolicies,
): Chains {
  if (forwards.length === 0) return {};
  const masquerades = forwards.flatMap(({ listenAddress, targets }) => {
    const family = ipFamilyOf(listenAddress);
    const subnet = (family === 'ip' ? ipv4 : ipv6)?.address;
    const ours = `meta protocol ${family} ct original ${family} daddr ${listenAddress}`;
    const far = targets.filter(({ nic }) => farNics.has(nic)).map(({ address }) => address);
    return [
      ...(subnet === undefined ? [] : [`${ours} ${family} saddr ${canonicalSubnet(subnet)} masquerade`]),
      ...buildSetMatchRule(far, (set) => `${ours} ${family} daddr ${set} masquerade`),
    ];
  });
  return {
    translate_arriving: [formatChainHook('nat', 'prerouting', -100), 'jump translate'],
    translate_own: [formatChainHook('nat', 'output', -100), 'jump translate'],
    translate: forwards.flatMap(renderTranslation),
    translate_source: [formatChainHook('nat', 'postrouting', 99), 'ct status dnat jump lead_back'],
    lead_back: [...new Set(masquerades)],
  };
}

function renderTranslation({ listenAddress, ports, targets }: CompiledForward): readonly string[] {
  const family = ipFamilyOf(listenAddress);
  const match = `${family} daddr ${listenAddress}`;
  const spread = targets.map(({ address }, index) => `${index} : ${address}`).join(', ');
  const deed = (port?: number): string =>
    targets.length === 0
      ? 'reject'
      : `dnat ${family} to numgen random mod ${targets.length} map { ${spread} }${port === undefined ? '' : ` : ${port}`}`;
  return (
    ports?.map(
      ({ protocol, first, last, targetPort }) =>
        `${match} ${matchPorts(protocol, first, last)} ${deed(targetPort)}`,
    ) ?? [`${match} ${deed()}`]
  );
}
