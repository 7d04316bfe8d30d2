import { isDeepStrictEqual } from 'node:util';
import type { NetworkACL } from '../../api/generated/network-acl.ts';
import type { Network } from '../../api/generated/network.ts';
import { networkACLs, networks } from '../../api/generated/resources.ts';
import { networkListsAcl } from '../../api/policy/compile-policy.ts';
import type { Direction } from '../../api/policy/compiled-policy.ts';
import { keyOf } from '../../api/resource.ts';
import { formatAclRule, withoutEmptyFields } from '../../lxd/acl-rule.ts';
import { translateRules } from '../../lxd/forms/network-forms.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { userKeyRules } from '../../lxd/network-settings.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import { toLxdConfig, writeConfig } from '../../lxd/views/config-view.ts';
import { shortHashOfField, readVerbatimValues, withVerbatimValues } from '../../lxd/views/spellings.ts';
import { propagateRename, checkRenameNotDeclared } from '../../workflows/propagate-rename.ts';
import type { Body } from '../body.ts';
import type { Call, RouteGroup } from '../call.ts';
import { pathOf, replyWithList, widenToAllProjects } from '../collection.ts';
import { checkWordCount } from '../check-field-size.ts';
import { changeObject, checkName, findObject, getObject, listIfAllowed, listObjects } from '../objects.ts';
import { createdResponse, LxdError, syncResponse, type Reply } from '../reply.ts';
import { replyWithEtag, buildPutAndPatchRoutes } from './requests.ts';
import { listUsedByEntries, usedByOf, type UsedByEntry } from './users.ts';
import { buildObject, createObject, deleteAfterFailure, removeAndWait } from './writes.ts';
import { mapConfined } from '../../base/confine-error.ts';

interface Users {
  readonly layers: readonly UsedByEntry[];
  readonly networks: readonly Network[];
}

const path = '/network-acls/:name';
const directions = ['egress', 'ingress'] as const;
/** In LXD, an ACL rejects what it does not allow, also in a direction without rules. */
const closed = { egress: { defaultAction: 'Reject' }, ingress: { defaultAction: 'Reject' } } as const;

export const aclRoutes: RouteGroup = {
  extensions: ['network_acl', 'network_acls_all_projects'],
  routes: [
    {
      method: 'GET',
      path: '/network-acls',
      async handle(given) {
        const call = widenToAllProjects(given);
        const users = await readUsers(call);
        const views = mapConfined(await listObjects(call, networkACLs), (acl) => viewAcl(acl, users));
        return replyWithList(call, views, ({ name, project }) => pathOf(['network-acls', name], project));
      },
    },
    {
      method: 'POST',
      path: '/network-acls',
      async handle(call) {
        const body = await call.readBody();
        const name = await checkNewName(call, body);
        const acl = writeAcl(buildObject(call, networkACLs, { name }, { spec: closed }), body);
        body.finish();
        await call.clusterApi.create(networkACLs, acl, call.signal);
        return createdResponse(pathOf(['network-acls', name], call.namespace));
      },
    },
    {
      method: 'GET',
      path,
      handle: async (call) => replyWithEtag(viewAcl(await getAcl(call), await readUsers(call))),
    },
    ...buildPutAndPatchRoutes(path, async (call, merge) => {
      await changeObject(call, networkACLs, await getAcl(call), (stored) => {
        const view = viewAcl(stored, { layers: [], networks: [] });
        // As in LXD, a PATCH of an ACL keeps only the keys of `config`. Other fields that it omits are cleared.
        return writeAcl(stored, merge(view, { config: view.config }));
      });
    }),
    { method: 'POST', path, handle: renameAcl },
    {
      method: 'DELETE',
      path,
      async handle(call) {
        await removeAndWait(call, networkACLs, await getUnused(call, 'delete'));
        return syncResponse();
      },
    },
  ],
};

function getAcl(call: Call): Promise<NetworkACL> {
  return getObject(call, networkACLs, call.param('name'), 'Network ACL');
}

