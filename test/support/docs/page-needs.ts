import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { fillRootfs } from '../../../scripts/build-image.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import type { TestCluster } from '../cluster.ts';
import { startImageServer } from '../image-server.ts';
import { applyImage } from '../instances.ts';
import { furnish } from '../old-hosts/furnish.ts';
import { joinAll } from '../old-hosts/lxd-cluster.ts';
import { startOldDaemon, type OldDaemon } from '../old-hosts/old-daemon.ts';
import type { OldKind } from '../old-hosts/old-programs.ts';
import { busyboxLayer, startRegistry } from '../registry.ts';

export interface Stage {
  readonly cluster: TestCluster;
  /** Ends what is put on it, before the cluster goes. */
  readonly started: AsyncDisposableStack;
  /** What the reader's PATH begins with. */
  readonly programFolders: string[];
}

/** What a page can ask for with `<!-- needs: … -->`, besides "3 members". */
export const pageNeeds: ReadonlyMap<string, (stage: Stage) => Promise<void>> = new Map([
  ['image busybox', ({ cluster }: Stage) => applyImage(cluster)],
  ['remote docker', serveRegistry],
  ['remote images', serveImages],
  ['LXD', (stage: Stage) => startOldCluster(stage, 'lxd', '10.200.0.1/24')],
  ['Incus', (stage: Stage) => startOldCluster(stage, 'incus', '10.201.0.1/24')],
]);

/** No test reaches the public remote: its `debian/13` is busybox here. */
async function serveImages({ cluster, started }: Stage): Promise<void> {
  const tree = path.join(cluster.directory, 'remote');
  await mkdir(tree);
  await fillRootfs(path.join(tree, 'rootfs'));
  await writeFile(path.join(tree, 'metadata.yaml'), 'architecture: x86_64\ncreation_date: 1\n');
  const server = await startImageServer(tree, `${describeNetwork(cluster.lab.spec)}.1`, 'debian/13');
  started.defer(() => server.close());
  await redirectRemote(cluster, 'images', server.url);
}

/** Its `nginx` is the web server of busybox. */
async function serveRegistry({ cluster, started }: Stage): Promise<void> {
  const registry = await startRegistry(`${describeNetwork(cluster.lab.spec)}.1`);
  started.defer(() => registry.close());
  const programs = ['ps', 'head'].map((name) => ({ name: `bin/${name}`, symlink: 'busybox' }));
  const config = { Cmd: ['sh', '-c', 'trap exit TERM; httpd -f -p 80 & wait'], Env: ['PATH=/bin'] };
  registry.push('nginx:latest', { layers: [[...busyboxLayer(), ...programs]], config });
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

/** On n1 and n2. */
async function startOldCluster(stage: Stage, kind: OldKind, bridgeAddress: string): Promise<void> {
  const daemons: OldDaemon[] = [];
  for (const index of [1, 2])
    daemons.push(stage.started.use(await startOldDaemon(kind, stage.cluster.lab.member(index))));
  await joinAll(daemons);
  await furnish(daemons, bridgeAddress);
  stage.programFolders.push(path.dirname(daemons[0]?.clientProgram ?? ''));
}
