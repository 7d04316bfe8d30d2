import {
  healthyCondition,
  progressingReason,
  shortenCommit,
  waitingForDependencyReason,
} from '../../api/cluster/git.ts';
import { findCondition } from '../../api/conditions.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';

export interface DependencyWait {
  readonly reason: 'DependencyFailed' | typeof waitingForDependencyReason;
  /** Completes "the commit waits for". */
  readonly message: string;
  /** The dependency, if it follows the same branch and has another commit. One of the two has yet to fetch. */
  readonly outOfStep?: string;
}

/** The reasons of a dependency's `Ready` that end without help. */
const passing = ['Applied', 'Fetching', waitingForDependencyReason];

/** Returns what the repository must wait for before it applies the commit. `neighbors` are those of its namespace. */
export function findDependencyWait(
  repository: GitRepository,
  commit: string,
  neighbors: readonly GitRepository[],
): DependencyWait | undefined {
  const { metadata, spec } = repository;
  const byName = new Map(neighbors.map((one) => [one.metadata.name, one]));
  const waits = (spec.dependsOn ?? []).flatMap((name): readonly DependencyWait[] => {
    const dependency = byName.get(name);
    if (dependency === undefined) return [failed(`GitRepository ${name}, which does not exist`)];
    if (leadsTo(name, metadata.name, (one) => byName.get(one)?.spec.dependsOn ?? []))
      return [
        failed(`GitRepository ${name}, which depends on ${metadata.name} in turn; remove one dependsOn`),
      ];
    const wait = judgeDependency(dependency, isSameSource(repository, dependency) ? commit : undefined);
    return wait === undefined ? [] : [wait];
  });
  return waits.find(({ reason }) => reason === 'DependencyFailed') ?? waits[0];
}

/** `commit` is set if the dependency has to apply it first. Its health would otherwise be that of an earlier commit. */
function judgeDependency(
  { metadata: { name, generation }, spec, status }: GitRepository,
  commit: string | undefined,
): DependencyWait | undefined {
  const subject = `GitRepository ${name}`;
  if (spec.suspend === true) return failed(`${subject}, which is suspended`);
  const ready = findCondition(status, 'Ready');
  const healthy = findCondition(status, healthyCondition);
  if (ready === undefined || healthy === undefined || healthy.observedGeneration !== generation)
    return waiting(`${subject}, which has not reported on its spec yet`);
  const applied = status?.applied?.id;
  const isBehind = applied === undefined || (commit !== undefined && applied !== commit);
  if (isBehind) {
    const outOfStep = commit === undefined ? {} : { outOfStep: name };
    if (!passing.includes(ready.reason))
      return { ...failed(`${subject}: ${quote(ready.message)}`), ...outOfStep };
    const state = applied === undefined ? 'no commit' : shortenCommit(applied);
    return { ...waiting(`${subject}, which has applied ${state}`), ...outOfStep };
  }
  if (healthy.status === 'True') return undefined;
  const isPassing = [progressingReason, 'Fetching'].includes(healthy.reason);
  return (isPassing ? waiting : failed)(`${subject}, which is not healthy: ${quote(healthy.message)}`);
}

function isSameSource(left: GitRepository, right: GitRepository): boolean {
  const describe = ({ spec: { url, branch, tag, commit } }: GitRepository): string =>
    JSON.stringify([url.replace(/(\.git)?\/?$/, ''), branch, tag, commit]);
  return describe(left) === describe(right);
}

/** Whether `to` is `from`, or is reached from it. */
export function leadsTo(from: string, to: string, listNext: (one: string) => readonly string[]): boolean {
  const reached = new Set([from]);
  for (const one of reached) for (const next of listNext(one)) reached.add(next);
  return reached.has(to);
}

function quote(message: string): string {
  return sanitizeAndTruncateLine(message.split('\n')[0] ?? '', 400);
}

function waiting(message: string): DependencyWait {
  return { reason: waitingForDependencyReason, message };
}

function failed(message: string): DependencyWait {
  return { reason: 'DependencyFailed', message };
}
