import { lacksFeature } from '../api/cluster/features.ts';
import { identities, imageRemotes } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import type { ControllerInformers } from './informers.ts';

const levelRecheckMs = 30_000;

/** These kinds are read where they are used. Their controllers only report `observedGeneration`, which deployers wait for. */
export function createPassiveKindControllers(
  informers: ControllerInformers,
  tools: ControllerTools,
): readonly Controller[] {
  const idle = {
    statusSteps: [],
    depsFor: () => undefined,
    // After a downgrade, nobody would update the field.
    putOffStatusMs: () =>
      lacksFeature(informers.clusters.get(clusterName)?.status, 'passiveStatus') ? levelRecheckMs : undefined,
  };
  return [
    createController({ ...idle, resource: identities, informer: informers.identities }, tools),
    createController({ ...idle, resource: imageRemotes, informer: informers.imageRemotes }, tools),
  ];
}
