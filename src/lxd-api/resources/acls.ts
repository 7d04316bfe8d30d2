import { isDeepStrictEqual } from 'node:util';
import type { NetworkACL, NetworkACLIngressRule } from '../../api/generated/network-acl.ts';
import { networkACLs } from '../../api/generated/resources.ts';
import type { Direction } from '../../api/policy/compiled-policy.ts';
import { asObject, asText } from '../../base/json-object.ts';
import { aclForm } from '../../lxd/forms/network-forms.ts';
import type { Values } from '../../lxd/lxd-objects.ts';
import { guardOf, readSpellings, withSpellings } from '../../lxd/views/spellings.ts';
import type { Body } from '../body.ts';
import type { Call, RouteGroup } from '../call.ts';
import { pathOf, replyWithList, widenToAllProjects } from '../collection.ts';
import { limitWords } from '../limit-field.ts';
import { changeObject, checkName, findObject, getObject, listObjects } from '../objects.ts';
import { created, LxdError, sync } from '../reply.ts';
import { show, updateRoutes } from './requests.ts';
import { listUsers, usersOf, type User } from './users.ts';
import { build, removeAndWait } from './writes.ts';

const path = '/network-acls/:name';
const directions = ['egress', 'ingress'] as const;
const protocols = { TCP: 'tcp', UDP: 'udp', ICMP: 'icmp4', ICMPv6: 'icmp6' } as const;

export const aclRoutes: RouteGroup = {
  extensions: ['network_acl'],
  routes: [
    {
      method: 'GET',
      path: '/network-acls',
      async handle(given) {
        const call = widenToAllProjects(given);
        const users = await listUsers(call, listObjects);
        const views = (await listObjects(call, networkACLs)).map((acl) => viewAcl(acl, users));
        return replyWithList(call, views, ({ name, project }) => pathOf(['network-acls', name], project));
      },
    },
    {
      method: 'POST',
      path: '/network-acls',
      async handle(call) {
        const body = await call.readBody();
        const name = checkName('network ACL', body.text('name'));
        const acl = writeAcl(build(call, networkACLs, { name }, { spec: {} }), body);
        body.finish();
        if ((await findObject(call, networkACLs, name)) !== undefined)
          throw new LxdError(409, 'The network ACL already exists');
        await call.clusterApi.create(networkACLs, acl, call.signal);
        return created(pathOf(['network-acls', name], call.namespace));
      },
    },
    {
      method: 'GET',
      path,
      handle: async (call) => show(viewAcl(await getAcl(call), await listUsers(call, listObjects))),
    },
    ...updateRoutes(path, async (call, merge) => {
      await changeObject(call, networkACLs, await getAcl(call), (stored) =>
        writeAcl(stored, merge(viewAcl(stored, []))),
      );
      return sync();
    }),
    {
      method: 'DELETE',
      path,
      async handle(call) {
        const acl = await getAcl(call);
        if (viewAcl(acl, await listUsers(call, listObjects)).used_by.length > 0)
          throw new LxdError(400, 'Cannot delete an ACL that is in use');
        await removeAndWait(call, networkACLs, acl);
        return sync();
      },
    },
  ],
};

function getAcl(call: Call): Promise<NetworkACL> {
  return getObject(call, networkACLs, call.param('name'), 'Network ACL');
}

function viewAcl(acl: NetworkACL, users: readonly User[]) {
  const { name, namespace: project } = acl.metadata;
  const neighbors = users.filter(({ metadata }) => metadata.namespace === project);
  return {
    name,
    project,
    description: acl.spec.description ?? '',
    config: {},
    egress: showRules(acl, 'egress'),
    ingress: showRules(acl, 'ingress'),
    used_by: usersOf(neighbors, ({ nic }) => nic?.acls?.includes(name) === true),
  };
}

/** Go leaves out empty fields when it reads, and may send them when it writes. */
function toValues(rule: unknown): Values {
  const entries = Object.entries(asObject(rule)).map(([key, value]) => [key, asText(value)] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== ''));
}

/** Rules are reordered and disabled ones dropped in the spec, so they are shown as written until the spec changes. */
function showRules(acl: NetworkACL, direction: Direction): readonly Values[] {
  const rules = acl.spec[direction]?.rules ?? [];
  const [guard, written] = readSpellings(acl, 'rules').get(direction) ?? [];
  if (guard === guardOf(rules) && Array.isArray(written)) return written.map(toValues);
  return rules.flatMap((rule) => formatRule(direction, rule));
}

/** A peer that LXD's keys cannot express is shown as JSON, which a write of that direction refuses. */
function formatRule(
  direction: Direction,
  rule: NetworkACLIngressRule & { to?: NetworkACLIngressRule['from'] },
): Values[] {
  const peers = (rule.from ?? rule.to)?.map((peer) =>
    peer.ipBlock === undefined || peer.ipBlock.except !== undefined
      ? JSON.stringify(peer)
      : peer.ipBlock.cidr,
  );
  return (rule.ports ?? [undefined]).map((one) =>
    toValues({
      action: rule.action.toLowerCase(),
      state: rule.log === true ? 'logged' : 'enabled',
      description: rule.description,
      [direction === 'ingress' ? 'source' : 'destination']: peers?.join(','),
      protocol: one && protocols[one.protocol ?? 'TCP'],
      icmp_type: one?.icmpType?.toString(),
      icmp_code: one?.icmpCode?.toString(),
      destination_port: [one?.port, one?.endPort].filter((port) => port !== undefined).join('-'),
    }),
  );
}

/** A direction that the client sends back unchanged keeps its stored rules, including fields that LXD cannot express. */
function writeAcl(stored: NetworkACL, body: Body): NetworkACL {
  const read = (direction: Direction): readonly Values[] =>
    (body.objects(direction) ?? []).map((rule) =>
      toValues(Object.fromEntries(Object.keys(rule.json).map((key) => [key, rule.text(key)]))),
    );
  const changed = directions.filter((one) => !isDeepStrictEqual(read(one), showRules(stored, one)));
  for (const direction of changed) limitWords(direction, read(direction));
  const given = {
    config: body.values('config'),
    description: body.text('description'),
    ...Object.fromEntries(changed.map((one) => [one, read(one)])),
  };
  const translated = aclForm.translate(given, stored.spec, { note: () => undefined });
  const kept = directions
    .filter((one) => !changed.includes(one))
    .map((one) => [one, stored.spec[one]] as const);
  const spec = { ...translated, ...Object.fromEntries(kept) };
  const spellings = changed.map((one) => [one, [guardOf(translated[one]?.rules ?? []), read(one)]] as const);
  return withSpellings(
    { ...stored, spec },
    'rules',
    new Map([...readSpellings(stored, 'rules'), ...spellings]),
  );
}
