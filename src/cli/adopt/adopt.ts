import { members } from '../../api/generated/resources.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { adoptImage } from './adopt-images.ts';
import { chooseGroups, listDisks, describeGroup, type AdoptionGroup } from './choose-groups.ts';
import { findAddress } from './find-daemon.ts';
import { findAdoptionBlocker } from './find-obstacle.ts';
import { formatPlan, listUnadoptedSettings } from './format-plan.ts';
import { revertAdoption } from './revert-adoption.ts';
import { returnBridge, handOverBridge } from './hand-over-bridge.ts';
import { readSavedSourceConfig } from './kept-config.ts';
import { LxdApi } from './lxd-api.ts';
import { isTakenOverStage, stageOf, type AdoptionStage } from './marks.ts';
import { createNameMapper, parseMapFlags } from './names.ts';
import { findAdoptedObject, requireNameFree, setStage, requireNoAdoptedCopy } from './new-side.ts';
import { storeServerId } from './source-side.ts';
import { withAdoption, type AdoptFlags, type Adoption } from './open-adoption.ts';
import { planAdoption, withDependencies } from './plan-adoption.ts';
import { planHostAccess, planNetworkAccess } from './plan-host-access.ts';
import type { Disk, PlannedAdoptionObject } from './plan.ts';
import {
  grantBridgesToNamespace,
  adoptProxy,
  joinGroups,
  createMissingSharedObjects,
} from './create-missing-shared-objects.ts';
import { readInventory } from './read-inventory.ts';
import { findUnadoptedDisks, adoptGroup, type TakeOverFlags } from './adopt-group.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { HostGrant } from '../../api/instance/host-access.ts';
import { addHostGrants } from '../cluster/shared/add-host-grants.ts';

interface ChoiceFlags extends AdoptFlags {
  readonly all?: boolean;
}

interface LossFlags {
  readonly acceptLosses?: boolean;
  readonly grantHostAccess?: boolean;
}

const readMs = 600_000;

/** Needs no cluster, because users review the plan before they create one. */
export async function showPlan(flags: AdoptFlags): Promise<void> {
  const address = await findAddress(flags);
  const inventory = await readInventory(new LxdApi(address), AbortSignal.timeout(readMs));
  const borrowsBridges = 'socket' in address;
  const nameOf = createNameMapper(inventory, parseMapFlags(flags.map), borrowsBridges);
  process.stdout.write(formatPlan(planAdoption({ inventory, nameOf, borrowsBridges })));
}

export function runAdoption(
  connection: ClusterConnection,
  names: readonly string[],
  flags: ChoiceFlags & LossFlags & Omit<TakeOverFlags, 'member'> & { readonly target?: string },
): Promise<void> {
  return withAdoption(connection, flags, async (adoption) => {
    const { plan } = adoption;
    const member = await chooseMember(adoption, flags.target);
    const groups = await keepUntaken(adoption, choose(adoption, names, flags));
    const disks = groups.flatMap(listDisks);
    const needed = withDependencies([
      ...(flags.all === true ? plan.shared : []),
      ...disks.flatMap(({ needs }) => needs),
    ]);
    requireAccepted([...needed, ...disks], flags);
    requireGranted([...groups.flatMap(planGrants), ...planNetworkAccess(needed)], flags);
    // With --all, a group that cannot be adopted does not block the others.
    if (flags.all !== true) for (const group of groups) await requireTakeable(adoption, group);
    await storeServerId(adoption);
    await addHostGrants(adoption, planNetworkAccess(needed));
    await createMissingSharedObjects(adoption, needed);
    if (flags.all === true) {
      await joinGroups(adoption);
      await adoptProxy(adoption);
    }
    await doEach(adoption, [
      ...groups.map((group) => async () => {
        await requireTakeable(adoption, group);
        await addHostGrants(adoption, planGrants(group));
        for (const instance of group.instances) await grantBridgesToNamespace(adoption, instance);
        await adoptGroup(adoption, group, { ...flags, member });
      }),
      ...(flags.all === true ? plan.images : []).map((image) => () => adoptImage(adoption, image)),
    ]);
    if (groups.length > 0 && flags.prepare !== true)
      console.error('Run "muster adopt confirm" if everything works, or "muster adopt undo" to roll back.');
  });
}

