import {
  describeEffect,
  effectLabels,
  severityOfEffects,
  type EffectType,
  type PlanSeverity,
} from '../../src/api/plan.ts';
import { formatKey } from '../../src/api/resource.ts';
import { listConsequences, type Effects } from '../model/effects.ts';
import type { StatusTone } from '../../src/api/status-summary.ts';
import { capitalize, count } from '../model/words.ts';
import { Badge, SmallTable } from '../widgets/parts.tsx';

const tones: Readonly<Record<PlanSeverity, StatusTone>> = {
  none: 'idle',
  changes: 'busy',
  disruption: 'warn',
  'data-loss': 'bad',
  failure: 'bad',
};

export function EffectBadge({ type }: { readonly type: EffectType }) {
  return (
    <Badge standing={{ tone: tones[severityOfEffects([type])], word: capitalize(effectLabels[type]) }} />
  );
}

export function rewordForPage(message: string): string {
  return message.replace('"muster trash restore"', 'the Trash tab under Backups');
}

/** One row for each affected object, under its most severe effect. */
export function PlanEffects({ plan }: { readonly plan: Effects }) {
  const rows = listConsequences(plan).map((object) => {
    const { type = 'Change' } = object.effects[0] ?? {};
    return [
      `${object.kind} ${formatKey(object)}`,
      <EffectBadge type={type} />,
      object.effects.map((effect, index) => (
        <p class={index === 0 ? '' : 'muted'}>{rewordForPage(describeEffect(effect))}</p>
      )),
    ];
  });
  return (
    <>
      <SmallTable
        heads={['Object', 'Effect', 'Details']}
        rows={rows}
        empty="No instance is restarted, moved or erased."
      />
      {plan.hidden > 0 && (
        <p class="hint">Also affects {count(plan.hidden, 'object')} that you may not read.</p>
      )}
    </>
  );
}
