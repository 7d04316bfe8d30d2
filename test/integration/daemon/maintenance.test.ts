import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { clusterRoleBindings, clusterRoles, events, secrets } from '../../../src/api/builtin.ts';
import {
  backupRestores,
  backupSchedules,
  images,
  instances,
  members,
} from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { parseTar } from '../../../src/base/tar/plain-files.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

const { signal } = new AbortController();

describe('daemon: backups, upgrades and support bundles', function () {
  this.timeout(120_000);
  let cluster: DaemonCluster;
  const kubeconfig = (): string => path.join(cluster.dataDir('a'), 'admin.kubeconfig');
  const create = (resource: Resource<KubernetesObject>, name: string, rest: object, more: object = {}) => {
    const metadata = { name, ...(resource.namespaced ? { namespace: 'default' } : {}), ...more };
    return cluster
      .api('a')
      .create(resource, { apiVersion: resource.apiVersion, kind: resource.kind, metadata, ...rest }, signal);
  };

  function muster(...words: readonly string[]) {
    const [program, ...first] = musterProgram();
    return tryCommand(program, [...first, '--kubeconfig', kubeconfig(), ...words], { timeoutMs: 100_000 });
  }

  async function readBundle(): Promise<ReadonlyMap<string, string>> {
    const file = path.join(cluster.root, 'support.tar');
    const { code, stderr } = await muster('support-bundle', file, '--data-dir', cluster.dataDir('a'));
    assert.equal(code, 0, stderr);
    return new Map(
      [...parseTar(await readFile(file))].map(([name, bytes]) => [path.basename(name), String(bytes)]),
    );
  }

  before(async () => {
    cluster = await DaemonCluster.create();
    await cluster.init('a');
    await cluster.start('a', [], 'sim');
    await waitUntilFound(
      'the member',
      async () => (await cluster.api('a').get(members, { name: 'a' }, signal))?.status?.kernel,
    );
  });
  after(() => cluster[Symbol.asyncDispose]());

  it('refuses a backup schedule from a user who may not take backups, and an invalid cron expression', async () => {
    const rules = [{ apiGroups: ['muster.dev'], resources: ['*'], verbs: ['*'] }];
    const apiGroup = 'rbac.authorization.k8s.io';
    await create(clusterRoles, 'all-kinds', { rules });
    await create(clusterRoleBindings, 'eve', {
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'all-kinds' },
      subjects: [{ apiGroup, kind: 'User', name: 'eve' }],
    });
    const eve = createClusterApi({
      ...readKubeconfig(kubeconfig()),
      extraHeaders: { 'impersonate-user': 'eve' },
    });
    const spec = { to: '/tmp', member: 'a', encryption: 'None' as const };
    const wanted = {
      apiVersion: backupSchedules.apiVersion,
      kind: backupSchedules.kind,
      metadata: { name: 'mine' },
      spec,
    };
    await assert
      .rejects(eve.create(backupSchedules, wanted, signal), /cannot get path "\/muster\/v1\/backup"/)
      .finally(() => eve.close());
    await assert.rejects(
      create(backupSchedules, 'odd', { spec: { ...spec, schedule: 'daily' } }),
      /spec\.schedule.*is not a schedule/,
    );
  });

  it('lets no user create a BackupRestore who may not write the status of instances', async () => {
    const apiGroup = 'rbac.authorization.k8s.io';
    const rules = [{ apiGroups: ['muster.dev'], resources: ['backuprestores', 'instances'], verbs: ['*'] }];
    await create(clusterRoles, 'restoring', { rules });
    await create(clusterRoleBindings, 'bob', {
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'restoring' },
      subjects: [{ apiGroup, kind: 'User', name: 'bob' }],
    });
    const bob = createClusterApi({
      ...readKubeconfig(kubeconfig()),
      extraHeaders: { 'impersonate-user': 'bob' },
    });
    const { apiVersion, kind } = backupRestores;
    const wanted = { apiVersion, kind, metadata: { name: 'mine' }, spec: { backup: 'b', items: [] } };
    await assert
      .rejects(bob.create(backupRestores, wanted, signal), /instances\/status/)
      .finally(() => bob.close());
  });

  it('runs a backup when it is due', async () => {
    const to = path.join(cluster.root, 'backups');
    await mkdir(to);
    await create(backupSchedules, 'yearly', {
      spec: { to, member: 'a', encryption: 'None', schedule: '0 0 1 1 *' },
    });
    const api = cluster.api('a');
    const read = async () => (await api.get(backupSchedules, { name: 'yearly' }, signal))?.status;
    await waitUntilFound('its next time', async () => (await read())?.nextRunAt);
    const patch = { status: { nextRunAt: '2020-01-01T00:00:00Z' } };
    await api.mergePatch(backupSchedules, { name: 'yearly' }, patch, { subresource: 'status' }, signal);
    await cluster.stop('a');
    await cluster.start('a', [], 'sim');
    const { state, message } = await waitUntilFound('its run', async () => (await read())?.lastRun);
    assert.equal(state, 'Complete', message);
  });

  it('refuses any user the update of a host that was not installed from the package', async () => {
    assert.match(
      (await muster('cluster', 'upgrade', '--yes')).stderr,
      /cannot upgrade: member a was not installed from the package/,
    );
    const api = cluster.api('a');
    await api.mergePatch(members, { name: 'a' }, { spec: { update: 'now' } }, {}, signal);
    const told = await waitUntilFound(
      'an answer',
      async () => (await api.get(members, { name: 'a' }, signal))?.status?.update,
    );
    assert.equal(told.state, 'Failed');
  });

  it('writes a support bundle that contains none of the planted secrets', async () => {
    await create(secrets, 'login', { stringData: { password: 'canarySecret' } });
    const spec = {
      image: 'busybox',
      description: 'canaryNote',
      cloudInit: { userData: 'password: canaryCloud' },
      config: { 'environment.name': 'canaryEnvironment', 'user.canaryKey': 'x' },
    };
    const annotations = {
      'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec }),
      message: 'canaryAnnotation',
    };
    await create(instances, 'website', { spec }, { annotations, labels: { name: 'canaryLabel' } });
    await create(images, 'private', {
      spec: { source: { url: 'https://127.0.0.1:1/image?signature=canaryQuery' } },
    });
    const strays = [
      {
        id: 'default_lost_1',
        namespace: 'default',
        name: 'lost',
        state: 'Disk',
        reason: 'Unknown',
        manifest: '{"a":"canaryStray"}',
      },
    ];
    await create(members, 'absent', { spec: { address: '127.0.0.1:1' } });
    await cluster
      .api('a')
      .mergePatch(members, { name: 'absent' }, { status: { strays } }, { subresource: 'status' }, signal);
    const message = 'refused canarySecret, canaryCloud and https://me:canaryLogin@example.org';
    await create(events, 'told', {
      involvedObject: { kind: 'Instance', name: 'website', namespace: 'default' },
      reason: 'Failed',
      message,
    });
    const lines = [
      JSON.stringify({
        level: 50,
        msg: 'it failed',
        body: 'canaryField',
        err: { message: 'bad canaryEnvironment', config: 'canaryError' },
      }),
      'Error: sent Bearer canaryBearer and eyJcanaryTokenOfSomeLength00',
      '-----BEGIN PRIVATE KEY-----\ncanaryPem\n-----END PRIVATE KEY-----',
      '{"cut":"canaryHalf',
    ];
    await writeFile(path.join(cluster.dataDir('a'), 'musterd.log'), lines.join('\n'));

    const files = await readBundle();
    const all = [...files.values()].join('\n');
    assert.deepEqual(all.match(new RegExp(`canary\\w*|${btoa('canarySecret')}|PRIVATE KEY`, 'g')), null);
    for (const [file, want] of [
      ['instances.json', /"name": "website"[^]*"image": "busybox"/],
      ['members.json', /"id": "default_lost_1"/],
      ['events.json', /refused \(withheld\), \(withheld\) and/],
      ['musterd.log', /"msg":"it failed","error":"bad \(withheld\)"/],
      ['metrics.txt', /^muster_backup_failed\{schedule="yearly"\} 0$/m],
      ['doctor.txt', /^ok +backup yearly +the newest complete backup/m],
      ['about.json', /"problems": \[\]/],
    ] as const)
      assert.match(files.get(file) ?? '', want);
  });

  it('writes a support bundle also when the cluster does not respond', async () => {
    await cluster.stop('a');
    const files = await readBundle();
    assert.match(files.get('doctor.txt') ?? '', /FAIL +cluster +does not answer/);
    assert.match(files.get('musterd.log') ?? '', /it failed/);
  });
});
