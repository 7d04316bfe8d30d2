import type { Secret } from '../../api/builtin.ts';
import { gitRepositoryLabel } from '../../api/cluster/git.ts';
import { encodeSecretText } from '../../api/formats/secret-text.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { isJsonObject } from '../../base/json-object.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import { buildDesiredObject } from '../apply-manifest.ts';
import type { Inventory } from '../inventory.ts';
import { listKindsOfCrd, type KindResolver } from '../kinds.ts';
import { describeRef, formatRef, refOf } from '../object-ref.ts';
import { planDirectory, type DesiredObject } from '../plan-directory.ts';
import type { ParsedCommit } from './parse-commit.ts';

export interface PlannedObject extends Omit<Diagnostic, 'problem'> {
  /** The key that identifies the object, from `formatRef`. */
  readonly key: string;
  readonly resource: Resource<KubernetesObject>;
  /** The object to send. */
  readonly object: KubernetesObject;
  readonly unknownKeys: DesiredObject['unknownKeys'];
}

export interface CommitPlan {
  /** The commit's objects, in the order in which they are applied. */
  readonly objects: readonly PlannedObject[];
  readonly inventory: Inventory;
  readonly problems: readonly Diagnostic[];
  readonly warnings: readonly Diagnostic[];
}

type Named = Pick<GitRepository, 'metadata'>;

/** The source that precedes the file name in its objects' annotation. It stays the same if the repository is recreated. */
export function sourceAnnotationPrefixOf({ metadata: { namespace = '', name } }: Named): string {
  return `git:${namespace}:${name}`;
}

export function planCommit(
  repository: Named,
  { files, isBuilt, undecrypted }: ParsedCommit,
  known: KindResolver,
): CommitPlan {
  const { namespace } = repository.metadata;
  const planWith = (kinds: KindResolver) =>
    planDirectory(files, new Map(), (object) => kinds.complete(object, namespace));
  const first = planWith(known);
  const coming = first.apply.flatMap(({ object }) => listKindsOfCrd(object));
  const kinds = known.including(coming);
  // Plans again if the commit defines new kinds, because only now is it known whether their objects are namespaced.
  const plan = coming.some((kind) => known.find(kind) === undefined) ? planWith(kinds) : first;
  const { apply, inventory } = plan;
  const placeOf = ({ file, line }: Omit<Diagnostic, 'problem'>) =>
    isBuilt || line === undefined ? { file } : { file, line };
  const relocate = (found: Diagnostic): Diagnostic => ({ ...placeOf(found), problem: found.problem });
  const problems = [...undecrypted, ...plan.problems].map(relocate);
  const objects = apply.flatMap((desired): PlannedObject[] => {
    const ref = refOf(desired.object);
    const resource = kinds.find(ref);
    if (resource !== undefined) {
      const unknownKeys = desired.unknownKeys.map((found) => ({ ...relocate(found), path: found.path }));
      return [
        {
          ...placeOf(desired),
          key: formatRef(ref),
          resource,
          object: stamp(repository, desired),
          unknownKeys,
        },
      ];
    }
    problems.push({
      ...placeOf(desired),
      problem: `${describeRef(ref)}: this cluster has no such kind in ${ref.apiVersion}${kinds.suggest(ref)}`,
    });
    return [];
  });
  return { objects, inventory, problems, warnings: plan.warnings.map(relocate) };
}

function stamp(repository: Named, { object, file }: DesiredObject): KubernetesObject {
  const origin = `${sourceAnnotationPrefixOf(repository)}/${file}`;
  const { metadata, ...rest } = buildDesiredObject({
    object: withEncodedData(object),
    origin,
    policy: 'enforce',
  });
  const labels = { ...metadata.labels, [gitRepositoryLabel]: repository.metadata.name };
  return { ...rest, metadata: { ...metadata, labels } };
}

/**
 * The `data` that the server derives from `stringData` has no field manager, so a key removed from the file would stay in the
 * Secret.
 */
function withEncodedData(object: Secret): Secret {
  const { stringData, ...rest } = object;
  if (object.kind !== 'Secret' || object.apiVersion !== 'v1' || !isJsonObject(stringData)) return object;
  if (!isJsonObject(rest.data ?? {})) return object;
  const entries = Object.entries<unknown>(stringData);
  if (!entries.every((entry): entry is [string, string] => typeof entry[1] === 'string')) return object;
  const encoded = entries.map(([key, value]) => [key, encodeSecretText(value)] as const);
  return { ...rest, data: { ...rest.data, ...Object.fromEntries(encoded) } };
}
