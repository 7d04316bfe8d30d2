import { readFile } from 'node:fs/promises';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { DataDir } from './data-dir.ts';
import type { StoragePoolSpec } from '../../api/generated/storage-pool.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { writeFileAtomically } from './write-file.ts';

/** What a member has to know about itself before it reaches anybody. Never changes by itself. */
export interface MemberConfig {
  readonly clusterId: string;
  /** The Raft node id. */
  readonly id: string;
  readonly name: string;
  /** `host:port` at which the others reach this member. */
  readonly address: string;
  /** Where to listen, when that differs from the address. */
  readonly listen?: string;
  /** Where clients are served besides, as init or join was told; taken away once the Member object says so. */
  readonly clientAddresses?: readonly string[];
  /** The folder of the pool "local" here, as init was told; taken away once the cluster has that pool. */
  readonly poolSource?: string;
  /** The same for all else that is said of that pool. */
  readonly poolSpec?: StoragePoolSpec;
  /** The address was edited while nothing ran; the Member object follows at the next start. */
  readonly isMoved?: true;
  /** How often the cluster was founded anew before this member joined it; 1 when it is not there. */
  readonly epoch?: number;
  /** Set by init, and taken away once the first start has founded the database. */
  readonly isNewCluster?: true;
  /** Written by hand where the defaults do not fit; the same on every member of a cluster. */
  readonly timing?: TimingConfig;
}

export interface TimingConfig {
  /**
   * What the network between members takes one way at the worst. A member that hears nothing from the leader
   * for 15 to 30 times as long stands for election: at 20, the default, writes pause for about 0.6 s.
   */
  readonly networkLatencyMs?: number;
  /** How long reads rely on the last Raft round (ADR 7). 0 on virtual machines that are paused or migrated. */
  readonly readLeaseMs?: number;
}

const timingLimits: Readonly<Record<keyof TimingConfig, readonly [number, number]>> = {
  networkLatencyMs: [5, 500],
  readLeaseMs: [0, 10_000],
};

/** Undefined when the directory holds no member. */
export async function readConfig({ config }: DataDir): Promise<MemberConfig | undefined> {
  let text: string;
  try {
    text = await readFile(config, 'utf8');
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return undefined;
    throw new OperatorError(`cannot read ${config}`, { cause: error });
  }
  return parseConfig(text, config);
}

export async function requireConfig(dataDir: DataDir): Promise<MemberConfig> {
  const config = await readConfig(dataDir);
  if (config !== undefined) return config;
  throw new OperatorError(
    `${dataDir.root} contains no member: create one with "musterd init" or "musterd join", or pass --data-dir`,
  );
}

export async function writeConfig({ config }: DataDir, memberConfig: MemberConfig): Promise<void> {
  await writeFileAtomically(config, `${JSON.stringify(memberConfig, undefined, 2)}\n`, 0o600);
}

export async function changeConfig(
  dataDir: DataDir,
  change: (config: MemberConfig) => MemberConfig,
): Promise<void> {
  await writeConfig(dataDir, change(await requireConfig(dataDir)));
}

export function parseConfig(text: string, file: string): MemberConfig {
  let config: MemberConfig;
  try {
    config = JSON.parse(text) as MemberConfig; // written by us, but for what is checked here
    const needed = ['clusterId', 'id', 'name', 'address'] as const;
    if (!needed.every((field) => Object.hasOwn(config, field)))
      throw new Error(`it needs ${needed.join(', ')}`);
  } catch (error) {
    throw new OperatorError(`${file} is invalid; restore it from a backup`, { cause: error });
  }
  checkTiming(config.timing ?? {}, file);
  return config;
}

/** The one part that people write. */
function checkTiming(timing: object, file: string): void {
  for (const [name, value] of Object.entries(timing)) {
    const limits = Object.hasOwn(timingLimits, name) ? timingLimits[name as keyof TimingConfig] : undefined;
    if (limits === undefined) {
      const known = Object.keys(timingLimits).join(', ');
      throw new OperatorError(`${file}: timing.${name} is unknown; valid keys are ${known}`);
    }
    const [least, most] = limits;
    if (typeof value === 'number' && value >= least && value <= most) continue;
    throw new OperatorError(
      `${file}: timing.${name} must be a number from ${least} to ${most}, not ${JSON.stringify(value)}`,
    );
  }
}
