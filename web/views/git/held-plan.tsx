import type { GitRepositoryStatus } from '../../../src/api/generated/git-repository.ts';
import { effectTypes } from '../../../src/api/plan.ts';
import { EffectBadge, rewordForPage } from '../../editor/plan-effects.tsx';
import { capitalize } from '../../model/words.ts';
import { SmallTable } from '../../widgets/parts.tsx';
import { ObjectName } from './object-name.tsx';

interface HeldPlanProps {
  readonly held: NonNullable<GitRepositoryStatus['held']>;
  readonly hasLinks: boolean;
}

/** The limit of the lists in the status. */
const maxListed = 50;

export function HeldPlan({ held: { summary, effects, plan = [] }, hasLinks }: HeldPlanProps) {
  const rows = effects?.map(({ object, type, message }) => {
    const known = effectTypes.find((one) => one === type);
    return [
      hasLinks && type !== 'Create' ? <ObjectName text={object} /> : object,
      known === undefined ? type : <EffectBadge type={known} />,
      rewordForPage(message),
    ];
  });
  return (
    <>
      <p>{capitalize(summary)}.</p>
      {rows === undefined ? (
        // A leader of an earlier release reports only lines.
        plan.map((line) => <p>{line}</p>)
      ) : (
        <SmallTable
          heads={['Object', 'Effect', 'Details']}
          rows={rows}
          empty="The repository may not read the affected objects."
        />
      )}
      {plan.length >= maxListed && <p class="hint">Only the {maxListed} most severe effects are listed.</p>}
    </>
  );
}
