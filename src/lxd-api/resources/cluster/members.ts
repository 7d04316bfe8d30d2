import { ignoreReasons } from '../../../api/api-error.ts';
import { isMemberIn, memberStateOf } from '../../../api/cluster/member-state.ts';
import { findNameProblem } from '../../../api/cluster/member-name.ts';
import { listImagesOnlyOn, listTrashOnlyOn, listVolumesOnlyOn } from '../../../api/cluster/only-on-member.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { memberSettings } from '../../../api/defaults.ts';
import type { Member, MemberEvacuation } from '../../../api/generated/member.ts';
import {
  clusterGroups,
  images,
  instances,
  members,
  storagePools,
  storageVolumes,
  trashItems,
} from '../../../api/generated/resources.ts';
import { forceRemovalAnnotation, renameAnnotation } from '../../../api/names.ts';
import { keyOf } from '../../../api/resource.ts';
import { memberForm } from '../../../lxd/forms/cluster-forms.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';
import { toLxdConfig, writeConfig } from '../../../lxd/views/config-view.ts';
import { reviewMaintenance } from '../../../workflows/review-maintenance.ts';
import type { Call, Route } from '../../call.ts';
import { isQueryFlagSet, pathOf, replyWithList } from '../../collection.ts';
import { diskTimeoutMs } from '../../instances/follow.ts';
import { changeObject, getObject, listObjects, requireFreeName } from '../../objects.ts';
import { LxdError, syncResponse, type Reply } from '../../reply.ts';
import { waitFor, waitUntil } from '../../../runtime/wait-for.ts';
import { replyWithEtag, buildPutAndPatchRoutes, type MergeRequestIntoView } from '../requests.ts';
import { deleteObject } from '../writes.ts';
import { mapConfined } from '../../../base/confine-error.ts';

const path = '/cluster/members/:name';
const rules = memberForm.rules ?? { keys: {} };

export const memberRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/cluster/members',
    handle: async (call) =>
      replyWithList(call, mapConfined(await listObjects(call, members), viewMember), (view) =>
        pathOf(['cluster', 'members', view.server_name]),
      ),
  },
  { method: 'GET', path, handle: async (call) => replyWithEtag(viewMember(await getMember(call))) },
  ...buildPutAndPatchRoutes(path, updateMember),
  { method: 'POST', path, handle: renameMember },
  { method: 'DELETE', path, handle: deleteMember },
  { method: 'POST', path: `${path}/state`, handle: changeState },
];

function getMember(call: Call): Promise<Member> {
  return getObject(call, members, call.param('name'), 'Cluster member');
}

function isDatabaseRole(role: string): boolean {
  return role.startsWith('database');
}

function viewMember(member: Member) {
  const { metadata, spec, status = {} } = member;
  const { failureDomain, groups, roles } = memberSettings(spec);
  const isVoter = status.databaseRole === 'voter';
  // LXD 5.0 calls a voter `database`.
  const assigned = (status.roles ?? []).filter((role) => isDatabaseRole(role) && role !== 'database-voter');
  const { state, message } = memberStateOf(member);
  return {
    server_name: metadata.name,
    url: `https://${status.address ?? spec.address}`,
    database: isVoter || status.databaseRole === 'stand-by',
    status: state,
    message: state === 'Online' ? 'Fully operational' : message,
    architecture: status.architecture ?? '',
    roles: [...assigned, ...(isVoter ? ['database'] : []), ...roles],
    failure_domain: failureDomain,
    groups,
    description: spec.description ?? '',
    config: toLxdConfig(rules, member),
  };
}

async function updateMember(call: Call, merge: MergeRequestIntoView): Promise<void> {
  await changeObject(call, members, await getMember(call), async (stored) => {
    const view = viewMember(stored);
    const body = merge(view);
    const roles = body.texts('roles') ?? [];
    const groups = body.texts('groups') ?? [];
    const added = roles.find((role) => isDatabaseRole(role) && !view.roles.includes(role));
    if (added !== undefined) throw new LxdError(400, `The "${added}" role cannot be added at this time`);
    if (groups.length === 0) throw new LxdError(400, 'Cluster members need to belong to at least one group');
    for (const name of groups)
      if (!view.groups.includes(name)) await getObject(call, clusterGroups, name, 'Cluster group');
    const failureDomain = body.text('failure_domain') ?? 'default';
    const given = roles.filter((role) => !isDatabaseRole(role));
    const spec = {
      description: body.text('description'),
      roles: given.length === 0 ? undefined : given,
      ...(failureDomain !== view.failure_domain && { failureDomain }),
      ...(String(groups) !== String(view.groups) && { groups }),
    };
    return patchSpec(writeConfig(rules, stored, body.values('config') ?? {}), { spec });
  });
}

