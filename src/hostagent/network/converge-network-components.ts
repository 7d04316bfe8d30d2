import { HostError } from '../exec/host-error.ts';
import type { NetworkDriver, NetworkObservation, NetworkSpec, NetworkStep } from './driver.ts';
import { planNetwork } from './plan.ts';

export interface Convergence {
  readonly observed: NetworkObservation;
  /** The first error. The pieces that do not need the failed one have been set up. */
  readonly failure: Error | undefined;
}

const roundsMax = 3;

/**
 * Sets up a network's pieces. Observes again after each round, to create the network after removing a stale one, and to detect
 * steps without effect. Throws only if the network does not exist on this host afterwards.
 */
export async function convergeNetworkComponents(
  driver: NetworkDriver,
  spec: NetworkSpec,
  signal: AbortSignal,
): Promise<Convergence> {
  const wanted = driver.render(spec);
  const failures = new Map<string, Error>();
  const isBlocked = (step: NetworkStep): boolean =>
    [nameStep(step), ...(step.action === 'putPiece' ? (step.piece.needs ?? []) : [])].some((id) =>
      failures.has(id),
    );
  for (let round = 1; ; round += 1) {
    const observed = await driver.observe(spec, signal);
    const exists = observed.ownerUid === spec.uid;
    const steps = planNetwork(spec, wanted, observed).filter((step) => !isBlocked(step));
    if (round > roundsMax && steps.length > 0) {
      const actions = steps.map(describeStep).join(', ');
      failures.set(
        '',
        new HostError('CommandFailed', `setting up network ${spec.name}: ${actions} had no effect`),
      );
    }
    const [failure] = failures.values();
    if (failure !== undefined && !exists) throw failure;
    if (steps.length === 0 || round > roundsMax) return { observed, failure };
    for (const step of steps) {
      // An interface with the network's name may be another program's, which the other pieces must not touch.
      if (isBlocked(step) || (failures.size > 0 && !exists)) continue;
      await driver.apply(spec, step, signal).catch((error: unknown) => {
        signal.throwIfAborted();
        if (!(error instanceof Error)) throw error;
        failures.set(nameStep(step), error);
      });
    }
  }
}

function nameStep(step: NetworkStep): string {
  if (step.action === 'putPiece') return step.piece.id;
  return step.action === 'removePiece' ? step.id : step.action;
}

function describeStep(step: NetworkStep): string {
  return step.action === 'putPiece' ? `${step.action} ${step.piece.id}` : step.action;
}
