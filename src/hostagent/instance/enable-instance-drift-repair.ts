import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parentInterfaceOn } from '../../api/network/parent-network.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { loadBaselines, saveBaselines } from '../drift/baseline-file.ts';
import { readKernelFile } from '../exec/read-kernel-file.ts';
import { expectLimits } from './expect-limits.ts';
import type { ExpectationGroup, Baseline, HostExpectation } from '../drift/expectation.ts';
import { type AttachedNic, expectNic } from '../device/expect-nic.ts';
import { unescapeMountField } from '../../base/read-mounts.ts';
import type { InstanceRun } from './driver.ts';
import type { PickTools } from './instance-tools.ts';
import type { InstanceReconcileState } from './reconcile-state.ts';
import { applyPlan, type ApplyPlanDeps } from './apply-plan.ts';
import { readNics } from './status/connectivity.ts';

export type InstanceDriftRepairDeps = PickTools<'driver' | 'kept' | 'memberName'> & {
  readonly portsDirectory: string;
  readonly containersDirectory: string;
};

/** Detaches the devices that the kernel has lost, so that the plan attaches them again. */
export async function detachLostDevices(
  deps: ApplyPlanDeps & InstanceDriftRepairDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  const { hostName: name, observed, resolution } = pass;
  if (
    resolution.kind !== 'resolved' ||
    pass.progress !== undefined ||
    observed?.state !== 'Running' ||
    observed.isFrozen ||
    observed.stopRequestedAtMs !== undefined
  )
    return;
  const missing = (await deps.kept?.recheck({ kind: 'Instance', name }, signal)) ?? [];
  const lost =
    observed.runsWith?.devices.filter(({ id }) => missing.some(({ device }) => device === id)) ?? [];
  if (lost.length === 0) return;
  pass.plan = { steps: lost.map((device) => ({ action: 'unplug', name, device })) };
  await applyPlan(deps, pass, signal);
  pass.observed = await deps.driver.observe(name, signal);
}

/** Has the NICs, mounts and limits of a running instance repaired from now on, and sets `pass.missing`. */
export async function enableInstanceDriftRepair(
  deps: InstanceDriftRepairDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  const { driver, kept } = deps;
  const { hostName: name, observed } = pass;
  const { pid, runsWith, spec } = observed ?? {};
  if (kept === undefined) return;
  // A VM that has arrived in a live move is frozen, and its NICs are disconnected on purpose.
  const isArriving = observed?.isFrozen === true && spec?.machine !== undefined;
  if (pid === undefined || runsWith === undefined || isArriving || observed?.stopRequestedAtMs !== undefined)
    return kept.release(name);
  const owner = { kind: 'Instance', name } as const;
  const baselines = kept.baselinesOf(name);
  const directory = join(deps.containersDirectory, name);
  if (baselines.size === 0 && kept.ownerOf(name) === undefined) await loadBaselines(directory, baselines);
  const thisRun = { 'first process': pid, 'start time': observed?.startedAtMs ?? 0 };
  const baselineOf = (device: string): Baseline => {
    const known = baselines.get(device);
    // A reboot from inside attaches every device again.
    const baseline =
      known !== undefined && isDeepStrictEqual(known, { ...known, ...thisRun }) ? known : { ...thisRun };
    baselines.set(device, baseline);
    return baseline;
  };
  const nics = listAttached(deps, pass).map((nic) =>
    expectNic({ ...nic, baseline: baselineOf(nic.spec.id) }),
  );
  // A change of the limits that has failed halfway must not be undone.
  const hasLimits = isDeepStrictEqual(spec?.limits, runsWith.limits);
  const version = sha256Hex(JSON.stringify([pid, nics, runsWith.devices, hasLimits && runsWith.limits]));
  if (!kept.has(name, version)) {
    const run = await driver.describeRun?.(name, signal);
    const others =
      run === undefined
        ? []
        : [
            expectMounts(pid, run.mounts, baselineOf),
            expectLimits(run.cgroups, hasLimits ? run.limits : []),
            (run.helpers ?? []).map((one) => ({ ...one, isMet: () => isRunning(one.pid) })),
          ];
    kept.keep(name, {
      owner,
      version,
      groups: [...nics, ...others],
      isActive: () => isRunning(pid),
    });
    const hasDirectNic = runsWith.devices.some((one) => one.type === 'nic' && one.isDirect === true);
    // The audit takes the baseline of such a NIC.
    if (hasDirectNic) await kept.audit([name], signal);
    if (hasDirectNic || run?.mounts.values().some((paths) => paths.length > 0) === true)
      await saveBaselines(directory, baselines);
  }
  pass.missing = (await kept.recheck(owner, signal))
    .filter(({ isMinor }) => isMinor !== true)
    .map(({ what }) => what);
}

/** The link is gone as soon as the process exits, before it is reaped. */
function isRunning(pid: number): boolean {
  return existsSync(`/proc/${pid}/ns/net`);
}

/** A NIC whose change has not been applied yet is left out, because its scripts are already those of the change. */
function listAttached(
  { memberName, portsDirectory }: InstanceDriftRepairDeps,
  pass: InstanceReconcileState,
): readonly Omit<AttachedNic, 'baseline'>[] {
  return readNics(pass).nics.flatMap(({ host, network, spec: wanted }) => {
    const spec = pass.observed?.runsWith?.devices
      .filter((device) => device.type === 'nic')
      .find(({ id }) => id === wanted.id);
    if (spec === undefined || spec.isCutOff === true || host.nic?.refusal !== undefined) return [];
    if (spec.bridge !== wanted.bridge || spec.network !== wanted.network || spec.wiring !== wanted.wiring)
      return [];
    return {
      type: network.spec.type,
      spec,
      host,
      portsDirectory,
      parent: parentInterfaceOn(network, memberName),
    };
  });
}

/**
 * Only the mounts that have been listed are expected, because a path through a symlink is listed under another name. A mount keeps
 * its ID if the guest renames a directory above it.
 */
function expectMounts(
  pid: number,
  mounts: InstanceRun['mounts'],
  baselineOf: (device: string) => Baseline,
): ExpectationGroup {
  return [...mounts].flatMap(([device, paths]) =>
    paths.map((path): HostExpectation => {
      const baseline = baselineOf(device);
      function isMet(): boolean {
        const rows = readKernelFile(`/proc/${pid}/mountinfo`)
          ?.split('\n')
          .map((line) => line.split(' '));
        const [id] = rows?.find((row) => unescapeMountField(row[4] ?? '') === path) ?? [];
        if (id !== undefined) baseline[path] = Number(id);
        return (
          baseline[path] === undefined || rows?.some(([one]) => Number(one) === baseline[path]) !== false
        );
      }
      isMet(); // takes the baseline
      return { what: `the mount at ${path}`, device, isPolled: true, isMet };
    }),
  );
}
