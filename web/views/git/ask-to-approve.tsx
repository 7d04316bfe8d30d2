import { shortenCommit } from '../../../src/api/cluster/git.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import { gitRepositories } from '../../../src/api/generated/resources.ts';
import { readObject } from '../../api/read.ts';
import { toPatch } from '../../model/writes.ts';
import { inNamespace } from '../../objects/actions.tsx';
import { commit } from '../../objects/commit.tsx';
import { ask, typeToGoOn } from '../../widgets/ask.tsx';
import { report } from '../../widgets/toasts.tsx';
import { HeldPlan } from './held-plan.tsx';

/** The dialog keeps the plan with which it opened, and approves only that commit, whatever is pushed meanwhile. */
export function askToApprove(repository: GitRepository): void {
  const { metadata, status: { held } = {} } = repository;
  if (held === undefined) return;
  const id = shortenCommit(held.commit);
  // A commit without a list of effects may erase data too.
  const mayErase = held.effects?.some(({ type }) => type === 'Erase') ?? true;
  ask({
    title: `Approve commit ${id} of ${metadata.name}?`,
    text: <HeldPlan held={held} hasLinks={false} />,
    prompts: mayErase ? [typeToGoOn(metadata.name)] : [],
    confirm: 'Approve',
    isDanger: mayErase,
    command: () => ['muster', 'git', 'approve', metadata.name, id, ...inNamespace(repository)],
    async run() {
      const { held: now } = (await readObject(gitRepositories, metadata)).status ?? {};
      if (now?.commit !== held.commit || now.summary !== held.summary)
        throw new Error(
          'Not approved: the held commit or its plan has changed. Cancel, and review it again.',
        );
      const patch = { spec: { approvedCommit: held.commit } };
      await commit(toPatch(gitRepositories, repository, patch), { verb: 'Approve' });
      report({ text: `Approved commit ${id}.` });
    },
  });
}
