import { readFile } from 'node:fs/promises';
import { refuseLockedDataDir } from '../../base/encryption/explain-lock.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { DataDir } from './data-dir.ts';
import type { StoragePoolSpec } from '../../api/generated/storage-pool.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { replaceFile } from '../../base/replace-file.ts';

/** A member's local configuration, needed before it can contact any peer. */
export interface MemberConfig {
  readonly clusterId: string;
  /** The Raft node id. */
  readonly id: string;
  readonly name: string;
  /** `host:port` at which the others reach this member. */
  readonly address: string;
  /** The listen address, if it differs from `address`. */
  readonly listen?: string;
  /** Additional client addresses from init or join. Removed once the Member has them. */
  readonly clientAddresses?: readonly string[];
  /** The directory of the pool "local", from init. Removed once the cluster has that pool. */
  readonly poolSource?: string;
  /** The other settings of that pool, with the same lifetime. */
  readonly poolSpec?: StoragePoolSpec;
  /** The address was edited offline. The Member is updated at the next start. */
  readonly isMoved?: true;
  /** The cluster's epoch when this member joined. The default is 1. */
  readonly epoch?: number;
  /** Set by init, and removed once the first start has created the database. */
  readonly isNewCluster?: true;
  /** Manual overrides of the defaults. Must be the same on all members. */
  readonly timing?: TimingConfig;
}

export interface TimingConfig {
  /**
   * The worst-case one-way latency between members. An election starts after 15 to 30 times this without a leader.
   */
  readonly networkLatencyMs?: number;
  /** How long reads rely on the last Raft round (ADR 7). Use 0 on VMs that are paused or migrated. */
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
  await refuseLockedDataDir(dataDir.root);
  throw new OperatorError(
    `${dataDir.root} contains no member: create one with "musterd init" or "musterd join", or pass --data-dir`,
  );
}

export async function writeConfig({ config }: DataDir, memberConfig: MemberConfig): Promise<void> {
  await replaceFile(config, `${JSON.stringify(memberConfig, undefined, 2)}\n`, 0o600);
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
    config = JSON.parse(text) as MemberConfig; // written by musterd, except for the parts checked below
    const needed = ['clusterId', 'id', 'name', 'address'] as const;
    if (!needed.every((field) => Object.hasOwn(config, field)))
      throw new Error(`it needs ${needed.join(', ')}`);
  } catch (error) {
    throw new OperatorError(`${file} is invalid; correct it, or restore it from a backup`, { cause: error });
  }
  checkTiming(config.timing ?? {}, file);
  return config;
}

/** Validates `timing`, the only part of the file that users edit. */
function checkTiming(timing: unknown, file: string): void {
  if (!isJsonObject(timing))
    throw new OperatorError(`${file}: timing must be an object such as { "networkLatencyMs": 20 }`);
  for (const [name, value] of Object.entries(timing)) {
    const limits = Object.hasOwn(timingLimits, name) ? timingLimits[name as keyof TimingConfig] : undefined;
    if (limits === undefined) {
      const known = Object.keys(timingLimits).join(', ');
      throw new OperatorError(`${file}: timing.${name} is unknown; valid keys are ${known}`);
    }
    const [min, max] = limits;
    // The dqlite helper takes whole milliseconds.
    const isWhole = name === 'networkLatencyMs';
    const isNumber = typeof value === 'number' && (!isWhole || Number.isInteger(value));
    if (isNumber && value >= min && value <= max) continue;
    throw new OperatorError(
      `${file}: timing.${name} must be a ${isWhole ? 'whole ' : ''}number from ${min} to ${max}, not ${JSON.stringify(value)}`,
    );
  }
}
