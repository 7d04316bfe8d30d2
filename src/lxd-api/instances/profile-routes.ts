import { namespaces } from '../../api/builtin.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { defaultNamespace, defaultProfile } from '../../api/names.ts';
import { isSharing } from '../../api/sharing.ts';
import { toLxdProfile, type ConfigAndDevices, type ViewContext } from '../../lxd/views/instance-view.ts';
import { renameProfile } from '../../operations/rename-profile.ts';
import { waitFor } from '../../runtime/wait-for.ts';
import type { Call, RouteGroup } from '../call.ts';
import { acrossProjects, pathOf, replyWithList, widenToAllProjects } from '../collection.ts';
import { checkEtag, etagOf } from '../etag.ts';
import { changeObject, checkName, findObject, getObject, listIfAllowed, listObjects } from '../objects.ts';
import { createdResponse, LxdError, syncResponse, type Reply } from '../reply.ts';
import { hideDevices, splitHiddenDevices } from './first-profile.ts';
import { grantForProfile } from './grants.ts';
import { readViewContext } from './read-related-objects.ts';
import { readConfigAndDevices, readOnlyFields, writeConfigAndDevices } from './write-config-and-devices.ts';
import { buildObject, removeAndWait, requireUnused } from '../resources/writes.ts';
import { mapConfined } from '../../base/confine-error.ts';

export const profileRoutes: RouteGroup = {
  extensions: ['profile_usedby', 'profiles_all_projects'],
  routes: [
    { method: 'GET', path: '/profiles', handle: listProfiles },
    { method: 'POST', path: '/profiles', handle: createProfile },
    { method: 'GET', path: '/profiles/:name', handle: readProfile },
    { method: 'PUT', path: '/profiles/:name', handle: changeProfile },
    { method: 'PATCH', path: '/profiles/:name', handle: changeProfile },
    { method: 'POST', path: '/profiles/:name', handle: moveProfile },
    { method: 'DELETE', path: '/profiles/:name', handle: deleteProfile },
  ],
};

const deletionMs = 20_000;

function viewProfile(profile: Profile, around: ViewContext): ConfigAndDevices {
  const layer = toLxdProfile(profile, around);
  return { ...layer, devices: splitHiddenDevices(profile, layer.devices).shown };
}

/** Returns a function that lists a profile's instances, also those in projects that share it. */
async function readUsers(call: Call): Promise<(profile: Profile) => readonly string[]> {
  const isShared = call.namespace === defaultNamespace || call.namespace === '';
  const sharing = ((isShared ? await listIfAllowed(call, namespaces) : []) ?? [])
    .filter((one) => isSharing(one, 'profiles'))
    .map(({ metadata }) => metadata.name);
  const all = (await listIfAllowed(sharing.length > 0 ? acrossProjects(call) : call, instances)) ?? [];
  return ({ metadata: { name, namespace: own } }) =>
    all
      .filter(
        ({ metadata: { namespace = '' } }) =>
          namespace === own || (own === defaultNamespace && sharing.includes(namespace)),
      )
      .filter(({ spec }) => instanceProfiles(spec).includes(name))
      .map(({ metadata }) => pathOf(['instances', metadata.name], metadata.namespace));
}

async function listProfiles(given: Call): Promise<Reply> {
  const call = widenToAllProjects(given);
  const [all, listUsers] = await Promise.all([
    listObjects(call, profiles),
    call.recursion === 0 ? () => [] : readUsers(call),
  ]);
  const context = await readViewContext(call, all);
  const views = mapConfined(all, (one) => ({
    ...viewProfile(one, context),
    name: one.metadata.name,
    project: one.metadata.namespace,
    used_by: listUsers(one),
  }));
  return replyWithList(call, views, ({ name, project }) => pathOf(['profiles', name], project));
}

async function readProfile(call: Call): Promise<Reply> {
  const [profile, listUsers] = await Promise.all([
    getObject(call, profiles, call.param('name'), 'Fetch profile: Profile'),
    readUsers(call),
  ]);
  const shown = viewProfile(profile, await readViewContext(call, [profile]));
  return syncResponse(
    { ...shown, name: profile.metadata.name, project: call.namespace, used_by: listUsers(profile) },
    etagOf(shown),
  );
}

async function createProfile(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const name = checkName('profile', body.text('name'));
  const layer = readConfigAndDevices(body);
  body.finish(readOnlyFields);
  if ((await findObject(call, profiles, name)) !== undefined)
    throw new LxdError(409, `Error inserting "${name}" into database: The profile already exists`);
  const empty = buildObject(call, profiles, { name }, { spec: {} });
  await call.clusterApi.create(
    profiles,
    await writeConfigAndDevices(call, empty, layer, await readViewContext(call, [])),
    call.signal,
  );
  return createdResponse(pathOf(['profiles', name]));
}

async function changeProfile(call: Call): Promise<Reply> {
  const [profile, body] = await Promise.all([getObject(call, profiles, call.param('name')), call.readBody()]);
  await changeObject(call, profiles, profile, async (stored) => {
    const around = await readViewContext(call, [stored]);
    const shown = viewProfile(stored, around);
    checkEtag(call, etagOf(shown));
    const layer = readConfigAndDevices(body, call.request.method === 'PATCH' ? shown : undefined);
    body.finish(readOnlyFields);
    const hasRoot = Object.values(layer.devices).some(({ path }) => path === '/');
    const hidden = hasRoot ? {} : splitHiddenDevices(stored, toLxdProfile(stored, around).devices).hidden;
    const written = await writeConfigAndDevices(
      call,
      stored,
      { ...layer, devices: { ...hidden, ...layer.devices } },
      around,
    );
    await grantForProfile(call, stored, written);
    return hideDevices(
      written,
      Object.keys(hidden).filter((name) => !Object.hasOwn(layer.devices, name)),
    );
  });
  return syncResponse();
}

async function moveProfile(call: Call): Promise<Reply> {
  const [profile, body] = await Promise.all([getObject(call, profiles, call.param('name')), call.readBody()]);
  const name = checkName('profile', body.text('name'));
  body.finish();
  if (profile.metadata.name === defaultProfile)
    throw new LxdError(403, 'The "default" profile cannot be renamed');
  if ((await findObject(call, profiles, name)) !== undefined)
    throw new LxdError(409, `Name "${name}" already in use`);
  // Refuse if other projects use the profile, because a rename updates only the instances of the profile's namespace.
  if (
    call.namespace === defaultNamespace &&
    (await readUsers(call))(profile).some((one) => one.includes('?'))
  )
    throw new LxdError(400, 'A profile that instances of other projects use cannot be renamed');
  await renameProfile({ ...call, signal: call.lasting }, profile, name);
  await waitFor(call, profiles, profile, () => 'deleting the former name', { stallMs: deletionMs });
  return createdResponse(pathOf(['profiles', name]));
}

async function deleteProfile(call: Call): Promise<Reply> {
  const [profile, listUsers] = await Promise.all([
    getObject(call, profiles, call.param('name')),
    readUsers(call),
  ]);
  if (profile.metadata.name === defaultProfile)
    throw new LxdError(403, 'The "default" profile cannot be deleted');
  const inUse = 'Profile is currently in use';
  // This also counts the instances of projects that share the profile, which refer to their own copies.
  if (listUsers(profile).length > 0) throw new LxdError(400, inUse);
  await requireUnused(call, profiles, profile, () => inUse);
  await removeAndWait(call, profiles, profile);
  return syncResponse();
}
