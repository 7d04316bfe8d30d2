// A flush of the ruleset removes the ACLs. The gate, a table that a flush skips, then drops the bridge's traffic: see ADR 141.
import { join } from 'node:path';
import type { Clock } from '../../../../base/clock.ts';
import { findReleaseRoot } from '../../../../base/release-root.ts';
import { enforcedNftTablesOf } from '../../../drift/enforced-nft-tables.ts';
import { digestChainPrefix, dropTable, replaceTable } from '../../../drift/nft-table.ts';
import { permitSuffix } from '../../../drift/table-listing.ts';
import type { CommandRunner } from '../../../exec/command.ts';
import { findService, stopService, type Service } from '../../../exec/service.ts';
import { formatChainHook, type Chains } from '../../../system/nft-syntax.ts';
import { firewallTable } from '../firewall.ts';

export interface AclGateDeps {
  readonly clock: Clock;
  readonly commands: CommandRunner;
  readonly directory: string;
}

const program = join(findReleaseRoot(import.meta.url), 'build', 'muster-hold');
/** Each side has a bit of the packet mark, because a routed packet may pass the gates of two bridges. */
const bits = { iifname: 0x80_00_00_00, oifname: 0x10_00_00_00 } as const;
/** The hooks of the ACLs, with the priorities of their chains. */
const hooks = [
  ['forward', -290, ['iifname', 'oifname']],
  ['input', -10, ['iifname']],
  ['output', -10, ['oifname']],
] as const;

type Side = keyof typeof bits;

/** Returns a chain for each hook, `offset` after that of the ACLs. */
function renderStage(name: string, offset: number, buildRule: (side: Side) => string): Chains {
  return Object.fromEntries(
    hooks.map(([hook, priority, sides]) => [
      `${name}_${hook}`,
      [formatChainHook('filter', hook, priority + offset), ...sides.map(buildRule)],
    ]),
  );
}

/**
 * Removes the gate's mark. It goes through a map, because in a flush Linux ends all maps at one instant, but may then remove
 * the chains one after the other.
 */
function renderPermit(bridge: string): Chains {
  const clearing = Object.entries(bits).map(
    ([side, bit]) => [`clear_${side}`, [`meta mark set meta mark & ${0xff_ff_ff_ff - bit}`]] as const,
  );
  return {
    [`${digestChainPrefix}1`]: [],
    ...Object.fromEntries(clearing),
    ...renderStage('permit', 2, (side) => `${side} vmap { "${bridge}" : jump clear_${side} }`),
  };
}

/** Marks each packet before the permit, and drops what still has the mark after it. */
function renderGate(bridge: string): string {
  const chains = Object.entries({
    ...renderStage('hold', 1, (side) => `${side} "${bridge}" meta mark set meta mark | ${bits[side]}`),
    ...renderStage('enforce', 3, (side) => `${side} "${bridge}" meta mark & ${bits[side]} != 0 drop`),
  });
  const bodies = chains.map(([name, lines]) => `chain ${name} {\n${lines.join('\n')}\n}\n`);
  return `table inet ${firewallTable(bridge)}_gate {\nflags owner\n${bodies.join('')}}\n`;
}

function describeOwner(directory: string): Service {
  const pidFile = join(directory, 'gate.pid');
  return { program: 'muster-hold', pidFile, mark: pidFile };
}

/**
 * Call it once the ACLs are loaded. The permit is a later transaction, because a packet can still miss the rules of
 * its own. `ruleset` is a listing of the chains from before.
 */
export async function ensureGate(
  { commands, directory }: AclGateDeps,
  bridge: string,
  ruleset: string,
  signal: AbortSignal,
): Promise<void> {
  const table = `inet ${firewallTable(bridge)}${permitSuffix}`;
  const permit = replaceTable(table, renderPermit(bridge));
  await enforcedNftTablesOf(commands).replace(
    ruleset.includes(`table ${table} {`) ? [] : [permit],
    signal,
    permit,
  );
  const owner = describeOwner(directory);
  if ((await findService(owner)) !== undefined) return;
  await commands.run({ program, args: [owner.pidFile, renderGate(bridge)] }, signal);
  await findService(owner); // so that its exit is noticed
}

/** Call it before the ACLs are removed. */
export async function removeGate(
  { clock, commands, directory }: AclGateDeps,
  bridge: string,
  ruleset: string,
  signal: AbortSignal,
): Promise<void> {
  const table = `inet ${firewallTable(bridge)}${permitSuffix}`;
  await stopService(describeOwner(directory), clock, signal);
  const tables = enforcedNftTablesOf(commands);
  if (ruleset.includes(`table ${table} {`)) await tables.load(dropTable(table), signal);
  else tables.keep(dropTable(table));
}
