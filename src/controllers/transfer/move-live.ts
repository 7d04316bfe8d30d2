import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import { findDisruptionClaim } from '../../api/instance/claim.ts';
import {
  findLiveTransferReport,
  type LiveTransferReport,
  type LiveTransferRequest,
} from '../../api/link/live-transfer.ts';
import { withReadOnlyVolumes } from '../../api/storage/volume-writers.ts';
import { deriveInstanceCopySpec, type Destination } from '../../reconcilers/transfer/derive-copy-spec.ts';
import {
  isInstance,
  findSourceTransferBlocker,
  describeDisk,
} from '../../reconcilers/transfer/evaluate-plan.ts';
import { findLiveMoveBlocker, withHwaddrs } from '../../reconcilers/transfer/live.ts';
import {
  isBesideOriginal,
  listDiskCopyPairs,
  requireCopy,
  requireSourceObject,
  TransferRefused,
  type TransferContext,
  type Phase,
} from './transfer-context.ts';
import type { TransferEndpoint } from './transfer-endpoint.ts';

type Machines = Readonly<Record<'copy' | 'original', Instance>>;

/**
 * Replaces `stop` in a live move: the VM is fetched while it runs, which leaves it paused on both sides. The copy is released
 * only once the original's member reports that it has terminated the original during that same pause.
 */
export const moveLive: Phase = async (context) => {
  const { status, source, target } = context;
  const { original, copy } = await requireMachines(context);
  const claim = original.spec.hold === undefined ? findDisruptionClaim(original) : undefined;
  if (claim !== undefined) return { waitsFor: `${claim.holder} ${source.where}` };
  if (original.spec.hold !== context.run) await offer(context, original);
  const sent = readReport(context, original, source);
  const got = readReport(context, copy, target);
  if (sent === undefined) return { waitsFor: `${describeDisk(original)} to be offered ${source.where}` };
  if (got?.state === 'Received' && sent.state === 'Ended') {
    Object.assign(status, { final: true, passAt: formatTimestamp(context.nowMs) });
    return 'Snapshots';
  }
  await proceed(context, { original, copy }, got);
  return { waitsFor: `the running VM ${target.where}: ${got?.message ?? got?.state ?? 'beginning'}` };
};

/** Sets `spec.live` on the copy so that it receives the VM, and afterwards on the original so that it is terminated. */
async function proceed(
  context: TransferContext,
  { original, copy }: Machines,
  got: LiveTransferReport | undefined,
): Promise<void> {
  const isToEnd = got?.state === 'Received' && original.spec.live?.step !== 'End';
  // Copy the spec at the start, and again before the original is terminated, to include changes made in between.
  if (copy.spec.live === undefined || isToEnd) {
    const { name, uid } = original.metadata;
    const live: LiveTransferRequest = copy.spec.live ?? {
      step: 'Receive',
      cluster: context.spec.from,
      name,
      uid,
    };
    const carried = await deriveCopySpec(context, original, { existing: copy });
    await context.target.changeDisk(copy, { ...copy, spec: { ...carried, live } });
  }
  if (isToEnd) await desired(context, original, { ...original.spec.live, step: 'End' });
}

/** Returns the copy's spec, from the original's current one. */
export async function deriveCopySpec(
  context: TransferContext,
  original: Instance,
  destination: Destination<Instance>,
): Promise<InstanceSpec> {
  const { spec, source, target } = context;
  const there = await target.readProfiles();
  const carried = deriveInstanceCopySpec(original, destination, there);
  if (isBesideOriginal(context)) return withReadOnlyVolumes(carried, there, () => true).spec;
  return spec.live === true
    ? withHwaddrs(carried, original, { here: await source.readProfiles(), there })
    : carried;
}

async function requireMachines(context: TransferContext): Promise<Machines> {
  const [pair] = listDiskCopyPairs(context);
  const [original, copy] = pair
    ? await Promise.all([requireSourceObject(context, pair), requireCopy(context, pair)])
    : [];
  if (!original || !copy || !isInstance(original) || !isInstance(copy))
    throw new TransferRefused('only an instance can move live');
  if (copy.spec.hold !== context.run)
    throw new TransferRefused(`the hold on ${describeDisk(copy)} was removed ${context.target.where}`);
  return { original, copy };
}

async function offer(context: TransferContext, original: Instance): Promise<void> {
  const { spec, run, source } = context;
  if (findLiveTransferReport(original, run) !== undefined)
    throw new TransferRefused(`the hold on ${describeDisk(original)} was removed ${source.where}`);
  const origin = await source.readOriginOf(original, spec);
  const problem =
    findSourceTransferBlocker(spec, original, origin) ?? findLiveMoveBlocker(original, origin.getProfile);
  if (problem !== undefined) throw new TransferRefused(problem);
  await desired(context, original, { step: 'Send', cluster: spec.to });
}

function desired(
  { run, source }: TransferContext,
  original: Instance,
  live: LiveTransferRequest,
): Promise<void> {
  return source.changeDisk(original, { ...original, spec: { ...original.spec, hold: run, live } });
}

function readReport(
  { run }: TransferContext,
  machine: Instance,
  { where }: TransferEndpoint,
): LiveTransferReport | undefined {
  const report = findLiveTransferReport(machine, run);
  if (report?.state === 'Failed') throw new TransferRefused(`${where}: ${report.message ?? 'it has failed'}`);
  return report;
}
