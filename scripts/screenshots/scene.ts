import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { kubectlPath } from '../../test/support/cluster.ts';
import { buildList } from '../../test/support/workloads/instances.ts';
import { tryCommand } from '../lab/run-command.ts';

const demo = path.join(import.meta.dirname, '..', '..', 'manifests', 'demo');

function build(kind: string, name: string, spec: object, labels = {}): object {
  return { apiVersion: 'muster.dev/v1alpha1', kind, metadata: { name, labels }, spec };
}

function buildInstance(name: string, app: string, spec: object = {}): object {
  return build('Instance', name, { image: 'busybox', ...spec }, { app });
}

const objects = [
  buildInstance('db', 'shop', { description: 'Orders and stock', resources: { cpus: 2, memory: '1GiB' } }),
  ...['cache', 'queue', 'worker-1', 'worker-2'].map((name) =>
    buildInstance(name, 'shop', { profiles: ['default', 'small'] }),
  ),
  buildInstance('staging', 'web', { running: false }),

  buildInstance('reports', 'shop', { resources: { memory: '512GiB' } }),
  build('StorageVolume', 'uploads', { pool: 'local', member: 'n1' }),
  build('Identity', 'ana', { groups: ['ops'] }),
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: 'ops' },
    subjects: [{ kind: 'Group', name: 'ops' }],
    roleRef: { kind: 'ClusterRole', name: 'muster:operator' },
  },
];
// Bursts of different lengths, so that the charts have something to show.
const work =
  'while :; do dd if=/dev/urandom of=/root/load bs=1M count=$((RANDOM % 40)) conv=fsync; ping -c $((RANDOM % 30 + 1)) -s 9000 db; sleep 20; done';

/** The demo, and what else a cluster in use has: something stopped, something wrong, snapshots, a person. */
export async function setScene(env: NodeJS.ProcessEnv, directory: string): Promise<void> {
  const kubectl = async (args: readonly string[], input = ''): Promise<void> => {
    const { code, stderr } = await tryCommand(kubectlPath, args, { env, input, timeoutMs: 200_000 });
    if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}`);
  };
  const apply = (all: readonly object[]) => kubectl(['apply', '-f', '-'], JSON.stringify(buildList(all)));
  for (const [member, failureDomain] of Object.entries({ n1: 'rack-a', n2: 'rack-a', n3: 'rack-b' }))
    await kubectl([
      'patch',
      'member',
      member,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { failureDomain } }),
    ]);
  await kubectl(['apply', '-f', demo]);
  await apply(objects);
  await kubectl(['wait', '--for=condition=Ready', '--timeout=180s', 'instance/db', 'instance/web-1']);
  await apply(
    ['before-upgrade', 'nightly'].map((name) =>
      build('Snapshot', `db.${name}`, { of: { kind: 'Instance', name: 'db' } }),
    ),
  );
  for (const memory of ['128MiB', '256MiB']) {
    const template = { spec: { image: 'busybox', resources: { memory } } };
    await apply([build('InstanceSet', 'shop', { replicas: 2, template })]);
    await kubectl([
      'wait',
      '--for=jsonpath={.status.updatedReplicas}=2',
      '--timeout=180s',
      'instanceset/shop',
    ]);
    await kubectl(['wait', '--for=condition=Ready', '--timeout=180s', 'instanceset/shop']);
  }
  const to = path.join(directory, 'backups');
  await mkdir(to);
  const selector = { matchLabels: { backup: 'yes' } };
  await kubectl(['label', 'instance', 'db', 'cache', 'backup=yes']);
  await apply([
    build('BackupSchedule', 'nightly', {
      to,
      member: 'n1',
      encryption: 'None',
      schedule: '0 3 * * *',
      selector,
      run: '1',
    }),
  ]);
  const inTeam = { name: 'limits', namespace: 'team' };
  await kubectl(['create', 'namespace', 'team']);
  await apply([
    build('Operation', 'copy', {
      action: 'Copy',
      of: { kind: 'Instance', name: 'staging' },
      to: { name: 'staging-2' },
    }),
    {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: inTeam,
      spec: { hard: { cpu: '8', memory: '16Gi' } },
    },
    { ...build('Restriction', 'default', { snapshots: true }), metadata: { ...inTeam, name: 'default' } },
  ]);
  await kubectl(['exec', 'web-1', '--', 'sh', '-c', `setsid sh -c '${work}' >/dev/null 2>&1 </dev/null &`]);
}
