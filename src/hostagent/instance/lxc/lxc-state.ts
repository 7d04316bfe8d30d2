import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemCodeOf } from '../../../base/system-code-of.ts';
import { hostErrorFrom } from '../../exec/host-error.ts';
import type { ProcessIdentity } from '../../exec/process-identity.ts';
import { writeFileAtomic } from '../../exec/write-file-atomic.ts';
import type { Attachments } from '../../device/driver.ts';
import { attachmentOf } from '../../device/nic.ts';
import type { InstanceLimits, InstanceProgram, InstanceSpec } from '../driver.ts';
import { readSpec } from '../backend/earlier-spec.ts';

/** What we know of a container beside what liblxc knows. Written before and after each change of its run state. */
export interface LxcState {
  readonly spec: InstanceSpec;
  /** Set before liblxc is asked to start: without `init`, it tells that liblxc has to be asked again. */
  readonly start?: LxcStart;
  /** The container's first process while it runs. */
  readonly init?: ProcessIdentity;
  /** liblxc's process that waits for it. As long as it lives, the container may be on its way through a reboot. */
  readonly monitor?: ProcessIdentity;
  /** Where its cgroup is, in each hierarchy that has one. It may outlive it there. */
  readonly cgroups?: readonly string[];
  readonly stopRequestedAtMs?: number;
}

export interface LxcStart {
  readonly atMs: number;
  readonly bootId: string;
  /** What it runs with: the definition that it was started with, and what was changed since. */
  readonly spec: InstanceSpec;
  /** What liblxc enters at each boot. Absent where an earlier release has started it, which never changed them. */
  readonly bootLimits?: InstanceLimits;
  readonly attachments: Attachments;
  /** Those of its application, which every other program in it gets as well. */
  readonly surroundings?: Pick<InstanceProgram, 'directory' | 'environment'>;
  /** True until the end of this start has been seen. */
  readonly isOpen: boolean;
}

const fileName = 'state.json';

/** Undefined when there is none, or none that can be understood: a step of ours was cut off, or the disk has erred. */
export async function readLxcState(directory: string): Promise<LxcState | undefined> {
  try {
    return parseState(JSON.parse(await readFile(join(directory, fileName), 'utf8')));
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT' || error instanceof SyntaxError) return undefined;
    throw hostErrorFrom(error, `reading ${join(directory, fileName)}`);
  }
}

/** What is written below is whole or absent; a file of zeros or of another program's is neither. */
function parseState(value: unknown): LxcState | undefined {
  const state = value as Partial<LxcState> | null;
  const spec = readSpec(state?.spec);
  if (state === null || spec === undefined) return undefined;
  const { start, ...rest } = state;
  const startedWith = readSpec(start?.spec);
  if (start === undefined || startedWith === undefined) return { ...rest, spec };
  // Earlier releases had network cards alone, and wrote down no more of them.
  const attachments = (start as Partial<LxcStart>).attachments ?? attachmentsOf(startedWith);
  return { ...rest, spec, start: { ...start, spec: startedWith, attachments } };
}

/** Of what runs and has no record of its own: network cards are all that follows from the definition. */
export function attachmentsOf({ devices }: InstanceSpec): Attachments {
  const nics = devices.filter((device) => device.type === 'nic');
  return Object.fromEntries(nics.map((nic) => [nic.id, [attachmentOf(nic)]]));
}

export async function writeLxcState(directory: string, state: LxcState): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await writeFileAtomic(join(directory, fileName), JSON.stringify(state));
}