export function undoAdoption(
  connection: ClusterConnection,
  names: readonly string[],
  flags: ChoiceFlags,
): Promise<void> {
  return withAdoption(connection, flags, (adoption) =>
    doEach(
      adoption,
      choose(adoption, names, flags).map((group) => async () => {
        const stages = await readStages(adoption, listDisks(group));
        if (stages.includes('confirmed'))
          throw new UsageError(`${describeGroup(group)}: already confirmed, so it cannot be undone`);
        const isParked = group.instances.some(
          ({ original }) => readSavedSourceConfig(original) !== undefined,
        );
        if (!isParked && !stages.includes('taken')) {
          if (flags.all !== true)
            console.error(`${describeGroup(group)}: not adopted; there is nothing to undo`);
          return;
        }
        for (const instance of group.instances) await requireNoAdoptedCopy(adoption, instance);
        requireOldBridges(adoption, group);
        await revertAdoption(adoption, group);
        console.error(
          `${describeGroup(group)}: the original is back as it was at adoption; later writes remain in the stopped copy in Muster`,
        );
      }),
    ),
  );
}

export function confirmAdoption(
  connection: ClusterConnection,
  names: readonly string[],
  flags: ChoiceFlags,
): Promise<void> {
  return withAdoption(connection, flags, (adoption) =>
    doEach(
      adoption,
      choose(adoption, names, flags).map((group) => async () => {
        if (!(await readStages(adoption, listDisks(group))).every(isTakenOverStage)) {
          if (flags.all === true) return;
          throw new UsageError(`${describeGroup(group)}: not adopted; run "muster adopt take" first`);
        }
        for (const volume of group.volumes) await setStage(adoption, volume, 'confirmed');
        for (const instance of group.instances)
          await setStage(adoption, instance, 'confirmed', { placement: { member: null } });
        console.error(`${describeGroup(group)}: confirmed; the original stays until you delete it`);
      }),
    ).then(() => {
      console.error(
        'To keep lxc and its scripts working, run "muster adopt clients", stop the source, and run "muster adopt socket DIRECTORY".',
      );
    }),
  );
}

export function adoptNetwork(
  connection: ClusterConnection,
  name: string,
  flags: AdoptFlags & LossFlags & { readonly undo?: boolean },
): Promise<void> {
  return withAdoption(connection, flags, async (adoption) => {
    const { bridges } = adoption.plan;
    const bridge = bridges.find((one) => one.name === name);
    if (bridge === undefined)
      throw new UsageError(
        `"${name}" is not a managed bridge of the source on this host; available: ${bridges.map((one) => one.name).join(', ') || 'none'}`,
      );
    if (flags.undo !== true) {
      const grants = planNetworkAccess([bridge.own]);
      requireAccepted(withDependencies([bridge.own]), flags);
      requireGranted(grants, flags);
      await addHostGrants(adoption, grants);
    }
    await storeServerId(adoption);
    await (flags.undo === true ? returnBridge : handOverBridge)(adoption, bridge);
    console.error(
      `the instances of ${name} are on network ${(flags.undo === true ? bridge.borrowed : bridge.own).object.metadata.name}`,
    );
  });
}

function choose(
  { here, inventory, plan }: Adoption,
  names: readonly string[],
  { all = false }: ChoiceFlags,
): readonly AdoptionGroup[] {
  if (all === names.length > 0) throw new UsageError('name instances, or pass --all');
  return chooseGroups(plan, names, here && inventory.server);
}

async function chooseMember(
  { clusterApi, here, signal }: Adoption,
  target: string | undefined,
): Promise<string> {
  if (here !== undefined) {
    if ((target ?? here.member) === here.member) return here.member;
    throw new UsageError(
      `instances adopted through the socket stay on this host, ${here.member}; use "muster move" afterwards`,
    );
  }
  const names = (await clusterApi.list(members, {}, signal)).items.map(({ metadata }) => metadata.name);
  const chosen = target ?? (names.length === 1 ? names[0] : undefined);
  if (chosen !== undefined && names.includes(chosen)) return chosen;
  throw new UsageError(`choose a member with --target: ${names.join(', ')}`);
}

