import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { fillRootfs } from '../../../scripts/build-image.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { importDatabaseImage } from '../workloads/database.ts';
import {
  addFastPool,
  addSpareHost,
  linkCheckout,
  moveToFirstHost,
  startLinkedCluster,
  startSecondCluster,
} from './host-needs.ts';
import {
  serveCeph,
  serveGit,
  serveLockingBucket,
  serveNfs,
  servePebble,
  serveWebhook,
} from './service-needs.ts';
import type { Stage } from './stage.ts';
import { findCondaTool } from '../clients/conda-tools.ts';
import type { TestCluster } from '../cluster.ts';
import { startImageServer } from '../servers/image-server.ts';
import { applyImage } from '../workloads/instances.ts';
import { furnish } from '../old-hosts/furnish.ts';
import { joinAll } from '../old-hosts/lxd-cluster.ts';
import { startOldDaemon, type OldDaemon } from '../old-hosts/old-daemon.ts';
import { lxdPrograms, type OldKind } from '../old-hosts/old-programs.ts';
import { busyboxLayer, login, startRegistry } from '../servers/registry.ts';

/** What a page can ask for with `<!-- needs: … -->`, besides "3 members". */
export const pageNeeds: ReadonlyMap<string, (stage: Stage) => Promise<void>> = new Map([
  ['image busybox', ({ cluster }: Stage) => applyImage(cluster)],
  ['image postgres', ({ cluster }: Stage) => importDatabaseImage(cluster)],
  ['pool fast', addFastPool],
  ['checkout', linkCheckout],
  ['prompt on n1', moveToFirstHost],
  ['spare host', addSpareHost],
  ['spare hosts', (stage: Stage) => addSpareHost(stage, 1).then(() => addSpareHost(stage))],
  ['second cluster', startSecondCluster],
  ['link', startLinkedCluster],
  ['Ceph', serveCeph],
  ['locking bucket', serveLockingBucket],
  ['NFS', serveNfs],
  ['Git server', serveGit],
  ['webhook', serveWebhook],
  ['Pebble', servePebble],
  ['conda tools', addCondaTools],
  ['remote docker', serveRegistry],
  ['remote images', serveImages],
  ['lxc', pointLxcAtMuster],
  ['LXD', (stage: Stage) => startOldCluster(stage, 'lxd', '10.200.0.1/24')],
  ['Incus', (stage: Stage) => startOldCluster(stage, 'incus', '10.201.0.1/24')],
]);

function addCondaTools({ programDirectories, variables }: Stage): Promise<void> {
  programDirectories.push(path.dirname(findCondaTool('bin/tofu')));
  // OpenTofu takes its providers from there, and asks no registry.
  variables['TF_CLI_ARGS_init'] = `-plugin-dir=${findCondaTool('plugins')}`;
  return Promise.resolve();
}

function pointLxcAtMuster({ cluster, directory, programDirectories, variables }: Stage): Promise<void> {
  programDirectories.push(lxdPrograms);
  variables['LXD_DIR'] = path.join(cluster.lab.member(1).dataDirectory, 'lxd');
  variables['LXD_CONF'] = path.join(directory, 'lxc');
  return Promise.resolve();
}

/** No test reaches the public remote: its images are busybox here. */
async function serveImages({ cluster, started }: Stage): Promise<void> {
  const tree = path.join(cluster.directory, 'remote');
  await mkdir(tree);
  await fillRootfs(path.join(tree, 'rootfs'));
  await writeFile(path.join(tree, 'metadata.yaml'), 'architecture: x86_64\ncreation_date: 1\n');
  const server = await startImageServer(
    tree,
    `${describeNetwork(cluster.lab.spec)}.1`,
    'debian/13,alpine/3.22,24.04',
  );
  started.defer(() => server.close());
  for (const remote of ['images', 'ubuntu']) await redirectRemote(cluster, remote, server.url);
}

/** Each of its images is the web server of busybox. `private/` takes the login in REGISTRY_USER and REGISTRY_PASSWORD. */
async function serveRegistry({ cluster, started, variables }: Stage): Promise<void> {
  const registry = await startRegistry(`${describeNetwork(cluster.lab.spec)}.1`);
  started.defer(() => registry.close());
  const programs = ['ps', 'head', 'date', 'sleep', 'hostname', 'mkdir'].map((name) => ({
    name: `bin/${name}`,
    symlink: 'busybox',
  }));
  const config = { Cmd: ['sh', '-c', 'trap exit TERM; httpd -f -p 80 & wait'], Env: ['PATH=/bin'] };
  Object.assign(variables, {
    REGISTRY: registry.url,
    REGISTRY_USER: login.username,
    REGISTRY_PASSWORD: login.password,
  });
  for (const name of ['nginx:latest', 'postgres:17', 'alpine:latest', 'busybox:latest', 'private/shop:2.1'])
    registry.push(name, { layers: [[...busyboxLayer(), ...programs]], config });
  await redirectRemote(cluster, 'docker', registry.url);
}

async function redirectRemote(cluster: TestCluster, name: string, url: string): Promise<void> {
  await cluster.kubectl([
    'patch',
    'imageremote',
    name,
    '--type=merge',
    '-p',
    JSON.stringify({ spec: { url } }),
  ]);
}

/** On every member. */
async function startOldCluster(stage: Stage, kind: OldKind, bridgeAddress: string): Promise<void> {
  const daemons: OldDaemon[] = [];
  for (const member of await stage.cluster.lab.listMembers())
    daemons.push(stage.started.use(await startOldDaemon(kind, member)));
  if (daemons.length > 1) await joinAll(daemons);
  stage.variables[`${kind.toUpperCase()}_DIR`] = daemons[0]?.directory ?? '';
  await furnish(daemons, bridgeAddress);
  stage.programDirectories.push(path.dirname(daemons[0]?.clientProgram ?? ''));
}
