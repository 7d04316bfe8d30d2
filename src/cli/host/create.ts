import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { findNameProblem } from '../../api/cluster/member-name.ts';
import { members } from '../../api/generated/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { provisionHost, type ProvisionHostDeps } from './provision-host.ts';
import {
  beginClusterBootstrap,
  createBootstrapGoal,
  endClusterBootstrap,
  readClusterBootstrap,
} from './founding.ts';
import { createRecord, listRecords, type HostRecord } from './host-record.ts';
import type { HostProvider, HostState } from './host-provider.ts';
import { createJoinGoal } from './join-goal.ts';
import { maasMachineAnnotation, storeMaasServer } from './maas/maas-server.ts';
import {
  findMaasServer,
  requireSameHostProvider,
  withHostProvider,
  type HostProviderFlags,
} from './open-source.ts';
import { readInstallation, type InstallFlags, type Installation } from './read-installation.ts';
import { getMember } from '../cluster/shared/member-access.ts';
import { maxTimeoutMs } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { refreshKubeconfig } from '../kubeconfig.ts';

interface CreateFlags extends HostProviderFlags, InstallFlags {
  /** The path for the kubeconfig of the cluster that the hosts bootstrap. */
  readonly newCluster?: string;
  readonly timeout: number;
  readonly keepFailed?: true;
}

interface Making extends ProvisionHostDeps {
  readonly installation: Installation;
}

/** Creates hosts that join the cluster, or bootstrap a new one. A second run resumes with the existing hosts. */
export async function createHosts(given: readonly string[], flags: CreateFlags): Promise<void> {
  const names = [...new Set(given)];
  const problem = names.map(findNameProblem).find(Boolean);
  if (problem !== undefined) throw new UsageError(problem);
  const installation = await readInstallation(flags);
  const { newCluster } = flags;
  await withHostProvider(flags, async (source) => {
    const making = {
      source,
      installation,
      clock: systemClock,
      report: console.error,
      endMs: systemClock.now() + flags.timeout * 1_000,
      keepsFailed: flags.keepFailed === true,
    };
    if (newCluster !== undefined) await foundCluster(newCluster, names[0] ?? '', making, flags);
    const failed = await withCluster(
      newCluster ?? flags.kubeconfig,
      (connection) => joinAll(connection, names, making),
      maxTimeoutMs,
    );
    if (newCluster !== undefined) await refreshKubeconfig({ kubeconfig: newCluster });
    if (failed.length > 0)
      throw new Error(`of ${names.length} hosts, these did not join: ${failed.join(', ')}`);
  });
  if (newCluster !== undefined)
    console.error(`The cluster is ready: muster --kubeconfig ${newCluster} cluster list`);
}

async function foundCluster(
  kubeconfig: string,
  name: string,
  making: Making,
  flags: CreateFlags,
): Promise<void> {
  const begun = await readClusterBootstrap(kubeconfig);
  if (begun === undefined && existsSync(kubeconfig)) return requireFounded(kubeconfig, name);
  const founding = begun ?? (await beginClusterBootstrap(kubeconfig, buildRecord(name, making.source)));
  const { host } = founding;
  if (host.name !== name)
    throw new UsageError(
      `the cluster of ${kubeconfig} is being bootstrapped by ${host.name}; list that host first`,
    );
  requireSameHostProvider(host, making.source);
  if (
    (await provisionHost(host, createBootstrapGoal(kubeconfig, founding, making.installation), making)) ===
    undefined
  )
    throw new Error(`${name} has not bootstrapped the cluster`);
  await withCluster(kubeconfig, async (connection) => {
    // The new cluster needs the MAAS credentials to release its hosts later.
    if (flags.from === 'maas')
      await storeMaasServer(connection.clusterApi, await findMaasServer(flags), connection.signal);
    if (!(await listRecords(connection)).some(({ claim }) => claim === host.claim))
      await createRecord(connection, host);
  });
  await endClusterBootstrap(kubeconfig);
}

/** An existing kubeconfig must be from an earlier run with this host. Anything else is a mistake. */
async function requireFounded(kubeconfig: string, name: string): Promise<void> {
  const refuse = (cause?: unknown): never => {
    throw new UsageError(
      `${kubeconfig} already exists, and does not belong to a cluster with the host ${name}; choose another file`,
      { cause },
    );
  };
  const records = await withCluster(kubeconfig, listRecords).catch(refuse);
  if (!records.some((record) => record.name === name)) refuse();
}

/** Returns the names of the hosts that failed to join. */
async function joinAll(
  connection: ClusterConnection,
  names: readonly string[],
  making: Making,
): Promise<readonly string[]> {
  const hosts = await claimNames(connection, names, making.source);
  const outcomes = await Promise.all(
    hosts.map(async (host) => {
      const state = await provisionHost(host, createJoinGoal(connection, host, making.installation), making);
      if (state === undefined) return [host.name];
      making.report(`${host.name}: joined at ${await describeMember(connection, host, state)}`);
      return [];
    }),
  );
  return outcomes.flat();
}

/** Checks all names before it writes anything. */
async function claimNames(
  connection: ClusterConnection,
  names: readonly string[],
  source: HostProvider,
): Promise<readonly HostRecord[]> {
  const { clusterApi, signal } = connection;
  const known = new Map((await listRecords(connection)).map((record) => [record.name, record]));
  for (const name of names) {
    const record = known.get(name);
    if (record !== undefined) requireSameHostProvider(record, source);
    else if ((await clusterApi.get(members, { name }, signal)) !== undefined)
      throw new UsageError(
        `the cluster already has a member ${name} that this command did not create; choose another name`,
      );
  }
  const hosts = names.map((name) => known.get(name) ?? buildRecord(name, source));
  for (const host of hosts) if (!known.has(host.name)) await createRecord(connection, host);
  return hosts;
}

function buildRecord(name: string, { where }: HostProvider): HostRecord {
  return { name, claim: randomUUID(), ...where };
}

/** Copies the source's facts into the Member, without overriding a user's choice. Returns the member's address. */
async function describeMember(
  { clusterApi, signal }: ClusterConnection,
  { name }: HostRecord,
  { failureDomain, maasMachine }: HostState,
): Promise<string> {
  const { spec } = await getMember(clusterApi, name, signal);
  const patch = {
    ...(maasMachine !== undefined && { metadata: { annotations: { [maasMachineAnnotation]: maasMachine } } }),
    ...((spec.failureDomain ?? 'default') === 'default' && { spec: { failureDomain } }),
  };
  await clusterApi.mergePatch(members, { name }, patch, {}, signal);
  return spec.address;
}
