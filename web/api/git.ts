import { declaredElsewhereCause, findCause } from '../../src/api/declared/refusals.ts';
import type { GitRepository } from '../../src/api/generated/git-repository.ts';
import type { Operation } from '../../src/api/generated/operation.ts';
import { gitRepositories, operations } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { formatKey } from '../../src/api/resource.ts';
import { snapshotSources } from '../../src/api/storage/snapshot-source.ts';
import { readGitSource, type GitSource } from '../model/git.ts';
import { isSameResource } from '../model/kinds.ts';
import type { Write } from '../model/writes.ts';
import { findObject, getObject } from './objects.ts';
import { tryWrite } from './write.ts';

export interface GitOwner extends GitSource {
  /** Undefined if it is not loaded yet, or the user may not read it. */
  readonly live: GitRepository | undefined;
}

export interface GitConflict extends GitSource {
  readonly message: string;
  /** Set if the API refuses the write. Otherwise it is accepted, and undone later. */
  readonly refusal?: unknown;
}

/** Each check is a request. The API still refuses the writes after these. */
const maxChecks = 10;

/** An object keeps its marks after its repository is deleted, and while it is left over. */
export function findGitOwner(object: KubernetesObject): GitOwner | undefined {
  const source = readGitSource(object);
  if (source === undefined) return undefined;
  const found = findObject<GitRepository>({ ...source.repository, resource: gitRepositories });
  const isLeftOver = found.object?.status?.leftOver?.includes(`${object.kind} ${formatKey(object.metadata)}`);
  return found.isMissing || isLeftOver === true ? undefined : { ...source, live: found.object };
}

/** Returns the writes that a repository would undo. Dry runs find them, because only the API knows what a commit declares. */
export async function listGitConflicts(writes: readonly Write[]): Promise<readonly GitConflict[]> {
  const suspects = writes.flatMap((write) => {
    const subject = findSubject(write);
    const source = subject && readGitSource(subject);
    return source === undefined ? [] : [{ write, source }];
  });
  const found = await Promise.all(
    suspects.slice(0, maxChecks).map(({ write, source }) => check(write, source)),
  );
  return found.flat();
}

/** Returns the stored object that the write changes. */
function findSubject({ action, resource, object }: Write): KubernetesObject | undefined {
  const { name, namespace } = object.metadata;
  if (action === 'Apply') return getObject(resource, name, namespace);
  if (action !== 'Create') return object;
  const of = isSameResource(resource, operations) ? (object as Partial<Operation>).spec?.of : undefined; // the resource was checked
  return of && getObject<KubernetesObject>(snapshotSources[of.kind], of.name, namespace);
}

async function check(write: Write, source: GitSource): Promise<readonly GitConflict[]> {
  const repository = `${gitRepositories.kind} ${formatKey(source.repository)} `;
  const conflicts: GitConflict[] = [];
  try {
    await tryWrite(write, (message) => {
      if (message.includes(repository)) conflicts.push({ ...source, message });
    });
  } catch (refusal) {
    // The write itself reports any other error.
    const remedy = findCause(refusal, declaredElsewhereCause)?.message;
    if (remedy !== undefined)
      conflicts.push({
        ...source,
        message: `This is refused, because the repository would undo it. Instead, ${remedy}`,
        refusal,
      });
  }
  return conflicts;
}