/** The member restarts under its new name, so it cannot report its own rename. */
async function renameMember(call: Call): Promise<Reply> {
  const name = (await call.readBody()).text('server_name') ?? '';
  const member = await getMember(call);
  const problem = findNameProblem(name);
  if (problem !== undefined) throw new LxdError(400, problem);
  await requireFreeName(call, members, name, `A cluster member already exists with name "${name}"`);
  if (!isTrue(member.status, 'Online'))
    throw new LxdError(400, 'A cluster member must be online to be renamed');
  const asked = await changeObject(call, members, member, (stored) =>
    patchSpec(stored, { metadata: { annotations: { [renameAnnotation]: name } } }),
  );
  if (member.metadata.name === call.server.memberName) return syncResponse();
  await waitFor(call, members, asked, ({ metadata, status }) => {
    const renamed = findCondition(status, 'Renamed');
    if (metadata.annotations?.[renameAnnotation] === undefined && renamed?.status === 'False')
      throw new LxdError(400, renamed.message);
    return 'the member has not applied its new name';
  });
  const renamed = await getObject(call, members, name, 'Cluster member');
  await waitUntil(
    call,
    members,
    renamed,
    ({ status }) => (isTrue(status, 'Renamed') && isTrue(status, 'Online')) || 'the member has not restarted',
  );
  return syncResponse();
}

async function deleteMember(call: Call): Promise<Reply> {
  const member = await getMember(call);
  const { name } = member.metadata;
  if (isQueryFlagSet(call, 'force'))
    await changeObject(call, members, member, (stored) =>
      patchSpec(stored, { metadata: { annotations: { [forceRemovalAnnotation]: 'true' } } }),
    );
  else await requireEmpty({ ...call, namespace: '' }, name);
  await deleteObject(call, members, member);
  // A member that removes itself stops answering.
  if (name !== call.server.memberName)
    await waitFor(
      call,
      members,
      member,
      ({ status }) => findCondition(status, 'Removed')?.message ?? 'the member is being removed',
    );
  return syncResponse();
}

/** Throws if the member still holds data. The API would accept the deletion, which cannot be undone. */
async function requireEmpty(call: Call, name: string): Promise<void> {
  const held = {
    instances: (await listObjects(call, instances, `status.member=${name}`)).map(keyOf),
    'custom volumes': listVolumesOnlyOn(
      name,
      await listObjects(call, storageVolumes),
      await listObjects(call, storagePools),
    ),
    images: listImagesOnlyOn(name, await listObjects(call, images)),
    'disks in the trash, which "muster trash purge" erases': listTrashOnlyOn(
      name,
      await listObjects(call, trashItems),
    ),
  };
  for (const [what, names] of Object.entries(held))
    if (names.length > 0)
      throw new LxdError(400, `Node still has the following ${what}: ${names.join(', ')}`);
}

async function changeState(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const action = body.text('action');
  const mode = body.text('mode');
  const isForced = body.flag('force') === true;
  body.finish();
  if (action !== 'evacuate' && action !== 'restore')
    throw new LxdError(400, `Unknown action "${action ?? ''}"`);
  const isLeaving = action === 'evacuate';
  if (!isLeaving && mode !== undefined && mode !== 'skip') throw new LxdError(400, `Invalid mode "${mode}"`);
  const evacuation: MemberEvacuation = isLeaving
    ? {
        mode: mode as MemberEvacuation['mode'],
        skipReturn: undefined,
        ...(isForced && { ignoreQuorum: true }),
      } // the API refuses other values
    : {
        mode: undefined,
        ignoreQuorum: undefined,
        remove: undefined,
        skipReturn: mode === 'skip' || undefined,
      };
  const changed = await changeObject(call, members, await getMember(call), (stored) =>
    patchSpec(stored, { spec: { evacuated: isLeaving || undefined, evacuation } }),
  );
  return call.startOperation({
    description: isLeaving ? 'Evacuating cluster member' : 'Restoring cluster member',
    async run(inner, report) {
      const check = ({ metadata, spec, status = {} }: Member): string | true => {
        if (spec.evacuated !== changed.spec.evacuated)
          throw new LxdError(409, 'Another client has reversed the request');
        if (status.observedGeneration !== metadata.generation) return 'waiting for the cluster';
        if (isTrue(status, 'Ready')) return true;
        if (isMemberIn({ status }, 'Pending'))
          throw new LxdError(500, 'The member has not joined yet, and the change applies when it does');
        if (!isTrue(status, 'Online') || isTrue(status, 'Stalled'))
          throw new LxdError(
            500,
            `The member is offline or blocked, and continues when it is back: ${status.message ?? ''}`,
          );
        const [first] = status.evacuation?.instances ?? [];
        const progress =
          first === undefined ? (status.message ?? '') : `${first.name}: ${first.message ?? first.action}`;
        report({ evacuation_progress: progress });
        return progress;
      };
      await waitUntil(inner, members, changed, check, { stallMs: diskTimeoutMs });
      if (isLeaving) await requireNoneLeft(inner, changed);
    },
  });
}

async function requireNoneLeft(call: Call, { metadata, spec }: Member): Promise<void> {
  const asked = { action: 'Evacuate', member: metadata.name, mode: spec.evacuation?.mode } as const;
  const { obstacles = [] } = (await reviewMaintenance(call, asked).catch(ignoreReasons('Forbidden'))) ?? {};
  if (obstacles.length > 0)
    throw new LxdError(
      500,
      `The member is evacuated, but instances are down or left behind: ${obstacles.join('; ')}`,
    );
}
