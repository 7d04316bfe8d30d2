import { apiError } from '../api/api-error.ts';
import { configMaps, customResourceDefinitions, secrets } from '../api/builtin.ts';
import { inventoryName, parseInventory, inventoryIdOf } from '../api/declared/inventory.ts';
import { gitRepositories } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { defaultNamespace } from '../api/names.ts';
import type { PlanChange, PlanSpec } from '../api/plan.ts';
import type { Resource } from '../api/resource.ts';
import { viewStore } from '../apiserver/admission/store-view.ts';
import type { User } from '../apiserver/authn/user.ts';
import type { Authorizer } from '../apiserver/authz/authorizer.ts';
import { matchesLabels, parseLabelSelector } from '../apiserver/selectors/label-selector.ts';
import type { Diagnostic } from '../documents/document-error.ts';
import type { DecryptionKeys } from '../manifests/decrypt-manifest.ts';
import { gitFieldManager } from '../manifests/git/find-drift.ts';
import { parseCommit, type ParsedCommit } from '../manifests/git/parse-commit.ts';
import { planCommit, sourceAnnotationPrefixOf } from '../manifests/git/plan-commit.ts';
import { readDecryptionKeys } from '../manifests/git/read-decryption-keys.ts';
import { listKindsOfCrd, listKinds, type KindResolver } from '../manifests/kinds.ts';
import { formatRef, refOf } from '../manifests/object-ref.ts';
import type { ManifestObject } from '../manifests/parse-manifest.ts';
import { formatBriefly } from '../manifests/problems-condition.ts';
import type { PruneRequest } from '../manifests/prune-judge.ts';
import type { Sandbox } from './sandbox.ts';

export interface ListedChange extends PlanChange, Partial<Pick<ManifestObject, 'line' | 'unknownKeys'>> {
  readonly file?: string;
}

export interface ChangeList {
  /** The changes, in the order in which they would be sent. */
  readonly changes: readonly ListedChange[];
  readonly kinds: KindResolver;
  readonly serverSide: PlanSpec['serverSide'];
  readonly warnings: readonly Diagnostic[];
  /** What a repository prunes depends on the result of the changes, so it is judged after them. */
  readonly pruning?: PruneRequest;
}

interface Caller {
  readonly user: User;
  readonly authorizer: Authorizer;
  readonly sandbox: Sandbox;
  readonly lentKeys: DecryptionKeys | undefined;
}

const maxProblems = 20;

/** Turns files, single changes and pruning into one list. Throws if a file cannot be read. */
export async function listChanges(spec: PlanSpec, caller: Caller): Promise<ChangeList> {
  const { namespace = defaultNamespace, files = [], changes: given = [], serverSide, pruneSelector } = spec;
  const definitions = viewStore(caller.sandbox.store).list(customResourceDefinitions);
  const parsed = await parseCommit({ files, isBuilt: false }, definitions, {
    keys: caller.lentKeys ?? (await readKeys(spec, namespace, caller)),
    isAsKubectl: spec.repository === undefined,
  });
  refuseProblems([...parsed.files.filter((one) => 'problem' in one), ...parsed.undecrypted]);
  const readable = parsed.files.filter((one) => 'objects' in one);
  const written: readonly ListedChange[] = [
    ...readable.flatMap(({ file, objects }) =>
      objects.map((one) => ({ ...one, file, action: 'Apply' as const })),
    ),
    ...given,
  ];
  const kinds = listKinds(definitions).including(written.flatMap(({ object }) => listKindsOfCrd(object)));
  refuseProblems(written.flatMap(findUnnamed));
  const changes = written.map((change) => ({ ...change, object: kinds.complete(change.object, namespace) }));
  if (spec.repository !== undefined) {
    const list = listAsRepository({ name: spec.repository, namespace }, parsed, kinds, caller);
    return { ...list, changes: [...list.changes, ...changes.slice(changes.length - given.length)] };
  }
  const pruned = pruneSelector === undefined ? [] : listBySelector(pruneSelector, changes, namespace, caller);
  const warnings = readable.flatMap((file) => file.warnings);
  return { changes: [...changes, ...pruned.map(asDeletion)], kinds, serverSide, warnings };
}