async function readStages(
  adoption: Adoption,
  disks: readonly Disk[],
): Promise<readonly (AdoptionStage | undefined)[]> {
  return Promise.all(disks.map(async (disk) => stageOf(await findAdoptedObject(adoption, disk))));
}

async function keepUntaken(
  adoption: Adoption,
  groups: readonly AdoptionGroup[],
): Promise<readonly AdoptionGroup[]> {
  const untaken = [];
  for (const group of groups) {
    if (listDisks(await findUnadoptedDisks(adoption, group)).length === 0)
      console.error(`${describeGroup(group)}: already adopted`);
    else if (await wasDeleted(adoption, group))
      console.error(
        `${describeGroup(group)}: was adopted and then deleted here; "muster adopt undo" unblocks the original, without any later writes`,
      );
    else untaken.push(group);
  }
  return untaken;
}

/**
 * Whether the user has deleted an adopted instance. Adoption creates it before it blocks the original from starting, so a
 * blocked original without an adopted instance proves the deletion.
 */
async function wasDeleted(adoption: Adoption, { instances }: AdoptionGroup): Promise<boolean> {
  const parked = instances.filter(({ original }) => readSavedSourceConfig(original) !== undefined);
  for (const instance of parked) await requireNoAdoptedCopy(adoption, instance);
  return (await readStages(adoption, parked)).includes(undefined);
}

async function requireTakeable(adoption: Adoption, group: AdoptionGroup): Promise<void> {
  const obstacle = findAdoptionBlocker(adoption, group);
  if (obstacle !== undefined) throw new UsageError(sanitizeLine(obstacle));
  for (const disk of listDisks(group)) await requireNameFree(adoption, disk);
}

function planGrants({ instances }: AdoptionGroup): readonly HostGrant[] {
  return instances.flatMap((one) => planHostAccess(one) ?? []);
}

function requireGranted(grants: readonly HostGrant[], { grantHostAccess: isGranted }: LossFlags): void {
  if (grants.length === 0 || isGranted === true) return;
  console.error(
    ['These use host resources:', ...grants.map((grant) => `  ${sanitizeLine(JSON.stringify(grant))}`)].join(
      '\n',
    ),
  );
  throw new UsageError(
    'nothing was changed; pass --grant-host-access to add these to spec.hostAccess of the Cluster',
  );
}

function requireAccepted(planned: Iterable<PlannedAdoptionObject>, { acceptLosses }: LossFlags): void {
  const lines = listUnadoptedSettings(planned).map((line) => `  ${sanitizeLine(line)}`);
  if (lines.length === 0) return;
  console.error(['Not adopted:', ...lines].join('\n'));
  if (acceptLosses !== true)
    throw new UsageError('nothing was changed; pass --accept-losses to continue without these');
}

function requireOldBridges({ inventory }: Adoption, { instances }: AdoptionGroup): void {
  const nics = instances.flatMap(({ original }) => Object.values(original.expanded_devices ?? {}));
  const taken = inventory.projects
    .flatMap(({ networks }) => networks)
    .find(
      (one) =>
        readSavedSourceConfig(one) !== undefined &&
        nics.some(({ network, parent }) => (network ?? parent) === one.name),
    );
  if (taken !== undefined)
    throw new UsageError(`it would have no network; run "muster adopt network ${taken.name} --undo" first`);
}

/** Runs the jobs in turn. A failure does not prevent the remaining ones. */
async function doEach({ signal }: Adoption, jobs: readonly (() => Promise<void>)[]): Promise<void> {
  const failures = [];
  for (const job of jobs) {
    signal.throwIfAborted();
    try {
      await job();
    } catch (error) {
      if (jobs.length === 1 || signal.aborted) throw error;
      console.error(describeError(error));
      failures.push(error);
    }
  }
  if (failures.length > 0)
    throw new Error(`${failures.length} of ${jobs.length} failed; run the same command to retry`);
}