async function getUnused(call: Call, verb: string): Promise<NetworkACL> {
  const acl = await getAcl(call);
  if (viewAcl(acl, await readUsers(call)).used_by.length === 0) return acl;
  throw new LxdError(400, `Cannot ${verb} an ACL that is in use`);
}

async function checkNewName(call: Call, body: Body): Promise<string> {
  const name = checkName('network ACL', body.text('name'));
  if (/^[@%#]/.test(body.text('name') ?? ''))
    throw new LxdError(400, 'The name of an ACL cannot begin with @, % or #');
  if ((await findObject(call, networkACLs, name)) === undefined) return name;
  throw new LxdError(409, 'The network ACL already exists');
}

async function renameAcl(call: Call): Promise<Reply> {
  const acl = await getUnused(call, 'rename');
  const body = await call.readBody();
  const name = await checkNewName(call, body);
  body.finish();
  await checkRenameNotDeclared(
    call.clusterApi,
    { resource: networkACLs, object: acl, to: name },
    call.signal,
  );
  const { annotations = {}, labels = {} } = acl.metadata;
  const renamed = await createObject(call, networkACLs, { name, annotations, labels }, { spec: acl.spec });
  await removeAndWait(call, networkACLs, acl).catch(async (error: unknown) => {
    await deleteAfterFailure(call, networkACLs, renamed);
    throw error;
  });
  await propagateRename(
    call.clusterApi,
    { from: { ...acl.metadata, kind: networkACLs.kind }, to: name },
    call.signal,
  );
  return createdResponse(pathOf(['network-acls', name], call.namespace));
}

async function readUsers(call: Call): Promise<Users> {
  return {
    layers: await listUsedByEntries(call, listObjects),
    networks: (await listIfAllowed(call, networks)) ?? [],
  };
}

function viewAcl(acl: NetworkACL, users: Users) {
  const { name, namespace: project } = acl.metadata;
  const neighbors = users.layers.filter(({ metadata }) => metadata.namespace === project);
  const listing = users.networks.filter((network) => networkListsAcl(network, keyOf(acl)));
  return {
    name,
    project,
    description: acl.spec.description ?? '',
    config: toLxdConfig(userKeyRules, acl),
    egress: showRules(acl, 'egress'),
    ingress: showRules(acl, 'ingress'),
    used_by: [
      ...listing.map(({ metadata }) => pathOf(['networks', metadata.name])),
      ...usedByOf(neighbors, ({ nic }) => nic?.acls?.includes(name) === true),
    ],
  };
}

/** The spec stores rules in another order, so the client's original list is returned until the spec's rules change. */
function showRules(acl: NetworkACL, direction: Direction): readonly LxdConfigMap[] {
  const rules = acl.spec[direction]?.rules ?? [];
  const [guard, written] = readVerbatimValues(acl, 'rules').get(direction) ?? [];
  if (guard === shortHashOfField(rules) && Array.isArray(written)) return written.map(withoutEmptyFields);
  return rules.flatMap((rule) => formatAclRule(direction, rule));
}

/** A direction that the client sends back unchanged keeps its stored rules, including fields that LXD cannot express. */
function writeAcl(stored: NetworkACL, body: Body): NetworkACL {
  const described = { ...stored, spec: { ...stored.spec, description: body.text('description') } };
  let acl = writeConfig<NetworkACL>(userKeyRules, described, body.values('config') ?? {});
  for (const direction of directions) {
    const given = (body.objects(direction) ?? []).map((rule) =>
      withoutEmptyFields(Object.fromEntries(Object.keys(rule.json).map((key) => [key, rule.text(key)]))),
    );
    if (isDeepStrictEqual(given, showRules(stored, direction))) continue;
    checkWordCount(direction, given);
    const rules = translateRules(direction, given);
    if (new Set(rules?.map(shortHashOfField)).size < given.length)
      throw new LxdError(400, `Duplicate of an ${direction} rule`);
    const spellings = new Map(readVerbatimValues(acl, 'rules')).set(direction, [
      shortHashOfField(rules ?? []),
      given,
    ]);
    acl = withVerbatimValues(
      { ...acl, spec: patchSpec(acl.spec, { [direction]: { rules } }) },
      'rules',
      spellings,
    );
  }
  return acl;
}