/** Using a key takes permission to read it: a plan tells whether a decrypted value equals that of a Secret. */
async function readKeys(
  { repository, decryptionSecretName }: PlanSpec,
  namespace: string,
  { authorizer, sandbox, user }: Caller,
): Promise<DecryptionKeys> {
  let name = decryptionSecretName;
  if (repository !== undefined) {
    name = sandbox.peek(gitRepositories, { namespace, name: repository })?.spec.decryptionSecretName;
  } else if (name === undefined) {
    return { obstacle: 'the plan has no key; pass --repository or --decryption-secret' };
  }
  if (name === undefined) return readDecryptionKeys(name, undefined);
  if (
    !authorizer.decide(user, { verb: 'get', group: '', resource: secrets.plural, namespace, name }).isAllowed
  )
    return { obstacle: `user "${user.name}" may not read the Secret "${name}"`, isAsked: true };
  return readDecryptionKeys(name, sandbox.peek(secrets, { namespace, name }));
}

function listAsRepository(
  name: { readonly name: string; readonly namespace: string },
  parsed: ParsedCommit,
  kinds: KindResolver,
  { sandbox }: Caller,
): ChangeList {
  const repository = sandbox.peek(gitRepositories, name);
  if (repository === undefined)
    throw apiError('NotFound', `GitRepository "${name.name}" not found in namespace ${name.namespace}`, {
      kind: 'GitRepository',
    });
  const plan = planCommit(repository, parsed, kinds);
  refuseProblems(plan.problems);
  const before = parseInventory(sandbox.peek(configMaps, inventoryName(inventoryIdOf(repository))));
  return {
    changes: plan.objects.map((one) => ({ ...one, action: 'Apply' as const })),
    pruning: {
      source: sourceAnnotationPrefixOf(repository),
      repository,
      kinds,
      before,
      after: plan.inventory,
    },
    kinds,
    serverSide: { fieldManager: gitFieldManager, force: true },
    warnings: plan.warnings,
  };
}

/**
 * Lists the objects to prune, in the files' namespaces and at cluster scope, for each kind that the caller may list. An owned
 * object is deleted only with its owner.
 */
function listBySelector(
  text: string,
  changes: readonly ListedChange[],
  namespace: string,
  { authorizer, sandbox, user }: Caller,
): readonly KubernetesObject[] {
  const selector = parseLabelSelector(text);
  if (selector.length === 0) throw apiError('BadRequest', 'the selector for pruning is empty');
  const kept = new Set(changes.map(({ object }) => formatRef(refOf(object))));
  const namespaces = new Set([
    namespace,
    ...changes.flatMap(({ object }) => object.metadata.namespace ?? []),
  ]);
  const view = viewStore(sandbox.store);
  const stored = sandbox.registry
    .list()
    .filter(
      ({ apiVersion, served, storedApiVersion }) =>
        apiVersion === storedApiVersion && served.view === undefined,
    );
  return stored
    .flatMap(({ apiVersion, served: { group, kind, plural, namespaced } }) => {
      const resource: Resource<KubernetesObject> = { apiVersion, kind, plural, namespaced };
      return (namespaced ? [...namespaces] : [undefined]).flatMap((within) => {
        const attributes = { verb: 'list', group, resource: plural, ...(within && { namespace: within }) };
        return authorizer.decide(user, attributes).isAllowed ? view.list(resource, within) : [];
      });
    })
    .filter(({ metadata }) => matchesLabels(selector, metadata.labels) && !metadata.ownerReferences?.length)
    .filter((object) => !kept.has(formatRef(refOf(object))));
}

/** kubectl reads a name such as `123` as a number, and then cannot send the object. */
function findUnnamed({
  object: { apiVersion, kind, metadata },
  file = '',
  line,
}: ListedChange): readonly Diagnostic[] {
  const names: readonly unknown[] = [apiVersion, kind, metadata.name, metadata.namespace ?? ''];
  if (names.every((name) => typeof name === 'string')) return [];
  return [
    {
      file,
      ...(line !== undefined && { line }),
      problem: 'kubectl reads the name or namespace as a number or a boolean; quote it',
    },
  ];
}

function asDeletion(object: KubernetesObject): ListedChange {
  return { action: 'Delete', object };
}

function refuseProblems(problems: readonly Diagnostic[]): void {
  if (problems.length > 0)
    throw apiError('BadRequest', problems.slice(0, maxProblems).map(formatBriefly).join('\n'));
}
