import { disruptionBudgets as resource } from '../api/generated/resources.ts';
import { matchesSelector } from '../api/label-selector.ts';
import { keyOf, parseKey } from '../api/resource.ts';
import { allowedDisruptionsStep } from '../reconcilers/disruptionbudget/allowance.ts';
import { relatedKeys } from '../runtime/key-stream.ts';
import { oldAndNewObjects } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import type { ClusterView } from './views/cluster-view.ts';

const quietMs = 500;

export function createDisruptionBudgetController(
  { informers, indexes }: ClusterView,
  tools: ControllerTools,
): Controller {
  return createController(
    {
      resource,
      informer: informers.disruptionBudgets,
      statusSteps: [allowedDisruptionsStep],
      depsFor: () => ({ instancesIn: indexes.instancesByNamespace.of }),
      alsoOn: [
        relatedKeys(
          informers.instances,
          // Instance changes are batched, because recounting a budget reads its whole namespace.
          (change) =>
            indexes.budgetsByNamespace
              .of(parseKey(change.key).namespace ?? '')
              .filter(({ spec }) =>
                oldAndNewObjects(change).some(({ metadata }) =>
                  matchesSelector(spec.selector, metadata.labels ?? {}),
                ),
              )
              .map(keyOf),
          { quietMs, clock: tools.clock },
        ),
      ],
    },
    tools,
  );
}
