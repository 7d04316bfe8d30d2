import { operations, trashItems } from '../../api/generated/resources.ts';
import type { Scenario } from '../scenario.ts';

/** Records the restores that give the data of a deleted namespace to a later one of its name. */
export function forecastNamespaceNameReuse(scenario: Scenario): void {
  for (const operation of scenario.listCreated(operations)) {
    const { name, namespace } = operation.spec.trashItem ?? {};
    const target = operation.metadata.namespace ?? '';
    if (name === undefined || namespace === undefined || namespace === target) continue;
    if (scenario.before.get(trashItems, { name, namespace })?.spec.of.namespace !== target) continue;
    const message = `namespace ${target} was deleted and created again since; its present users get the former one's data`;
    scenario.note(operation, { type: 'AtRisk', message });
  }
}
