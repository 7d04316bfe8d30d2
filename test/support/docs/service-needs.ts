import path from 'node:path';

import { startMember, stopMember } from '../../../scripts/lab/member-process.ts';
import type { Lab } from '../../../scripts/lab/lab.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { readBucketAccess } from '../../../src/backup/open-backup-store.ts';
import { startCeph } from '../ceph/ceph.ts';
import { changeAcme } from '../clusters/acme-cluster.ts';
import { startGanesha } from '../nfs/ganesha.ts';
import { installNfsClient } from '../nfs/nfs-cluster.ts';
import { startFaultyBucket } from '../servers/faulty-bucket.ts';
import { startGitServer } from '../servers/git-server.ts';
import { createLockingBucket } from '../servers/locking-bucket.ts';
import { startPebble } from '../servers/pebble.ts';
import { WebhookServer } from '../servers/webhook-server.ts';
import type { Stage } from './stage.ts';

/** With the file system "files". Members find it in an /etc/ceph that they alone see. */
export async function serveCeph({ cluster: { lab }, lasting, variables }: Stage): Promise<void> {
  const address = `${describeNetwork(lab.spec)}.1`;
  const ceph = await startCeph({ name: lab.spec.name, address, osds: 1, hasFileSystem: true });
  lasting.defer(() => ceph.remove());
  variables['CEPH_CONF'] = ceph.configFile;
  const script = 'mount --bind "$0" /etc/ceph && exec "$@"';
  const launcher = ['unshare', '--mount', 'sh', '-c', script, path.dirname(ceph.configFile)];
  await restartMembers(lab, launcher);
}

/** The server NAS exports /export. */
export async function serveNfs({ cluster: { lab }, lasting, variables }: Stage): Promise<void> {
  const address = `${describeNetwork(lab.spec)}.1`;
  const { directory, launcher } = await installNfsClient(lasting, lab.spec.name);
  lasting.adopt(await startGanesha({ directory, address, port: 2049, leaseSeconds: 60 }), (one) =>
    one.stop(),
  );
  variables['NAS'] = address;
  await restartMembers(lab, launcher);
}

/** PLACE is in a bucket with Object Lock. */
export async function serveLockingBucket({ cluster, started, variables }: Stage): Promise<void> {
  const address = `${describeNetwork(cluster.lab.spec)}.1`;
  const bucket = started.use(await startFaultyBucket(path.join(cluster.directory, 'minio'), address));
  Object.assign(variables, bucket.variables);
  variables['PLACE'] = await createLockingBucket(bucket.place, 'locked', readBucketAccess(bucket.variables));
}

async function restartMembers(lab: Lab, launcher: readonly string[]): Promise<void> {
  const members = await lab.listMembers();
  for (const member of members) await stopMember(member);
  for (const member of members) await startMember(member, [], { launcher });
  for (const member of members) await waitUntilServing(member);
}

/** An empty repository at REPOSITORY, which serves what is committed in the directory REPOSITORY_DIR. */
export async function serveWebhook({ cluster, started, variables }: Stage): Promise<void> {
  variables['WEBHOOK'] = started.use(await WebhookServer.start(`${describeNetwork(cluster.lab.spec)}.1`)).url;
}

export async function serveGit({ cluster, started, variables }: Stage): Promise<void> {
  const server = started.use(await startGitServer({ host: `${describeNetwork(cluster.lab.spec)}.1` }));
  const { directory, url } = await server.create('shop');
  Object.assign(variables, { REPOSITORY: url, REPOSITORY_DIR: directory });
  const patch = JSON.stringify({ spec: { gitServers: [server.url] } });
  await cluster.kubectl(['patch', 'cluster', 'cluster', '--type=merge', '-p', patch]);
}

/** It stands where Let's Encrypt would, and finds api.example.com at the first member. */
export async function servePebble({ cluster, started }: Stage): Promise<void> {
  const host = cluster.lab.member(1);
  const pebble = started.use(
    await startPebble({ host, directory: cluster.directory, validitySeconds: 86_400 }),
  );
  await pebble.resolve('api.example.com', host);
  const { caBundle, directoryURL } = pebble.settings;
  await changeAcme(cluster, { caBundle, directoryURL });
}
