import assert from 'node:assert/strict';
import path from 'node:path';
import { provideImage } from '../../../scripts/demo/demo-lab.ts';
import { root } from '../../../scripts/root.ts';
import { clusterRoleBindings, type RoleBinding } from '../../../src/api/builtin.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import { clusters, gitRepositories } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { listKinds, readDefinitions } from '../../../src/manifests/kinds.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { neverAborted } from '../build-objects.ts';
import { tryMuster } from '../clients/run-muster.ts';
import { eventually } from '../eventually.ts';
import { startGitServer, type GitFiles, type GitServer } from '../servers/git-server.ts';
import { buildRepository, makeTenant, syncNow } from '../workloads/git-objects.ts';
import { DaemonCluster } from './daemon-cluster.ts';

export interface SiteRepository {
  /** Commits and syncs. Returns `Reason: message`. */
  push(files: GitFiles): Promise<string>;
  change(spec: Partial<GitRepository['spec']>): Promise<string>;
  sync(): Promise<string>;
  read(): Promise<NonNullable<GitRepository['status']>>;
}

/** One member on a simulated host, and a Git server. */
export class GitSite implements AsyncDisposable {
  readonly daemons: DaemonCluster;
  readonly server: GitServer;
  readonly api: ClusterApi;
  #kinds = listKinds([]);

  constructor(daemons: DaemonCluster, server: GitServer) {
    this.daemons = daemons;
    this.server = server;
    this.api = daemons.api('n1');
  }

  static async start(manifests: readonly string[] = []): Promise<GitSite> {
    const [daemons, server] = await Promise.all([DaemonCluster.create(), startGitServer()]);
    assert.equal((await daemons.init('n1')).code, 0);
    await provideImage(daemons.dataDir('n1'));
    await daemons.start('n1', [path.join(root, 'manifests', 'default'), ...manifests], 'sim');
    const site = new GitSite(daemons, server);
    const patch = { spec: { gitServers: [server.url] } };
    await eventually('settings', 30_000, () =>
      site.api.mergePatch(clusters, { name: 'cluster' }, patch, {}, neverAborted),
    );
    return site;
  }

  get kubeconfig(): string {
    return path.join(this.daemons.dataDir('n1'), 'admin.kubeconfig');
  }

  /** Adds the repository `main` to a new namespace, with the permissions of its administrator or of the cluster's. */
  async addRepository(
    namespace: string,
    role: 'admin' | 'cluster-admin',
    spec: Partial<GitRepository['spec']> = {},
  ): Promise<SiteRepository> {
    const { api } = this;
    const [git] = await Promise.all([this.server.create(namespace), makeTenant(api, namespace)]);
    const binding: RoleBinding = {
      apiVersion: clusterRoleBindings.apiVersion,
      kind: clusterRoleBindings.kind,
      metadata: { name: `git-${namespace}` },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', name: 'git', namespace }],
    };
    if (role === 'cluster-admin') await api.create(clusterRoleBindings, binding, neverAborted);
    const place = { name: 'main', namespace };
    await git.commit({ README: 'No manifest' });
    await api.create(
      gitRepositories,
      buildRepository(place, { url: git.url, allowEmpty: true, ...spec }),
      neverAborted,
    );
    const sync = (): Promise<string> => syncNow(api, place);
    return {
      sync,
      push: (files) => git.commit(files).then(sync),
      change: (patch) => api.mergePatch(gitRepositories, place, { spec: patch }, {}, neverAborted).then(sync),
      read: async () => (await api.get(gitRepositories, place, neverAborted))?.status ?? assert.fail(),
    };
  }

  async resourceOf(object: KubernetesObject) {
    if (this.#kinds.find(object) === undefined)
      this.#kinds = listKinds(await readDefinitions(this.api, neverAborted));
    return this.#kinds.find(object) ?? assert.fail(`there is no kind ${object.kind}`);
  }

  async get(object: KubernetesObject): Promise<KubernetesObject | undefined> {
    return this.api.get(await this.resourceOf(object), object.metadata, neverAborted);
  }

  async create(object: KubernetesObject): Promise<KubernetesObject> {
    return this.api.create(await this.resourceOf(object), object, neverAborted);
  }

  async delete(object: KubernetesObject): Promise<void> {
    await this.api.delete(await this.resourceOf(object), object.metadata, {}, neverAborted);
  }

  untilGone(...objects: readonly KubernetesObject[]): Promise<void> {
    return eventually('the deletions', 20_000, async () => {
      for (const object of objects)
        assert.equal((await this.get(object))?.metadata.name, undefined, object.kind);
    });
  }

  muster(line: string, input = '') {
    return tryMuster({ kubectlEnv: { ...process.env, KUBECONFIG: this.kubeconfig } }, line.split(' '), {
      input,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.daemons[Symbol.asyncDispose]();
    await this.server[Symbol.asyncDispose]();
  }
}
