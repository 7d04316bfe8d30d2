import type { KubernetesObject } from '../../src/api/meta.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { describeError } from '../api/request.ts';
import { historyOf, usageOf } from '../api/usage.ts';
import { statusSummaryOf } from '../../src/api/status-summary.ts';
import { capitalize, formatCpu, formatSize } from '../model/words.ts';
import type { Column } from '../objects/view.ts';
import { UsageCharts } from '../widgets/chart.tsx';
import { Card } from '../widgets/parts.tsx';

export const usageColumns: readonly Column<KubernetesObject>[] = [
  {
    key: 'cpu',
    title: 'CPU',
    width: 6,
    isNumber: true,
    text: (object) => formatCpu(usageOf(object)?.cpuCount),
    number: (object) => usageOf(object)?.cpuCount,
  },
  {
    key: 'memory',
    title: 'Memory',
    width: 6.5,
    isNumber: true,
    text: (object) => formatSize(usageOf(object)?.memoryBytes),
    number: (object) => usageOf(object)?.memoryBytes,
  },
];

/** The usage of an instance or a member. The member holds the samples, so there are none while it is offline. */
export function UsageCard({ object }: { readonly object: KubernetesObject }) {
  const isPlaced = object.kind !== 'Instance' || valueAt(object, ['status', 'member']) !== undefined;
  if (!isPlaced || ['Unknown', 'Offline', 'Pending', 'Deleting'].includes(statusSummaryOf(object).word))
    return null;
  const { value, error } = historyOf(object);
  const now = usageOf(object);
  const past = (value?.history ?? []).filter(({ atMs }) => atMs < (now?.atMs ?? Infinity));
  return (
    <Card title="Usage" isWide>
      <UsageCharts samples={now === undefined ? past : [...past, now]} />
      {error !== undefined && <p class="hint">{capitalize(describeError(error))}</p>}
    </Card>
  );
}
