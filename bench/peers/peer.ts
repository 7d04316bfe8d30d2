import type { ProcessIdentity } from '../../scripts/lab/processes.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import type { DiskSystem, Launch } from '../systems/system.ts';

/** One of the systems that are compared, as a cluster of three. */
export interface Peer extends DiskSystem {
  /** A stopped container without a NIC. */
  createBare(name: string, launch: Required<Launch>): Promise<void>;
  /** Reads every instance whole, and answers their names. */
  list(): Promise<readonly string[]>;
  /** Sets `user.note` of an instance. It is done when it is acknowledged. */
  writeNote(asked: LabMember, name: string, note: string): Promise<void>;
  readNote(asked: LabMember, name: string): Promise<string | undefined>;
  /** Resolves when it listens. From then on `onChange` is called for each change of the instance that this member tells of. */
  listen(asked: LabMember, name: string, onChange: () => void): Promise<Disposable>;
  /** Once all members are online and vote. `former` was killed while it led. */
  waitForLeader(former?: LabMember): Promise<LabMember>;
  findDaemon(member: LabMember): Promise<ProcessIdentity>;
  revive(member: LabMember): Promise<void>;
  hasKvm(): Promise<boolean>;
  addMachineImage(name: string, qcow2: string): Promise<void>;
  /** With one CPU and 256MiB. */
  launchMachine(name: string, launch: Required<Launch>): Promise<void>;
}

/** What was measured. In every row less is better. */
export interface Row {
  readonly what: string;
  readonly unit: '% of a core' | 'MB' | 'ms';
  /** Of each system, Muster first; none where it cannot. */
  readonly samples: readonly (readonly number[])[];
  /** Of Muster through LXD's API, where that is measured. */
  readonly lxdApiSamples?: readonly number[];
}

/** What each part of the benchmark works with. */
export interface Trial {
  readonly peers: readonly Peer[];
  /** With an image that every member has in that pool already. */
  readonly launch: Launch;
  /** For files of its own. */
  readonly directory: string;
  readonly isQuick: boolean;
}

/** Counted from 0, and round again after the last. */
export function memberAt({ members }: Peer, index: number): LabMember {
  const member = members[index % members.length];
  if (member === undefined) throw new Error('the cluster has no member');
  return member;
}

/** A row for each figure that a turn has answered. */
export function toRows(whats: readonly string[], answers: readonly (readonly number[])[][]): readonly Row[] {
  return whats.map((what, index) => ({
    what,
    unit: 'ms',
    samples: answers.map((turns) => turns.flatMap((figures) => figures[index] ?? [])),
  }));
}
