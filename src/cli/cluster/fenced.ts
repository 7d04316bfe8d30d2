import { members } from '../../api/generated/resources.ts';
import { findOutageStartTime } from '../../api/healing/outage.ts';
import { fencedAnnotation } from '../../api/names.ts';
import { confirm } from '../shared/ask.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { getMember } from './shared/member-access.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { suggestCommand } from '../shared/suggest-command.ts';

/** Records the user's assertion that a host is powered off. It names the current outage, so it does not apply to the next. */
export async function declareFenced(
  name: string,
  flags: GlobalFlags & { readonly yes?: boolean },
): Promise<void> {
  const member = await withCluster(flags.kubeconfig, ({ clusterApi, signal }) =>
    getMember(clusterApi, name, signal),
  );
  const outage = findOutageStartTime(member);
  if (outage === undefined) {
    throw new UsageError(
      `member "${name}" is online; to move its instances away, use "${suggestCommand(flags, `muster cluster evacuate ${name}${flags.yes === true ? ' --yes' : ''}`)}"`,
    );
  }
  if (member.status?.healing === undefined) {
    throw new UsageError(
      `healing is off; turn it on with "${suggestCommand(flags, 'muster cluster set cluster.healing_threshold=60')}"`,
    );
  }
  const question = `If ${name} is still running, its instances may run twice. Have you verified that its host is off?`;
  if (flags.yes !== true && !(await confirm(question, '--yes'))) throw new UsageError('nothing was changed');
  const patch = { metadata: { annotations: { [fencedAnnotation]: outage } } };
  await withCluster(flags.kubeconfig, ({ clusterApi, signal }) =>
    clusterApi.mergePatch(members, { name }, patch, {}, signal),
  );
  console.log(
    `Member ${name} is marked as fenced. "${suggestCommand(flags, `muster cluster show ${name}`)}" shows the progress of healing.`,
  );
}
