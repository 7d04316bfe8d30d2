import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../../base/replace-file.ts';
import { systemCodeOf } from '../../../base/system-code-of.ts';
import type { Attachments } from '../../device/driver.ts';
import { attachmentOf } from '../../device/nic.ts';
import { hostErrorFrom } from '../../exec/host-error.ts';
import type { ProcessIdentity } from '../../exec/process-identity.ts';
import type { InstanceLimits, InstanceProgram, RuntimeSpec } from '../driver.ts';

/** Our own state of a container, besides liblxc's. Written before and after each start and stop. */
export interface LxcState {
  readonly spec: RuntimeSpec;
  /** Set before liblxc starts the container. Without `init`, liblxc must be queried again. */
  readonly start?: LxcStart;
  /** The container's first process while it runs. */
  readonly init?: ProcessIdentity;
  /** liblxc's monitor process. While it lives, the container may be rebooting. */
  readonly monitor?: ProcessIdentity;
  /** The container's cgroup in each hierarchy. These may outlive the container. */
  readonly cgroups?: readonly string[];
  readonly stopRequestedAtMs?: number;
}

export interface LxcStart {
  readonly atMs: number;
  readonly bootId: string;
  /** The effective definition: that of the start, plus later live changes. */
  readonly spec: RuntimeSpec;
  /** The limits that liblxc applies at each boot. Absent if an earlier release started the container. */
  readonly bootLimits?: InstanceLimits;
  /** See `hasDeviceRules`. Absent if an earlier release started the container. */
  readonly hasDeviceRules?: boolean;
  readonly attachments: Attachments;
  /** The application's environment and directory, which other programs in the container also get. */
  readonly surroundings?: Pick<InstanceProgram, 'directory' | 'environment'>;
  /** True until the exit of this run has been observed. */
  readonly isOpen: boolean;
  /** liblxc has not confirmed the start. Without `init`, the container may never have run. */
  readonly isUnconfirmed?: true;
}

const fileName = 'state.json';

/** The format of releases that supported no devices other than NICs. */
interface EarlierSpec extends Omit<RuntimeSpec, 'devices'> {
  readonly nics: readonly {
    readonly hostName: string;
    readonly name: string;
    readonly bridge: string;
    readonly hwaddr: string;
    readonly mtu?: number;
  }[];
}

/** Returns undefined if the file is missing or corrupt, as after an interrupted step or a disk error. */
export async function readLxcState(directory: string): Promise<LxcState | undefined> {
  try {
    return parseState(JSON.parse(await readFile(join(directory, fileName), 'utf8')));
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT' || error instanceof SyntaxError) return undefined;
    throw hostErrorFrom(error, `reading ${join(directory, fileName)}`);
  }
}

/** Muster writes the file atomically, but it may still have been zeroed, or written by another program. */
function parseState(value: unknown): LxcState | undefined {
  const state = value as Partial<LxcState> | null;
  const spec = readSpec(state?.spec);
  if (state === null || spec === undefined) return undefined;
  const { start, ...rest } = state;
  const startedWith = readSpec(start?.spec);
  if (start === undefined || startedWith === undefined) return { ...rest, spec };
  // Earlier releases supported only NICs, and recorded no attachments.
  const attachments = (start as Partial<LxcStart>).attachments ?? attachmentsOf(startedWith);
  return { ...rest, spec, start: { ...start, spec: startedWith, attachments } };
}

/** Derives the attachments of a running container that has none recorded. Only NICs can be derived from the definition. */
export function attachmentsOf({ devices }: RuntimeSpec): Attachments {
  const nics = devices.filter((device) => device.type === 'nic');
  return Object.fromEntries(nics.map((nic) => [nic.id, [attachmentOf(nic)]]));
}

export async function writeLxcState(directory: string, state: LxcState): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await replaceFile(join(directory, fileName), JSON.stringify(state));
}

/** Parses a stored definition, including one from an earlier release. Returns undefined if the value is not a definition. */
export function readSpec(value: unknown): RuntimeSpec | undefined {
  const spec = value as Partial<EarlierSpec & RuntimeSpec> | null | undefined;
  if (typeof spec?.uid !== 'string' || typeof spec.name !== 'string') return undefined;
  if (Array.isArray(spec.devices)) return value as RuntimeSpec;
  return Array.isArray(spec.nics) ? convert(value as EarlierSpec) : undefined;
}

function convert({ nics, ...spec }: EarlierSpec): RuntimeSpec {
  const devices = nics.map(({ hostName, ...nic }) => ({ type: 'nic', id: hostName, ...nic }) as const);
  return { ...spec, devices };
}
