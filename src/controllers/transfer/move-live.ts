import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import { findClaim } from '../../api/instance/claim.ts';
import { findLiveReport, type LiveReport, type LiveRequest } from '../../api/link/live-transfer.ts';
import { carryInstance, type Destination } from '../../reconcilers/transfer/carry-over.ts';
import { isInstance, evaluateOriginal, describeDisk } from '../../reconcilers/transfer/evaluate-plan.ts';
import { evaluateLive, withHwaddrs } from '../../reconcilers/transfer/live.ts';
import {
  listPairs,
  requireCopy,
  requireOriginal,
  TransferRefused,
  type Passage,
  type Phase,
} from './passage.ts';
import type { Side } from './side.ts';

type Machines = Readonly<Record<'copy' | 'original', Instance>>;

/**
 * Replaces `stop` in a live move: the VM is fetched while it runs, which leaves it paused on both sides. The copy is released
 * only once the original's member reports that it has terminated the original during that same pause.
 */
export const moveLive: Phase = async (passage) => {
  const { status, source, target } = passage;
  const { original, copy } = await requireMachines(passage);
  const claim = original.spec.hold === undefined ? findClaim(original) : undefined;
  if (claim !== undefined) return { waitsFor: `${claim.holder} ${source.where}` };
  if (original.spec.hold !== passage.run) await offer(passage, original);
  const [sent, got] = [readReport(passage, original, source), readReport(passage, copy, target)];
  if (sent === undefined) return { waitsFor: `${describeDisk(original)} to be offered ${source.where}` };
  if (got?.state === 'Received' && sent.state === 'Ended') {
    Object.assign(status, { final: true, passAt: formatTimestamp(passage.nowMs) });
    return 'Snapshots';
  }
  await proceed(passage, { original, copy }, got);
  return { waitsFor: `the running VM ${target.where}: ${got?.message ?? got?.state ?? 'beginning'}` };
};

/** Sets `spec.live` on the copy so that it receives the VM, and afterwards on the original so that it is terminated. */
async function proceed(
  passage: Passage,
  { original, copy }: Machines,
  got: LiveReport | undefined,
): Promise<void> {
  const isToEnd = got?.state === 'Received' && original.spec.live?.step !== 'End';
  // Copy the spec at the start, and again before the original is terminated, to include changes made in between.
  if (copy.spec.live === undefined || isToEnd) {
    const { name, uid } = original.metadata;
    const live: LiveRequest = copy.spec.live ?? { step: 'Receive', cluster: passage.spec.from, name, uid };
    const carried = await carrySpec(passage, original, { existing: copy });
    await passage.target.changeDisk(copy, { ...copy, spec: { ...carried, live } });
  }
  if (isToEnd) await desired(passage, original, { ...original.spec.live, step: 'End' });
}

/** Returns the copy's spec, from the original's current one. */
export async function carrySpec(
  { spec, source, target }: Passage,
  original: Instance,
  destination: Destination<Instance>,
): Promise<InstanceSpec> {
  const there = await target.readProfiles();
  const carried = carryInstance(original, destination, there);
  return spec.live === true
    ? withHwaddrs(carried, original, { here: await source.readProfiles(), there })
    : carried;
}

async function requireMachines(passage: Passage): Promise<Machines> {
  const [pair] = listPairs(passage);
  const [original, copy] = pair
    ? await Promise.all([requireOriginal(passage, pair), requireCopy(passage, pair)])
    : [];
  if (!original || !copy || !isInstance(original) || !isInstance(copy))
    throw new TransferRefused('only an instance can move live');
  if (copy.spec.hold !== passage.run)
    throw new TransferRefused(`the hold on ${describeDisk(copy)} was removed ${passage.target.where}`);
  return { original, copy };
}

async function offer(passage: Passage, original: Instance): Promise<void> {
  const { spec, run, source } = passage;
  if (findLiveReport(original, run) !== undefined)
    throw new TransferRefused(`the hold on ${describeDisk(original)} was removed ${source.where}`);
  const origin = await source.readOriginOf(original, spec);
  const problem = evaluateOriginal(spec, original, origin) ?? evaluateLive(original, origin.getProfile);
  if (problem !== undefined) throw new TransferRefused(problem);
  await desired(passage, original, { step: 'Send', cluster: spec.to });
}

function desired({ run, source }: Passage, original: Instance, live: LiveRequest): Promise<void> {
  return source.changeDisk(original, { ...original, spec: { ...original.spec, hold: run, live } });
}

function readReport({ run }: Passage, machine: Instance, { where }: Side): LiveReport | undefined {
  const report = findLiveReport(machine, run);
  if (report?.state === 'Failed') throw new TransferRefused(`${where}: ${report.message ?? 'it has failed'}`);
  return report;
}
