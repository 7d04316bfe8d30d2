import assert from 'node:assert/strict';
import { symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub, describeNetwork } from '../../../scripts/lab/spec.ts';
import { namespaces } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { clusterLinks, instanceSets } from '../../../src/api/generated/resources.ts';
import { failoverCondition, failoverTargetAnnotation } from '../../../src/api/link/failover.ts';
import {
  readReplicaState,
  replicaClusterAnnotation,
  replicaModeLabel,
  type ReplicaMode,
} from '../../../src/api/link/replica.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import type { TestCluster } from '../cluster.ts';
import {
  useLinkedClusters,
  type LinkedClusters,
  type LinkedClustersOptions,
} from '../clusters/linked-clusters.ts';
import { eventually } from '../eventually.ts';
import { startGitServer, type GitFiles, type GitServer } from '../servers/git-server.ts';
import { cutPowerWhenFenced } from '../workloads/fence-plug.ts';
import { buildImage } from '../workloads/instances.ts';
import { runInside } from '../workloads/moves.ts';
import { untilStates } from '../workloads/replication.ts';
import { push, runFromGit, type DeclaredSite } from './declared-site.ts';
import {
  build,
  buildDeclaredSet,
  buildNamespace,
  buildRepositories,
  buildSite,
  database,
  rbacVersion,
  toFiles,
} from './site-manifests.ts';

type SiteName = 'a' | 'b';

export interface TwoSitesOptions extends LinkedClustersOptions {
  /** Starts another tool than Muster's Git for `b`. */
  readonly startStandby?: (
    cluster: TestCluster,
    repository: { readonly url: string; readonly directory: string },
  ) => Promise<DeclaredSite>;
}

/** Two clusters that run from Git. Each has a directory named after it, and both apply `shop`. */
export interface TwoSites extends LinkedClusters {
  readonly sites: Readonly<Record<SiteName, DeclaredSite>>;
  push(files: GitFiles): Promise<unknown>;
  untilArmed(): Promise<void>;
  /** Cuts the link, and powers `a` off when its fence device says so. */
  losePrimary(): Promise<void>;
  powerOnPrimary(): Promise<void>;
}

const otherOf = { a: 'b', b: 'a' } as const;

/** The file of a site's Namespace. As the leader, `a` names its heir. */
export function declareMode(site: SiteName, mode: ReplicaMode): GitFiles {
  const heir = site === 'a' && mode === 'leader' && { [failoverTargetAnnotation]: 'b' };
  const annotations = { [replicaClusterAnnotation]: otherOf[site], ...heir };
  return toFiles(site, { namespace: buildNamespace({ labels: { [replicaModeLabel]: mode }, annotations }) });
}

export async function readMode(cluster: TestCluster): Promise<ReplicaMode | undefined> {
  return readReplicaState(await cluster.get(namespaces, 'default')).mode;
}

/** Waits until just these instances run and their set is complete. Checks the note on each disk, and leaves the next one. */
export async function checkService(
  cluster: TestCluster,
  names: readonly string[],
  notes: { readonly found?: string; readonly left: string },
): Promise<void> {
  await untilStates(cluster, Object.fromEntries(names.map((name) => [name, 'Running'])));
  await eventually('a complete set', 60_000, async () => {
    const { spec, status } = await cluster.get(instanceSets, 'web');
    assert.equal(status?.readyReplicas, spec.replicas, JSON.stringify(status?.conditions));
  });
  for (const [name, file] of [
    ['db', '/note'],
    ['db', '/data/note'],
    ['web-0', '/note'],
  ] as const) {
    const found = await runInside(
      cluster,
      name,
      `cat ${file} 2>/dev/null || :; printf ${notes.left} >${file}`,
    );
    assert.equal(found, notes.found ?? '', `${name}:${file}`);
  }
}

