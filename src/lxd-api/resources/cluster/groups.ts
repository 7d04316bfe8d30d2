import { memberSettings } from '../../../api/defaults.ts';
import type { ClusterGroup } from '../../../api/generated/cluster-group.ts';
import type { Member } from '../../../api/generated/member.ts';
import { clusterGroups, instances, members, restrictions } from '../../../api/generated/resources.ts';
import type { KubernetesObject } from '../../../api/meta.ts';
import { defaultClusterGroup } from '../../../api/names.ts';
import { keyOf } from '../../../api/resource.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';
import { propagateRename, checkRenameNotDeclared } from '../../../workflows/propagate-rename.ts';
import type { Call, Route } from '../../call.ts';
import { pathOf, replyWithList } from '../../collection.ts';
import { changeObject, checkName, getObject, listObjects, requireFreeName } from '../../objects.ts';
import { createdResponse, LxdError, notFound, syncResponse, type Reply } from '../../reply.ts';
import { replyWithEtag, buildPutAndPatchRoutes } from '../requests.ts';
import { createObject, removeAndWait, requireUnused } from '../writes.ts';
import { listVisibleObjects } from '../users.ts';
import { formatTruncatedList } from '../../../base/format-truncated-list.ts';
import { mapConfined } from '../../../base/confine-error.ts';

const path = '/cluster/groups/:name';

export const groupRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/cluster/groups',
    async handle(call) {
      const all = await listObjects(call, members);
      const views = mapConfined(await listObjects(call, clusterGroups), (group) => viewGroup(group, all));
      return replyWithList(call, views, ({ name }) => pathOf(['cluster', 'groups', name]));
    },
  },
  {
    method: 'POST',
    path: '/cluster/groups',
    async handle(call) {
      const body = await call.readBody();
      const name = body.text('name');
      const description = body.text('description');
      const names = body.texts('members') ?? [];
      body.finish();
      return createGroup(call, checkName('cluster group', name), description, names);
    },
  },
  {
    method: 'GET',
    path,
    handle: async (call) => replyWithEtag(viewGroup(await getGroup(call), await listObjects(call, members))),
  },
  ...buildPutAndPatchRoutes(path, async (call, merge) => {
    const group = await getGroup(call);
    const all = await listObjects(call, members);
    const body = merge(viewGroup(group, all));
    const changes = planMembers(all, group.metadata.name, body.texts('members') ?? []);
    await changeObject(call, clusterGroups, group, (stored) => ({
      ...stored,
      spec: { description: body.text('description') },
    }));
    await assign(call, group.metadata.name, changes);
  }),
  { method: 'POST', path, handle: renameGroup },
  {
    method: 'DELETE',
    path,
    async handle(call) {
      const group = await getRemovable(call, 'deleted');
      await requireUnused(call, clusterGroups, group, ({ users, names }) =>
        users.some(({ kind }) => kind === members.kind)
          ? 'Only empty cluster groups can be removed'
          : `Cluster group "${group.metadata.name}" is used by ${users.length === 0 ? names : formatTruncatedList(users.map(nameUser))}`,
      );
      await removeAndWait(call, clusterGroups, group);
      return syncResponse();
    },
  },
];

function getGroup(call: Call): Promise<ClusterGroup> {
  return getObject(call, clusterGroups, call.param('name'), 'Cluster group');
}

async function getRemovable(call: Call, verb: string): Promise<ClusterGroup> {
  if (call.param('name') === defaultClusterGroup)
    throw new LxdError(403, `The 'default' cluster group cannot be ${verb}`);
  return getGroup(call);
}

/** LXD's users know a Restriction as the `restricted.*` keys of its project. */
function nameUser(user: KubernetesObject): string {
  return user.kind === restrictions.kind
    ? `project ${user.metadata.namespace ?? ''}`
    : `${user.kind.toLowerCase()} ${keyOf(user)}`;
}

/** Throws if an instance targets the group, which a rename would leave without members for a moment. */
async function requireUntargeted(call: Call, { metadata: { name } }: ClusterGroup): Promise<void> {
  const user = (await listVisibleObjects(call, instances)).find(
    ({ spec }) => spec.placement?.clusterGroup === name,
  );
  if (user !== undefined)
    throw new LxdError(400, `Cluster group "${name}" is the target of instance ${keyOf(user)}`);
}

function isIn({ spec }: Member, group: string): boolean {
  return memberSettings(spec).groups.includes(group);
}

function viewGroup({ metadata: { name }, spec }: ClusterGroup, all: readonly Member[]) {
  const names = all.filter((member) => isIn(member, name)).map(({ metadata }) => metadata.name);
  return { name, description: spec?.description ?? '', members: names };
}

/** Returns the members that join or leave, and whether each joins. */
function planMembers(
  all: readonly Member[],
  group: string,
  names: readonly string[],
): ReadonlyMap<Member, boolean> {
  const unknown = names.find((name) => !all.some(({ metadata }) => metadata.name === name));
  if (unknown !== undefined) throw notFound(`Cluster member "${unknown}"`);
  const changing = all.filter((member) => isIn(member, group) !== names.includes(member.metadata.name));
  const stranded = changing.find(
    (member) => isIn(member, group) && memberSettings(member.spec).groups.length === 1,
  );
  if (stranded !== undefined)
    throw new LxdError(
      400,
      `Cannot remove ${stranded.metadata.name} from group as member needs to belong to at least one group`,
    );
  return new Map(changing.map((member) => [member, !isIn(member, group)]));
}

async function assign(call: Call, group: string, changes: ReadonlyMap<Member, boolean>): Promise<void> {
  for (const [member, isJoining] of changes)
    await changeObject(call, members, member, (stored) => {
      const others = memberSettings(stored.spec).groups.filter((name) => name !== group);
      return patchSpec(stored, { spec: { groups: isJoining ? [...others, group] : others } });
    });
}

async function createGroup(
  call: Call,
  name: string,
  description: string | undefined,
  names: readonly string[],
): Promise<Reply> {
  await requireFreeName(call, clusterGroups, name, `Cluster group "${name}" already exists`);
  const changes = planMembers(await listObjects(call, members), name, names);
  await createObject(call, clusterGroups, { name }, { spec: { description } });
  await assign(call, name, changes);
  return createdResponse(pathOf(['cluster', 'groups', name]));
}

async function renameGroup(call: Call): Promise<Reply> {
  const name = checkName('cluster group', (await call.readBody()).text('name'));
  const group = await getRemovable(call, 'renamed');
  await requireUntargeted(call, group);
  await checkRenameNotDeclared(
    call.clusterApi,
    { resource: clusterGroups, object: group, to: name },
    call.signal,
  );
  const view = viewGroup(group, await listObjects(call, members));
  const reply = await createGroup(call, name, group.spec?.description, view.members);
  await assign(call, view.name, planMembers(await listObjects(call, members), view.name, []));
  await propagateRename(
    call.clusterApi,
    { from: { kind: clusterGroups.kind, name: view.name }, to: name },
    call.signal,
  );
  await removeAndWait(call, clusterGroups, group);
  return reply;
}
