import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { kubectlPath, type TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { findCondaTool } from './conda-tools.ts';
import { runMuster } from './run-muster.ts';

interface Health {
  readonly status: string;
  readonly message?: string;
}

interface ApplicationStatus {
  readonly sync: { readonly status: string; readonly revision: string };
  readonly health: Health;
  readonly resources: readonly { readonly name: string; readonly status: string; readonly health?: Health }[];
  readonly operationState?: {
    readonly finishedAt?: string;
    readonly operation: { readonly initiatedBy?: { readonly username?: string } };
    readonly syncResult?: {
      readonly resources: readonly { readonly status: string; readonly message: string }[];
    };
  };
}

interface Application extends KubernetesObject {
  readonly operation?: object;
  readonly status: ApplicationStatus;
}

/** Argo CD with one Application, `shop`. End it before the cluster, whose network namespace it uses. */
export interface ArgoCd extends AsyncDisposable {
  admin(...args: string[]): Promise<string>;
  /** Does what its webhook does; it polls only every few minutes. */
  refresh(): Promise<void>;
  /** Syncs the newest commit as `argocd app sync` does, and returns the messages of the objects that failed. */
  sync(): Promise<readonly string[]>;
  readStatus(): Promise<ApplicationStatus>;
  readLog(): string;
}

export const healthChecks = path.join(root, 'clients/argocd-cm.yaml');

/** The setup is that of docs/how-to/argo-cd.md. */
export async function startArgoCd(
  cluster: TestCluster,
  sources: readonly { readonly repoURL: string; readonly path: string }[],
): Promise<ArgoCd> {
  const env = {
    PATH: `${path.dirname(findCondaTool('bin/argocd'))}:${process.env['PATH'] ?? ''}`,
    HOME: cluster.directory,
    KUBECONFIG: path.join(cluster.directory, 'argocd.kubeconfig'),
  };
  const kubectl = (...args: string[]) => cluster.kubectl(['--namespace=argocd', ...args]);
  const admin = (...args: string[]) => runCommand('argocd', ['admin', ...args], { env });
  const apply = (kind: string, name: string, spec: object) =>
    cluster.apply({
      apiVersion: 'argoproj.io/v1alpha1',
      kind,
      metadata: { name, namespace: 'argocd' },
      spec,
    });
  await cluster.kubectl(['apply', '-f', path.join(root, 'clients/argocd-standalone.yaml')]);
  await kubectl('patch', 'configmap', 'argocd-cm', '--patch-file', healthChecks);
  const login = await runMuster(cluster, ['auth', 'add', 'argocd', '--group', 'system:masters']);
  await writeFile(env.KUBECONFIG, login, { mode: 0o600 });
  const context = await runCommand(kubectlPath, ['config', 'current-context'], { env });
  const input = await admin('cluster', 'generate-spec', context.trim(), '--name', 'muster');
  await cluster.kubectl(['apply', '--namespace=argocd', '-f', '-'], { input });
  await apply('AppProject', 'default', {
    sourceRepos: ['*'],
    destinations: [{ name: 'muster', namespace: '*' }],
    clusterResourceWhitelist: [{ group: '*', kind: '*' }],
  });
  await apply('Application', 'shop', {
    project: 'default',
    destination: { name: 'muster', namespace: 'default' },
    ...(sources.length === 1 ? { source: sources[0] } : { sources }),
    syncPolicy: { automated: { prune: true, selfHeal: true }, retry: { limit: 0 } },
  });

  const readApplication = async () =>
    JSON.parse(await kubectl('get', 'application/shop', '-o', 'json')) as Application; // as Argo CD defines it
  const readStatus = async () => (await readApplication()).status;

  const flags = ['--persist-resource-health', '--self-heal-timeout-seconds=1'];
  // In the member's network namespace its fixed ports are free.
  const [program, ...args] = onHostOf(cluster.lab.member(1), [
    path.join(root, 'clients/run-argocd'),
    ...flags,
  ]);
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (log += String(chunk)));
  return {
    admin,
    async refresh() {
      await kubectl('annotate', '--overwrite', 'application/shop', 'argocd.argoproj.io/refresh=normal');
    },
    readStatus,
    sync() {
      const username = randomUUID();
      const operation = { initiatedBy: { username }, sync: { prune: true } };
      return eventually('a sync by Argo CD', 120_000, async () => {
        const { metadata, operation: running, status } = await readApplication();
        const state = status.operationState;
        if (running === undefined && state?.operation.initiatedBy?.username !== username) {
          const patch = { metadata: { resourceVersion: metadata.resourceVersion }, operation };
          await kubectl('patch', 'application/shop', '--type=merge', '-p', JSON.stringify(patch));
        }
        assert(state?.operation.initiatedBy?.username === username && state.finishedAt !== undefined);
        const { resources } = state.syncResult ?? assert.fail(JSON.stringify(state));
        return resources.filter((one) => one.status !== 'Synced').map(({ message }) => message);
      });
    },
    readLog: () => log,
    async [Symbol.asyncDispose]() {
      if (child.kill()) await once(child, 'close');
    },
  };
}
