import { symlink } from 'node:fs/promises';
import path from 'node:path';

import { ensureMemberNetwork } from '../../../scripts/lab/host-network.ts';
import { root } from '../../../scripts/root.ts';
import { runMuster } from '../clients/run-muster.ts';
import { startTestCluster, type TestCluster } from '../cluster.ts';
import { linkClusters, wireClusters } from '../clusters/linked-clusters.ts';
import { describeHost, type Stage } from './stage.ts';

export async function addFastPool({ cluster }: Stage): Promise<void> {
  await runMuster(cluster, ['storage', 'create', 'fast', 'btrfs', 'size=50GiB']);
}

/** The reader's directory has what pages name of the repository. */
export async function linkCheckout({ directory }: Stage): Promise<void> {
  for (const name of ['build', 'clients', 'examples', 'manifests', 'node_modules', 'scripts'])
    await symlink(path.join(root, name), path.join(directory, name));
}

export function moveToFirstHost({ cluster, places }: Stage): Promise<void> {
  const member = cluster.lab.member(1);
  const { launcher, variables } = describeHost(member);
  const KUBECONFIG = path.join(member.dataDirectory, 'admin.kubeconfig');
  places.set('here', { launcher, variables: { ...variables, KUBECONFIG } });
  return Promise.resolve();
}

/** The next one, or a later one, which is no member yet. */
export async function addSpareHost({ cluster: { lab }, places }: Stage, skipped = 0): Promise<void> {
  const host = lab.member((await lab.listMembers()).length + 1 + skipped);
  await ensureMemberNetwork(lab.spec, host);
  places.set(host.name, describeHost(host));
}

export async function startSecondCluster(stage: Stage): Promise<void> {
  await startRome(stage);
}

export async function startLinkedCluster(stage: Stage): Promise<void> {
  const second = await startRome(stage);
  await using paris = stage.cluster.openApi(1);
  await using rome = second.openApi(1);
  await linkClusters({ api: paris, name: 'rome' }, { api: rome, name: 'paris' });
}

/** It takes the next subnet. The first cluster is paris. */
async function startRome({ cluster, places, started }: Stage): Promise<TestCluster> {
  const { name } = cluster.lab.spec;
  const rome = await startTestCluster({ name: `${name}2`, members: 1 });
  started.defer(() => rome.remove());
  await wireClusters(cluster, rome);
  for (const [place, { kubectlEnv, lab }] of Object.entries({ here: cluster, paris: cluster, rome })) {
    const variables = {
      ...describeHost(lab.member(1)).variables,
      KUBECONFIG: kubectlEnv['KUBECONFIG'] ?? '',
    };
    places.set(place, { launcher: [], variables });
  }
  return rome;
}
