import { identities, imageRemotes } from '../api/generated/resources.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import type { ControllerInformers } from './informers.ts';

/** These kinds are read where they are used. Their controllers only report `observedGeneration`, which deployers wait for. */
export function createPassiveKindControllers(
  informers: ControllerInformers,
  tools: ControllerTools,
): readonly Controller[] {
  const idle = { statusSteps: [], depsFor: () => undefined };
  return [
    createController({ ...idle, resource: identities, informer: informers.identities }, tools),
    createController({ ...idle, resource: imageRemotes, informer: informers.imageRemotes }, tools),
  ];
}
