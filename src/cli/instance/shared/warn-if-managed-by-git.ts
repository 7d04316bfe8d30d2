import { gitRepositoryLabel } from '../../../api/cluster/git.ts';
import type { KubernetesObject } from '../../../api/meta.ts';

const outcomes = {
  changed: 'fields that Git sets may be reverted',
  gone: 'while it is in Git, it may be recreated from its image',
};

/** Warns that Git may silently revert the change. Only "may", because the repository can be suspended or only report drift. */
export function warnIfManagedByGit({ metadata }: KubernetesObject, what: keyof typeof outcomes): void {
  const repository = metadata.labels?.[gitRepositoryLabel];
  if (repository !== undefined)
    console.error(`warning: ${metadata.name} comes from GitRepository ${repository}: ${outcomes[what]}`);
}
