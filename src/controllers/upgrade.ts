import type { Cluster, ClusterStatusUpgrade } from '../api/generated/cluster.ts';
import { clusters as resource, members } from '../api/generated/resources.ts';
import { controllerComponent } from '../api/names.ts';
import { planUpgrade } from '../reconcilers/cluster/upgrade.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { commit } from '../runtime/commit.ts';
import type { Informer } from '../runtime/informer.ts';
import { ownKeys } from '../runtime/key-stream.ts';
import { readUpgradeInputs } from '../workflows/read-upgrade-inputs.ts';
import type { WorkResult } from '../runtime/work-queue.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';

type Tools = ControllerTools & { readonly clusterApi: ClusterApi };

const lookEveryMs = 2_000;

/** Upgrades the members as the Cluster's `spec.upgrade` requests. */
export function createUpgradeController(clusters: Informer<Cluster>, tools: Tools): Controller {
  return createKeyedController(tools, {
    name: 'upgrade',
    workers: 1,
    keys: ownKeys(clusters),
    handle: (name, signal) =>
      isAtRest(clusters.get(name)) ? Promise.resolve(undefined) : reconcile(tools, name, signal),
  });
}

function isAtRest(cluster: Cluster | undefined): boolean {
  const told = cluster?.status?.upgrade;
  return cluster?.spec?.upgrade?.request === told?.request && told?.state !== 'Running';
}

async function reconcile(tools: Tools, name: string, signal: AbortSignal): Promise<WorkResult | undefined> {
  const { clusterApi, clock } = tools;
  const stored = await clusterApi.get(resource, { name }, signal);
  if (stored === undefined) return undefined;
  const clusterView = await readUpgradeInputs(clusterApi, signal);
  const { status: upgrade, order } = planUpgrade(stored, clusterView, clock.now());
  const fieldManager = controllerComponent;
  if (order !== undefined && clusterView.members.some(({ metadata }) => metadata.name === order.member))
    await clusterApi.mergePatch(
      members,
      { name: order.member },
      { spec: order.spec },
      { fieldManager },
      signal,
    );
  const draft = { ...stored, status: { ...stored.status, upgrade } };
  await commit(clusterApi, { resource, stored, draft, fieldManager }, signal);
  if (upgrade !== undefined) announce(tools, stored, upgrade);
  return { recheckMs: lookEveryMs };
}

function announce({ events }: Tools, stored: Cluster, { state, step, message }: ClusterStatusUpgrade): void {
  const before = stored.status?.upgrade;
  if (before?.state === state && before.step === step) return;
  events.record(stored, state === 'Paused' ? 'Warning' : 'Normal', `Upgrade${state}`, message);
}
