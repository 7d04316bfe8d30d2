import { Pause, Play, RefreshCw, RotateCw, Scaling, Undo2 } from 'lucide';

import type { InstanceSet, InstanceSetStatusRevision } from '../../../src/api/generated/instance-set.ts';
import { instanceSets } from '../../../src/api/generated/resources.ts';
import { retryAnnotation } from '../../../src/api/instance/set-marks.ts';
import { isSame, listChanges } from '../../model/changes.ts';
import { toChange } from '../../model/writes.ts';
import { inNamespace } from '../../objects/actions.tsx';
import { changeAll, nameAll } from '../../objects/change.ts';
import { commit } from '../../objects/commit.tsx';
import type { Action } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { report } from '../../widgets/toasts.tsx';

const usual = { right: { verb: 'patch' } };

function change(set: InstanceSet, verb: string, done: string, patch: object): Promise<void> {
  return changeAll(instanceSets, [set], `${done} ${nameAll([set])}.`, () => patch, { verb });
}

export function isCurrent({ spec }: InstanceSet, { template }: InstanceSetStatusRevision): boolean {
  return isSame(spec.template, template);
}

export function whyPaused({ spec }: InstanceSet): string | undefined {
  return spec.paused === true ? 'The set is paused. Resume it first.' : undefined;
}

/** Fails if the template changes meanwhile, because the patch would then give a mix of two revisions. */
export async function rollBack(
  set: InstanceSet,
  { revision, template }: InstanceSetStatusRevision,
): Promise<void> {
  const path = ['spec', 'template'];
  const before = set.spec.template;
  const write = toChange(instanceSets, set, listChanges(before, template, path));
  await commit({ ...write, changes: [{ path, before, after: template }] }, { verb: 'Roll back' });
  report({ text: `Rolling back ${nameAll([set])}. Revision ${revision} gets the next number.` });
}

function hasFailed(set: InstanceSet): boolean {
  const { metadata, spec, status: { revisions, rollout } = {} } = set;
  if (rollout === undefined || rollout.phase === 'Updating' || spec.updateStrategy?.type === 'Replace')
    return false;
  const isOfTemplate = revisions?.some((one) => one.hash === rollout.hash && isCurrent(set, one)) === true;
  return isOfTemplate && metadata.annotations?.[retryAnnotation] !== rollout.id;
}

/** After several failed templates, the one to return to is the last that worked. */
function findPrevious(set: InstanceSet): InstanceSetStatusRevision | undefined {
  const former = set.status?.revisions?.filter((one) => !isCurrent(set, one)) ?? [];
  return former.find(({ hash }) => hash === set.status?.stableHash) ?? former.at(-1);
}

export const setActions: readonly Action<InstanceSet>[] = [
  {
    ...usual,
    label: 'Scale',
    icon: Scaling,
    isProminent: true,
    run: ([set]) =>
      ask({
        title: `Scale ${nameAll([set])}`,
        prompts: [{ name: 'replicas', label: 'Replicas', initial: String(set.spec.replicas) }],
        confirm: 'Scale',
        command: ({ replicas }) => [
          'kubectl',
          'scale',
          `instanceset/${set.metadata.name}`,
          `--replicas=${replicas}`,
          ...inNamespace(set),
        ],
        run({ values: { replicas } }) {
          if (!/^\d{1,6}$/.test(replicas))
            throw new Error(`“${replicas}” is not a number of replicas; enter a whole number such as 3`);
          return change(set, 'Scale', 'Scaling', { spec: { replicas: Number(replicas) } });
        },
      }),
  },
  {
    ...usual,
    label: 'Pause',
    icon: Pause,
    isProminent: true,
    applies: ({ spec }) => spec.paused !== true,
    run: ([set]) => change(set, 'Pause', 'Paused', { spec: { paused: true } }),
  },
  {
    ...usual,
    label: 'Resume',
    icon: Play,
    isProminent: true,
    applies: ({ spec }) => spec.paused === true,
    run: ([set]) => change(set, 'Resume', 'Resumed', { spec: { paused: null } }),
  },
  {
    ...usual,
    label: 'Restart',
    icon: RotateCw,
    isProminent: true,
    whyNot: whyPaused,
    run: ([set]) => change(set, 'Restart', 'Restarting', { spec: { restartedAt: new Date().toISOString() } }),
  },
  {
    ...usual,
    label: 'Undo rollout',
    icon: Undo2,
    whyNot: (set) => whyPaused(set) ?? (findPrevious(set) ? undefined : 'The set has no earlier revision.'),
    run([set]) {
      const previous = findPrevious(set);
      return previous && rollBack(set, previous);
    },
  },
  {
    ...usual,
    label: 'Retry rollout',
    icon: RefreshCw,
    applies: hasFailed,
    whyNot: whyPaused,
    run: ([set]) =>
      change(set, 'Retry', 'Retrying', {
        metadata: { annotations: { [retryAnnotation]: set.status?.rollout?.id } },
      }),
  },
];
