import { freemem, totalmem } from 'node:os';
import type { HostResources } from '../../../api/cluster/host-resources.ts';
import { members, networks, storagePools } from '../../../api/generated/resources.ts';
import { resourcePath } from '../../../api/resource.ts';
import { isSharedDriver } from '../../../api/storage/is-shared-driver.ts';
import { storeApiCertificate } from '../../../membership/client/api-certificate-secret.ts';
import { coversHost, readCertificateChain } from '../../../membership/client/certificate-chain.ts';
import { requestOnce } from '../../../runtime/request.ts';
import type { Call, RouteGroup } from '../../call.ts';
import { getObject, listIfAllowed } from '../../objects.ts';
import { LxdError, syncResponse, type Reply } from '../../reply.ts';
import { groupRoutes } from './groups.ts';
import { createJoinToken, joinTokens } from './join-tokens.ts';
import { memberRoutes } from './members.ts';

const lookMs = 70_000;

export const clusterRoutes: RouteGroup = {
  extensions: [
    ...[
      'clustering',
      'clustering_roles',
      'clustering_edit_roles',
      'clustering_architecture',
      'clustering_failure_domains',
      'clustering_restore_skip_mode',
      'clustering_evacuation_force',
    ],
    ...[
      'clustering_description',
      'clustering_config',
      'clustering_groups',
      'clustering_join_token',
      'clustering_evacuation',
    ],
    ...['clustering_evacuation_mode', 'clustering_update_cert', 'resources', 'resources_v2'],
  ],
  routes: [
    { method: 'GET', path: '/cluster', handle: showCluster },
    { method: 'PUT', path: '/cluster/certificate', handle: updateCertificate },
    { method: 'POST', path: '/cluster/members', handle: createJoinToken },
    ...memberRoutes,
    ...groupRoutes,
    { method: 'GET', path: '/resources', handle: showResources },
  ],
  tokens: joinTokens,
};

/** `member_config` lists the source of each local pool, and the keys of networks that some member has set. */
async function showCluster(call: Call): Promise<Reply> {
  const ask = (entity: string, name: string, key: string) => ({
    entity,
    name,
    key,
    value: '',
    description: `"${key}" property for ${entity.replace('-', ' ')} "${name}"`,
  });
  const ofPools = ((await listIfAllowed(call, storagePools)) ?? [])
    .filter(({ spec }) => !isSharedDriver(spec.driver))
    .map(({ metadata }) => ask('storage-pool', metadata.name, 'source'));
  const ofNetworks = ((await listIfAllowed(call, networks)) ?? []).flatMap(
    ({ metadata: { name }, spec: { members: parts = [] } }) => [
      ...(parts.some(({ parent }) => parent !== undefined) ? [ask('network', name, 'parent')] : []),
      ...(parts.some((part) => part.externalInterfaces !== undefined)
        ? [ask('network', name, 'bridge.external_interfaces')]
        : []),
    ],
  );
  return syncResponse({
    server_name: call.server.memberName,
    enabled: true,
    member_config: [...ofPools, ...ofNetworks],
  });
}

/** A remote client pins the new certificate, so it would be locked out if the members did not serve that at its address. */
async function updateCertificate(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const certPem = body.text('cluster_certificate') ?? '';
  const keyPem = body.text('cluster_certificate_key') ?? '';
  body.finish();
  const chain = readCertificateChain(certPem, keyPem, call.clock.now());
  if ('problem' in chain) throw new LxdError(400, `Invalid certificate: ${chain.problem}`);
  const host = URL.parse(`https://${call.request.headers.host ?? ''}`)?.hostname ?? '';
  if (call.caller.protocol === 'tls' && !coversHost(chain, host))
    throw new LxdError(400, `The certificate does not cover ${host}, which this client connects to`);
  await storeApiCertificate(call.clusterApi, { certPem, keyPem }, call.signal);
  return syncResponse();
}

/** Shows only the resources that a member reports: totals, and its disks. */
async function showResources(call: Call): Promise<Reply> {
  const { metadata, status } = await getObject(
    call,
    members,
    call.target ?? call.server.memberName,
    'Cluster member',
  );
  const path = `${resourcePath(members, metadata)}/resources`;
  const host = await requestOnce<HostResources>(call.endpoint, { method: 'GET', path }, lookMs, call.signal);
  const disks = host.disks
    .filter(({ partOf }) => partOf === undefined)
    .map(({ path: device, model, type, sizeBytes: size, serial, isRemovable: removable }) => ({
      id: device.replace('/dev/', ''),
      model,
      type,
      size,
      serial,
      removable,
      partitions: [],
    }));
  return syncResponse({
    cpu: { architecture: status?.architecture ?? '', sockets: [], total: status?.capacity?.cpus ?? 0 },
    memory: {
      total: status?.capacity?.memoryBytes ?? 0,
      ...(metadata.name === call.server.memberName && { used: totalmem() - freemem() }),
    },
    storage: { disks, total: disks.length },
  });
}
