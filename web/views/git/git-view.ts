import { Check, Pause, Play, RefreshCw } from 'lucide';
import { h } from 'preact';

import { shortenCommit, syncRequestAnnotation } from '../../../src/api/cluster/git.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import { gitRepositories } from '../../../src/api/generated/resources.ts';
import { changeAll, nameAll } from '../../objects/change.ts';
import { fieldColumn, stateColumn } from '../../objects/columns.tsx';
import type { Action, View } from '../../objects/view.ts';
import { lazy } from '../../widgets/lazy.tsx';
import { requesting } from '../requesting.ts';
import { whyNoApproval } from './why-no-approval.ts';

const GitCards = lazy(async () => (await import('../lazy-views.ts')).GitCards);

const isSuspended = ({ spec }: GitRepository): boolean => spec.suspend === true;
const usual = { right: { verb: 'patch' }, isProminent: true };

const actions: readonly Action<GitRepository>[] = [
  {
    ...usual,
    label: 'Approve',
    icon: Check,
    applies: ({ status }) => status?.held !== undefined,
    whyNot: whyNoApproval,
    run: async ([repository]) => (await import('../lazy-views.ts')).askToApprove(repository),
  },
  {
    ...requesting(gitRepositories, { label: 'Sync', icon: RefreshCw }, (request) => ({
      metadata: { annotations: { [syncRequestAnnotation]: request } },
    })),
    whyNot: (repository) => (isSuspended(repository) ? 'The repository is suspended.' : undefined),
  },
  {
    ...usual,
    label: 'Suspend',
    icon: Pause,
    isForMany: true,
    applies: (repository) => !isSuspended(repository),
    run: (all) =>
      changeAll(gitRepositories, all, `Suspended ${nameAll(all)}.`, () => ({ spec: { suspend: true } })),
  },
  {
    ...usual,
    label: 'Resume',
    icon: Play,
    isForMany: true,
    applies: isSuspended,
    run: (all) =>
      changeAll(gitRepositories, all, `Resumed ${nameAll(all)}.`, () => ({ spec: { suspend: null } })),
  },
];

const answers = { True: 'Yes', False: 'No', Unknown: '' };

function conditionColumn(type: string) {
  const text = ({ status }: GitRepository): string =>
    answers[findCondition(status, type)?.status ?? 'Unknown'];
  return { key: type.toLowerCase(), title: type, width: 5.5, text };
}

export const gitView: View<GitRepository> = {
  resource: gitRepositories,
  columns: [
    stateColumn,
    fieldColumn('URL', 'spec.url'),
    {
      key: 'commit',
      title: 'Commit',
      width: 8,
      text: ({ status }) => shortenCommit(status?.applied?.id ?? ''),
    },
    conditionColumn('Healthy'),
    conditionColumn('Drifted'),
    fieldColumn('Objects', 'status.objectCount', { width: 6, isNumber: true, isExtra: true }),
  ],
  actions,
  drawCards: (repository) => h(GitCards, { repository }),
};
