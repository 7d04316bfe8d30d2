import type { InstanceStatusMove } from '../generated/instance.ts';

export type MovePhase = NonNullable<InstanceStatusMove['phase']>;
export type MoveWriter = 'controller' | 'source' | 'target';

interface PhaseRule {
  /** The phase's description for users. */
  readonly doing: string;
  /** Whether the source must neither start the instance nor change its disk. */
  readonly holdsStill?: true;
  /** The phases that each writer may set next. The current phase is listed if the writer may update it. */
  readonly next: Readonly<Partial<Record<MoveWriter, readonly MovePhase[]>>>;
}

/** Before the handover, the controller may pause a move for an outage, or begin it again. */
const restart = ['Pending', 'Copying', 'Stopping'] as const;

/**
 * The state machine of an Instance's `status.move`. A controller requests a move by writing it without a phase, which means
 * Pending. Removing the field ends the move: a controller may do so in any phase, and the source if the instance is
 * deleted in Starting.
 */
export const movePhases: Readonly<Record<MovePhase, PhaseRule>> = {
  Pending: { doing: 'waiting', next: { controller: restart } },
  Copying: {
    doing: 'copying its disk',
    next: { target: ['Copying', 'Stopping', 'Failed'], controller: restart },
  },
  Stopping: {
    doing: 'stopping it',
    holdsStill: true,
    next: { source: ['Finishing', 'Failed'], controller: restart },
  },
  Finishing: {
    doing: 'copying the rest of its disk',
    holdsStill: true,
    next: { target: ['Finishing', 'Copied', 'Failed'], source: ['Failed'], controller: restart },
  },
  Copied: {
    doing: 'handing it over to the target',
    holdsStill: true,
    next: { controller: ['Starting', ...restart], source: ['Failed'] },
  },
  Starting: { doing: 'starting it on the target', next: {} },
  Failed: { doing: 'giving up', next: {} },
};

/** Accepts unvalidated phases, because admission calls it too, and the web page may see a phase from a later release. */
export function findPhaseRule(phase: unknown): PhaseRule | undefined {
  return Object.entries(movePhases).find(([name]) => name === (phase ?? 'Pending'))?.[1];
}

export function mayEnterPhase(writer: MoveWriter, from: unknown, to: unknown): boolean {
  return findPhaseRule(from)?.next[writer]?.some((phase) => phase === to) === true;
}

/** Returns the move in its next phase, with a new message or none. Every write of a phase goes through here. */
export function enterPhase(
  writer: MoveWriter,
  move: InstanceStatusMove,
  phase: MovePhase,
  message?: string,
): InstanceStatusMove {
  if (!mayEnterPhase(writer, move.phase, phase))
    throw new Error(
      `the ${writer} of a move cannot change its phase from ${move.phase ?? 'Pending'} to ${phase}`,
    );
  const { byteProgress: _outdated, ...rest } = move;
  return { ...rest, phase, message };
}
