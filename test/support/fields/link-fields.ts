import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import { clusterLinks, fenceDevices, instances, members } from '../../../src/api/generated/resources.ts';
import { failoverCondition } from '../../../src/api/link/failover.ts';
import { linkProxyPath } from '../../../src/api/link/link.ts';
import { replicatedAtAnnotation } from '../../../src/api/link/replica.ts';
import { fingerprintOf } from '../../../src/membership/pki/keys.ts';
import { runMuster } from '../clients/run-muster.ts';
import { declareLink, issueLinkToken } from '../clusters/linked-clusters.ts';
import { createKey } from '../clusters/pre-shared-keys.ts';
import { applyImage, applyInstances } from '../workloads/instances.ts';
import { letIn } from '../workloads/replication.ts';
import type { Subject, World } from './field-case.ts';
import {
  applyAsGit,
  ask,
  create,
  createSecret,
  describeCondition,
  inDefault,
  remove,
  signal,
} from './world.ts';

/** This cluster has the active link `b`, and the other one has `a`. */
interface Linked extends World {
  readonly other: World;
  readonly remote: string;
  readonly fingerprint: string;
}

function findOther(world: World): Linked {
  const { other } = world;
  assert(other !== undefined);
  return {
    ...world,
    other,
    remote: other.cluster.lab.member(1).address,
    fingerprint: fingerprintOf(other.endpoint.caPem),
  };
}

const readLink =
  (name: string, type = 'Ready') =>
  async ({ api }: World) => {
    const link = await api.get(clusterLinks, { name }, signal);
    return link === undefined ? 'absent' : describeCondition(link, type);
  };
const forms = (name: string) => ({ observe: readLink(name), before: /^absent/, after: /^Active/ });
const show = ({ cluster }: World): Promise<string> => runMuster(cluster, ['cluster', 'link', 'show', 'b']);
const otherPort = ({ remote }: Linked, port: number): string[] => [remote.replace(/\d+$/, `${port}`)];

/** Sends a request of the other cluster to this one. */
async function askAsOther({ other }: Linked, target: string, body?: object): Promise<string> {
  const answer = await ask(other, linkProxyPath('a') + target, body && { method: 'POST', body });
  return `${answer.status} ${answer.body}`;
}

const incoming = {
  apiVersion: instances.apiVersion,
  kind: instances.kind,
  metadata: { name: 'incoming' },
  spec: { type: 'virtual-machine', hold: 'move', live: { step: 'Receive' } },
};