export function useTwoSites({ startStandby, ...options }: TwoSitesOptions): () => TwoSites {
  const started = new AsyncDisposableStack();
  after(() => started.disposeAsync()); // before the clusters go
  const open = useLinkedClusters(options);
  let two: TwoSites;
  before(async () => {
    const { a, b } = open();
    const serve = async ({ lab }: TestCluster) =>
      started.use(await startGitServer({ host: `${describeNetwork(lab.spec)}.1` }));
    // One repository, which each site reaches on its own wire.
    const servers = { a: await serve(a), b: await serve(b) };
    const repository = await servers.a.create('fleet');
    await symlink(repository.directory, path.join(servers.b.root, 'fleet'));
    // Debian's fence_dummy keeps the state of its plug in a file.
    const plug = path.join(b.directory, 'plug');
    await writeFile(plug, 'on');
    await repository.commit({
      ...toFiles('a', {
        ...(await buildLinkedSite(a, 'a', servers.a)),
        ...buildRepositories(repository.url, ['a', 'shop']),
        ...primary,
      }),
      ...toFiles('b', {
        ...(await buildLinkedSite(b, 'b', servers.b)),
        ...(startStandby === undefined && buildRepositories(`${servers.b.url}fleet`, ['b', 'shop'])),
        ...buildStandby(plug),
      }),
      ...declareMode('a', 'leader'),
      ...declareMode('b', 'standby'),
      ...toFiles('shop', { ...database, image: buildImage('busybox'), web: buildDeclaredSet('web', 1) }),
    });
    // The standby must have its mode before it applies the shared directory.
    await b.kubectl(['apply', '--server-side', '-f', path.join(repository.directory, 'b/namespace.json')]);
    const [siteA, siteB] = await Promise.all([
      runFromGit(a.kubectlEnv, repository, ['a', 'shop']).then((site) => started.use(site)),
      (
        startStandby?.(b, { ...repository, url: `${servers.b.url}fleet` }) ??
        runFromGit(b.kubectlEnv, repository, ['b', 'shop'])
      ).then((site) => started.use(site)),
    ]);
    const wire = (state: string) =>
      runCommand('ip', ['-n', describeHub(a.lab.spec).namespace, 'link', 'set', 'other', state]);
    two = {
      a,
      b,
      sites: { a: siteA, b: siteB },
      push: (files) => push(repository, [siteA, siteB], files),
      untilArmed: () =>
        eventually('an armed failover', 90_000, async () => {
          const said = findCondition((await b.get(clusterLinks, 'a')).status, failoverCondition);
          assert.equal(said?.reason, 'Armed', said?.message);
        }),
      async losePrimary() {
        await wire('down');
        await cutPowerWhenFenced(a, plug);
      },
      async powerOnPrimary() {
        await writeFile(plug, 'on');
        await a.lab.start(a.lab.member(1));
        await wire('up');
      },
    };
  });
  return () => two;
}

async function buildLinkedSite({ lab }: TestCluster, site: SiteName, { url }: GitServer) {
  const apiGroup = 'rbac.authorization.k8s.io';
  return {
    ...buildSite({ members: await lab.listMembers(), gitServer: url }),
    peer: {
      apiVersion: rbacVersion,
      kind: 'RoleBinding',
      metadata: { name: 'peer', namespace: 'default' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'muster:link-peer' },
      subjects: [{ apiGroup, kind: 'User', name: `system:link:${otherOf[site]}` }],
    },
  };
}

const primary = {
  link: build('ClusterLink', 'b', { type: 'bidirectional' }),
  replicator: build('Replicator', 'safe', { cluster: 'b', schedule: '@yearly' }, 'default'),
};

function buildStandby(plug: string) {
  const fence = { remote: { cluster: 'a', member: 'n1' }, agent: 'fence_dummy', secretName: 'pdu' };
  return {
    link: build('ClusterLink', 'a', { type: 'bidirectional', failover: { afterSeconds: 30 } }),
    // The wait is the time that the test has to power the host off.
    pdu: build('FenceDevice', 'pdu', { ...fence, options: { power_wait: '10', power_timeout: '2' } }),
    plug: {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'pdu', namespace: systemNamespace },
      data: { status_file: Buffer.from(plug).toString('base64') },
    },
  };
}
