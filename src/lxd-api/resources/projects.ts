import { isDeepStrictEqual } from 'node:util';
import { ignoreReasons } from '../../api/api-error.ts';
import {
  configMaps,
  namespaces,
  resourceQuotas,
  secrets,
  type Namespace,
  limitRanges,
  roleBindings,
  roles,
  serviceAccounts,
} from '../../api/builtin.ts';
import {
  gitRepositories,
  images,
  instances,
  instanceSets,
  networkACLs,
  profiles,
  replicators,
  restrictions,
  storageVolumes,
  disruptionBudgets,
  networkAddressSets,
  networkForwards,
  placementGroups,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { defaultNamespace, defaultProfile, restrictionName, systemNamespace } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { isSharing, originalOfSharedCopy, sharedKinds } from '../../api/sharing.ts';
import { nameInPool } from '../../api/storage/name-in-pool.ts';
import { valueAt } from '../../base/json-object.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import { propagateRename, checkRenameNotDeclared } from '../../workflows/propagate-rename.ts';
import type { Call, RouteGroup } from '../call.ts';
import { pathOf, replyWithList } from '../collection.ts';
import { presentEmptyDefaultProfile } from '../instances/first-profile.ts';
import { checkName, findObject, getObject, listIfAllowed, listObjects, changeObject } from '../objects.ts';
import { findOwnNamespaces } from '../own-projects.ts';
import { createdResponse, LxdError, syncResponse, type Reply } from '../reply.ts';
import { replyWithEtag, buildPutAndPatchRoutes } from './requests.ts';
import { buildObject, deleteAfterFailure, removeAndWait, copyAsNewObject } from './writes.ts';
import { buildCatalog } from './images/catalog.ts';
import {
  checkLimits,
  sharesVolumes,
  toLxdProject,
  toLxdProjectUsage,
  translateProject,
  type QuotaCountedObjects,
  type Project,
  checkRestriction,
} from './project-config.ts';
import { waitForSharedCopies } from './sharing.ts';
import { confineError } from '../../base/confine-error.ts';

const path = '/projects/:name';
/** The ResourceQuota that holds a project's `limits.*`. Other quotas apply too, and are left alone. */
const quotaName = 'lxd';
/** Kinds that would be deleted with a namespace, although LXD's clients do not show them. */
const unseenKinds: readonly Resource<KubernetesObject>[] = [
  configMaps,
  gitRepositories,
  instanceSets,
  replicators,
  secrets,
];

/** Settings that a rename would lose. */
const uncopiedKinds: typeof unseenKinds = [
  ...[disruptionBudgets, limitRanges, networkAddressSets, networkForwards, placementGroups],
  ...[resourceQuotas, roleBindings, roles, serviceAccounts],
];

export const projectRoutes: RouteGroup = {
  extensions: [
    'projects',
    'projects_limits',
    'projects_limits_disk',
    'projects_limits_instances',
    'projects_restrictions',
    'project_usage',
  ],
  routes: [
    { method: 'GET', path: '/projects', handle: listProjects },
    { method: 'POST', path: '/projects', handle: createProject },
    {
      method: 'GET',
      path,
      handle: async (call) => replyWithEtag(await viewProject(call, await getProject(call))),
    },
    ...buildPutAndPatchRoutes(path, async (call, merge) => {
      const project = await getProject(call);
      const body = merge({ ...toLxdProject(project), used_by: [] });
      const wanted = translateProject(project, body.text('description'), body.values('config') ?? {});
      const inside = within(call, project.namespace);
      if (!isDeepStrictEqual(project.hard, wanted.hard))
        checkLimits(project, wanted, await readContents(inside));
      if (!isDeepStrictEqual(project.restriction, wanted.restriction))
        checkRestriction(project, wanted, await readContents(inside));
      const isSwitched = !isDeepStrictEqual(listShared(project), listShared(wanted));
      if (isSwitched && inside.namespace === defaultNamespace)
        throw new LxdError(400, "You can't change the features of the default project");
      if (isSwitched && !(await isEmpty(inside, project.namespace)))
        throw new LxdError(400, 'Project features can only be changed on empty projects');
      await writeProject(call, project, wanted, true);
      await writeProject(call, project, wanted, false);
      if (isSwitched) await settleProfiles(inside, wanted, isSharing(project.namespace, 'profiles'));
    }),
    { method: 'POST', path, handle: renameProject },
    { method: 'DELETE', path, handle: deleteProject },
    {
      method: 'GET',
      path: `${path}/state`,
      async handle(call) {
        const project = await getProject(call);
        return syncResponse(toLxdProjectUsage(project, await readContents(within(call, project.namespace))));
      },
    },
  ],
};

function within(call: Call, { metadata }: Namespace): Call {
  return { ...call, namespace: metadata.name };
}

async function readContents(call: Call): Promise<QuotaCountedObjects> {
  return {
    instances: await listObjects(call, instances),
    profiles: await listObjects(call, profiles),
    volumes: await listObjects(call, storageVolumes),
  };
}

function listShared({ namespace }: Project): readonly boolean[] {
  return [...sharedKinds.map((kind) => isSharing(namespace, kind)), sharesVolumes(namespace)];
}

/** Waits until shared images and profiles are copied or removed. With `isNew`, hides the new default profile's devices. */
async function settleProfiles(call: Call, { namespace }: Project, isNew: boolean): Promise<void> {
  for (const kind of sharedKinds) await waitForSharedCopies(call, kind, isSharing(namespace, kind));
  if (isNew && !isSharing(namespace, 'profiles'))
    await presentEmptyDefaultProfile(call).catch(ignoreReasons('Forbidden'));
}

async function isEmpty(call: Call, namespace: Namespace): Promise<boolean> {
  // Fails if the caller may not list these, because the project could then look empty when it is not.
  await Promise.all([listObjects(call, instances), listObjects(call, storageVolumes)]);
  return (await listContents(call, namespace)).every(
    (one) => one === pathOf(['profiles', defaultProfile], call.namespace),
  );
}

async function listProjects(call: Call): Promise<Reply> {
  const all = (await listIfAllowed(call, namespaces)) ?? (await findOwnNamespaces(call));
  const shown = all.filter(({ metadata }) => ![systemNamespace, 'kube-system'].includes(metadata.name));
  const locate = ({ name }: { readonly name: string }): string => pathOf(['projects', name]);
  if (call.recursion === 0 && !call.query.has('filter'))
    return syncResponse(shown.map(({ metadata }) => locate(metadata)));
  const views = [];
  for (const namespace of shown) {
    const project = await readProject(call, namespace);
    const view = confineError(namespace, () => toLxdProject(project));
    if (view !== undefined)
      views.push({ ...view, used_by: await listContents(within(call, namespace), namespace) });
  }
  return replyWithList(call, views, locate);
}

async function getProject(call: Call): Promise<Project> {
  return readProject(call, await getObject(call, namespaces, call.param('name'), 'Project'));
}

async function readProject(call: Call, namespace: Namespace): Promise<Project> {
  const inside = within(call, namespace);
  const [quota, restriction] = await Promise.all([
    findObject(inside, resourceQuotas, quotaName).catch(ignoreReasons('Forbidden')),
    findObject(inside, restrictions, restrictionName).catch(ignoreReasons('Forbidden')),
  ]);
  return {
    namespace,
    hard: valueAt(quota, ['spec', 'hard']) as LxdConfigMap | undefined,
    restriction: restriction?.spec,
  }; // the API has validated it
}

async function viewProject(call: Call, project: Project) {
  return {
    ...toLxdProject(project),
    used_by: await listContents(within(call, project.namespace), project.namespace),
  };
}

async function listContents(call: Call, namespace: Namespace): Promise<readonly string[]> {
  const list = async <T extends KubernetesObject>(resource: Resource<T>): Promise<readonly T[]> =>
    ((await listIfAllowed(call, resource)) ?? []).filter((one) => originalOfSharedCopy(one) === undefined);
  // Skip cached images if the project shares images: a client cannot see them, and so could never empty the project.
  const own = (await list(images)).filter(
    ({ spec }) => spec.cached !== true || !isSharing(namespace, 'images'),
  );
  const named = async <T extends KubernetesObject>(
    resource: Resource<T>,
    kind: string,
  ): Promise<string[][]> => (await list(resource)).map(({ metadata }) => [kind, metadata.name]);
  const paths = [
    ...(await named(instances, 'instances')),
    ...buildCatalog(own).map(({ fingerprint }) => ['images', fingerprint]),
    ...(await named(profiles, 'profiles')),
    ...(await named(networkACLs, 'network-acls')),
    ...(await list(storageVolumes)).map((one) => [
      'storage-pools',
      one.spec.pool,
      'volumes',
      'custom',
      nameInPool(one),
    ]),
  ];
  return paths.map((segments) => pathOf(segments, call.namespace));
}

async function createProject(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const name = checkName('project', body.text('name'));
  const blank = { namespace: buildObject(call, namespaces, { name }, {}) };
  const wanted = translateProject(blank, body.text('description'), body.values('config') ?? {});
  body.finish();
  await establish(call, wanted);
  return createdResponse(pathOf(['projects', name]));
}

async function establish(call: Call, wanted: Project): Promise<void> {
  const { name } = wanted.namespace.metadata;
  if ((await findObject(call, namespaces, name)) !== undefined)
    throw new LxdError(409, `Project "${name}" already exists`);
  const namespace = await call.clusterApi.create(namespaces, wanted.namespace, call.signal);
  await writeProject(call, { namespace }, wanted, false).catch(async (error: unknown) => {
    // A project must not exist without the limits that were asked for.
    await deleteAfterFailure(call, namespaces, namespace);
    throw error;
  });
  await settleProfiles(within(call, namespace), wanted, true);
}

/** Renames an empty project by recreating it. Refused if users have roles in it, because those are bound to its name. */
async function renameProject(call: Call): Promise<Reply> {
  const [project, body] = await Promise.all([getProject(call), call.readBody()]);
  const name = checkName('project', body.text('name'));
  body.finish();
  await requireEmpty(call, project.namespace, 'renamed');
  await checkRenameNotDeclared(
    call.clusterApi,
    { resource: namespaces, object: project.namespace, to: name },
    call.signal,
  );
  const profile = await findObject(within(call, project.namespace), profiles, defaultProfile);
  await establish(call, { ...project, namespace: copyAsNewObject(name, project.namespace) });
  return call.startOperation({
    description: 'Renaming project',
    async run(lasting) {
      const to = { ...lasting, namespace: name };
      if (profile !== undefined && originalOfSharedCopy(profile) === undefined)
        await changeObject(to, profiles, await getObject(to, profiles, defaultProfile), (stored) => ({
          ...stored,
          metadata: { ...stored.metadata, annotations: { ...profile.metadata.annotations } },
          spec: profile.spec,
        }));
      const from = { kind: namespaces.kind, name: project.namespace.metadata.name };
      await propagateRename(lasting.clusterApi, { from, to: name }, lasting.signal);
      await removeAndWait(lasting, namespaces, project.namespace);
    },
  });
}

/** The update takes up to three writes, so dry-run them first: a rejection must not leave it half applied. */
async function writeProject(call: Call, before: Project, wanted: Project, isDryRun: boolean): Promise<void> {
  const inside = { ...within(call, before.namespace), isDryRun };
  const specOf = ({ hard }: Project): object | undefined => hard && { hard };
  await writeSpec(inside, resourceQuotas, quotaName, specOf(before), specOf(wanted));
  await writeSpec(inside, restrictions, restrictionName, before.restriction, wanted.restriction);
  const { clusterApi, signal } = call;
  const { metadata } = before.namespace;
  const annotations = mergeDiff(metadata.annotations ?? {}, wanted.namespace.metadata.annotations ?? {});
  if (annotations === undefined) return;
  await clusterApi.mergePatch(namespaces, metadata, { metadata: { annotations } }, { isDryRun }, signal);
}

/** Creates, changes or deletes an object, where an undefined spec means no object. */
async function writeSpec<T extends KubernetesObject>(
  call: Call & { readonly isDryRun: boolean },
  resource: Resource<T>,
  name: string,
  before: object | undefined,
  after: object | undefined,
): Promise<void> {
  const { clusterApi, isDryRun, namespace, signal } = call;
  const spec = mergeDiff(before, after);
  if (spec === undefined || (after === undefined && isDryRun)) return;
  if (after === undefined) await clusterApi.delete(resource, { namespace, name }, {}, signal);
  else if (before !== undefined)
    await clusterApi.mergePatch(resource, { namespace, name }, { spec }, { isDryRun }, signal);
  else
    await clusterApi.create(
      resource,
      buildObject<KubernetesObject>(call, resource, { name }, { spec }),
      signal,
      {
        isDryRun,
      },
    );
}

/** Deletes only an empty project, as LXD does. The API would delete a namespace with all its objects. */
async function deleteProject(call: Call): Promise<Reply> {
  const namespace = await getObject(call, namespaces, call.param('name'), 'Project');
  await requireEmpty(call, namespace, 'removed');
  await removeAndWait(call, namespaces, namespace);
  return syncResponse();
}

async function requireEmpty(call: Call, namespace: Namespace, verb: 'removed' | 'renamed'): Promise<void> {
  if (namespace.metadata.name === defaultNamespace)
    throw new LxdError(403, `The 'default' project cannot be ${verb === 'removed' ? 'deleted' : verb}`);
  const inside = within(call, namespace);
  if (!(await isEmpty(inside, namespace))) throw new LxdError(400, `Only empty projects can be ${verb}`);
  for (const resource of [...unseenKinds, ...(verb === 'renamed' ? uncopiedKinds : [])]) {
    const all = await listObjects(inside, resource);
    const own = { [resourceQuotas.kind]: quotaName, [serviceAccounts.kind]: 'default' }[resource.kind];
    const held = all.find(({ metadata }) => metadata.deletionTimestamp === undefined && metadata.name !== own)
      ?.metadata.name;
    if (held !== undefined)
      throw new LxdError(400, `Only empty projects can be ${verb}: it has the ${resource.kind} ${held}`);
  }
}