export const linkFields: Subject<Linked> = {
  title: 'a link',
  kind: 'ClusterLink',
  name: 'b',
  async prepare(world) {
    await letIn(world.cluster, 'b');
    await world.cluster.kubectl([
      'create',
      'clusterrolebinding',
      'friends',
      '--clusterrole=cluster-admin',
      '--group=friends',
    ]);
    world.cleanUp.defer(async () => {
      for (const name of ['offered', 'open']) await remove(world, clusterLinks, { name });
    });
    return findOther(world);
  },
  cases: [
    {
      field: 'description',
      good: { value: 'the annex', observe: show, before: /^(?!.*the annex)/s, after: /the annex/ },
    },
    {
      field: 'config.*',
      good: { value: 'ann', observe: show, before: /^(?!.*user\.note)/s, after: /user\.note: ann/ },
    },
    {
      field: 'groups',
      good: {
        value: ['friends'],
        observe: (linked) => askAsOther(linked, '/api/v1/namespaces/muster-system/configmaps'),
        before: /^403/,
        after: /^200/,
      },
    },
    {
      field: 'liveMoves',
      good: {
        value: true,
        observe: (linked) =>
          askAsOther(
            linked,
            `/apis/${instances.apiVersion}/namespaces/default/instances?dryRun=All`,
            incoming,
          ),
        before: /requires spec\.liveMoves/,
        after: /^201/,
      },
    },
    {
      field: 'addresses',
      arrange: (linked) =>
        applyAsGit(
          linked.other,
          members,
          { name: 'n1' },
          { address: linked.remote, clientAddresses: ['0.0.0.0:9443'] },
        ),
      good: {
        value: (linked) => otherPort(linked, 9443),
        observe: async ({ cluster }) => (await cluster.get(clusterLinks, 'b')).status?.members,
        before: /:8443.*Active/,
        after: /^(?!.*:8443).*:9443.*Active/,
      },
      bad: [{ value: (linked) => otherPort(linked, 1), problem: /no member of the other cluster answers/ }],
    },
    { field: 'failover.afterSeconds', bad: [{ value: 30, problem: /no local standby namespace/ }] },
    { field: 'type', bad: [{ value: 'inbound', refused: /type of a link cannot be changed/ }] },
    { field: 'tokenSecret', bad: [{ value: 'another', refused: /tokenSecret cannot be changed/ }] },
    { field: 'preSharedKeySecret', bad: [{ value: 'another', refused: /cannot be added or removed/ }] },
    {
      field: 'type',
      name: 'public',
      base: 'absent',
      good: {
        value: 'public',
        alongside: ({ remote, fingerprint }) => ({ addresses: [remote], fingerprint }),
        ...forms('public'),
      },
    },
    {
      field: 'fingerprint',
      name: 'open',
      base: ({ remote }) => ({ type: 'public', addresses: [remote] }),
      unhealthy: 'base',
      good: {
        value: ({ fingerprint }) => fingerprint,
        observe: readLink('open'),
        before: /^Unconfirmed/,
        after: /^Active/,
      },
      bad: [{ value: '0'.repeat(64), problem: /does not match spec\.fingerprint/ }],
    },
    {
      field: 'tokenSecret',
      name: 'taken',
      base: 'absent',
      arrange: async (linked) =>
        createSecret(linked, 'token', {
          token: await issueLinkToken({ api: linked.other.api, name: 'taken' }),
        }),
      good: { value: 'token', ...forms('taken') },
      bad: [{ value: 'absent', problem: /Secret .*absent/ }],
    },
    {
      field: 'preSharedKeySecret',
      name: 'keyed',
      base: 'absent',
      async arrange(linked) {
        const key = createKey();
        await createSecret(linked, 'key', { key });
        await declareLink({ api: linked.other.api, name: 'keyed' }, key);
      },
      good: { value: 'key', alongside: ({ remote }) => ({ addresses: [remote] }), ...forms('keyed') },
      bad: [{ value: 'absent', problem: /Secret .*absent/ }],
    },
    {
      field: 'tokenExpiry',
      name: 'offered',
      unhealthy: 'always',
      good: {
        value: '2d',
        async observe(linked) {
          const [until = ''] = /\d{4}-\S+Z/.exec(await readLink('offered')(linked)) ?? [];
          return `${Math.round((Date.parse(until) - Date.now()) / 86_400_000)} days`;
        },
        before: /^15 days/,
        after: /^2 days/,
      },
      bad: [{ value: '1S', problem: /the token expired/ }],
    },
  ],
};

/** Makes this cluster the failover target of the other one, with a replica that is an hour old. */
async function arm(world: World): Promise<Linked> {
  const linked = findOther(world);
  const standby = world.cluster;
  const primary = linked.other.cluster;
  await Promise.all([letIn(standby, 'b'), letIn(primary, 'a'), applyImage(primary)]);
  await applyInstances(primary, ['web']);
  await runMuster(standby, ['project', 'demote-replica', 'default', '--from', 'b']);
  await runMuster(primary, ['project', 'promote-replica', 'default', '--heir', 'a']);
  const plug = path.join(standby.directory, 'plug');
  await writeFile(plug, 'on');
  await createSecret(world, 'pdu', { status_file: plug });
  const spec = { remote: { cluster: 'b', member: 'n1' }, agent: 'fence_dummy', secretName: 'pdu' };
  await create(world, fenceDevices, { name: 'pdu' }, { spec });
  await runMuster(primary, ['replicator', 'create', 'safe', 'cluster=a']);
  await runMuster(primary, ['replicator', 'run', 'safe']);
  const annotations = { [replicatedAtAnnotation]: formatTimestamp(Date.now() - 3_600_000) };
  await world.api.mergePatch(instances, inDefault('web'), { metadata: { annotations } }, {}, signal);
  return linked;
}

export const failoverFields: Subject<Linked> = {
  title: 'failover',
  kind: 'ClusterLink',
  name: 'b',
  base: { failover: { afterSeconds: 300 } },
  prepare: arm,
  cases: [
    {
      field: 'failover.afterSeconds',
      good: {
        value: 600,
        observe: readLink('b', failoverCondition),
        before: /^Armed.* 300 s/,
        after: /^Armed.* 600 s/,
      },
    },
    {
      field: 'failover.maxAgeSeconds',
      bad: [{ value: 60, problem: /has not been replicated within maxAgeSeconds/ }],
    },
    {
      field: 'failover.maxAgeSeconds',
      base: { failover: { maxAgeSeconds: 60 } },
      unhealthy: 'base',
      good: {
        value: 7_200,
        observe: readLink('b', failoverCondition),
        before: /^ReplicasTooOld/,
        after: /^Armed/,
      },
    },
  ],
};
