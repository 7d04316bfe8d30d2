import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { findCondition } from '../../../src/api/conditions.ts';
import { restorePoints, storageVolumes, backupRestores } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { createLxdClient } from '../lxd-api.ts';
import { buildList } from './instances.ts';

/** A namespace, and the tools of its manager. */
export interface Tenant {
  readonly namespace: string;
  /** A line is split at its spaces. */
  muster(line: string | readonly string[]): Promise<string>;
  /** Creates the objects as the manager. */
  create(objects: readonly object[]): Promise<string>;
}

/** Sets up a tenant as docs/how-to/tenants.md does, with the image busybox. */
export async function addTenant(cluster: TestCluster, namespace: string): Promise<Tenant> {
  const admin = (line: string): Promise<string> => runMuster(cluster, line.split(' '));
  const kubeconfig = path.join(cluster.directory, `${namespace}.kubeconfig`);
  await admin(`project create ${namespace}`);
  await writeFile(kubeconfig, await admin(`auth add ${namespace}`));
  await admin(`auth grant ${namespace} manager -n ${namespace}`);
  await cluster.kubectl([
    'config',
    'set-context',
    '--current',
    `--namespace=${namespace}`,
    `--kubeconfig=${kubeconfig}`,
  ]);
  const own = { kubectlEnv: { ...cluster.kubectlEnv, KUBECONFIG: kubeconfig } };
  const tenant: Tenant = {
    namespace,
    muster: (line) => runMuster(own, typeof line === 'string' ? line.split(' ') : line),
    create: (objects) =>
      cluster.kubectl(['create', '-n', namespace, `--as=${namespace}`, '-f', '-'], {
        input: JSON.stringify(buildList(objects)),
      }),
  };
  const image = path.join(cluster.lab.member(1).dataDirectory, 'import', 'default', 'busybox.tar.xz');
  await tenant.muster(`image import ${image} --alias busybox`);
  return tenant;
}

/** Launches `stuck` with the volumes v1 to vN. Its shutdown never ends. */
export async function launchStuck(tenant: Tenant, volumes: number): Promise<void> {
  const flags = Array.from({ length: volumes }, (_, index) => `-v v${index + 1}:/v${index + 1}`);
  await tenant.muster(`launch busybox stuck -c boot.host_shutdown_timeout=3600 ${flags.join(' ')}`);
  const script = 'echo "::shutdown:/bin/sleep 9999" >>/etc/inittab; kill -HUP 1';
  await tenant.muster(['exec', 'stuck', '--', 'sh', '-c', script]);
}

/** Stops `stuck`, and overwrites each of its volumes from the newest backup. One restore waits for its shutdown, and the others for that one. */
export async function holdRestores(cluster: TestCluster, tenant: Tenant): Promise<void> {
  const { namespace } = tenant;
  await cluster.kubectl([
    'patch',
    'instance/stuck',
    '-n',
    namespace,
    '--type=merge',
    '-p',
    '{"spec":{"running":false}}',
  ]);
  const point = (await cluster.list(restorePoints, { namespace })).at(-1);
  const volumes = (await cluster.list(storageVolumes, { namespace })).filter(({ metadata }) =>
    /^v\d+$/.test(metadata.name),
  );
  await tenant.create(
    volumes.map(({ apiVersion, kind, metadata: { name }, status }) => ({
      apiVersion,
      kind: 'Operation',
      metadata: { name, labels: { held: 'true' } },
      spec: {
        action: 'RestoreBackup',
        restorePoint: point?.metadata.name,
        of: { kind, name },
        overwrite: true,
        diskID: status?.diskID,
      },
    })),
  );
  await eventually('waiting restore of each volume', 90_000, async () => {
    const states = (await cluster.list(backupRestores))
      .filter(({ spec }) => spec.overwrite === true)
      .map(({ status }) => findCondition(status, 'Ready')?.message.replace(/^(instance stuck): .*/, '$1'));
    assert.deepEqual(states.toSorted(), [
      ...volumes.slice(1).map(() => 'instance stuck'),
      'stopping what is overwritten',
    ]);
  });
}

/** Runs a script in an instance with `record-output`, on the first member, and returns its standard output's URL. */
export async function runRecorded(
  cluster: TestCluster,
  { namespace }: Tenant,
  instance: string,
  script: string,
): Promise<string> {
  const body = { command: ['sh', '-c', script], 'record-output': true };
  const url = `/1.0/instances/${instance}/exec?project=${namespace}`;
  const { output } = await connectLxd(cluster).call<{ output: Record<string, string> }>('POST', url, body);
  return `${output['1']}?project=${namespace}`;
}

export function connectLxd(cluster: TestCluster): ReturnType<typeof createLxdClient> {
  return createLxdClient(path.join(cluster.lab.member(1).dataDirectory, 'lxd', 'unix.socket'));
}
