import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { useTestCluster, type TestCluster, type TestClusterOptions } from '../cluster.ts';
import { startGitServer, type TestRepository } from '../servers/git-server.ts';
import { buildImage } from '../workloads/instances.ts';
import { runFromGit, type DeclaredSite } from './declared-site.ts';
import { buildRepositories, buildSite, toFiles } from './site-manifests.ts';

interface DeclaredClusterOptions extends Omit<TestClusterOptions, 'prepare'> {
  readonly cluster?: object;
  readonly listObjects: (cluster: TestCluster) => Readonly<Record<string, object>>;
}

interface DeclaredCluster {
  readonly cluster: TestCluster;
  readonly repository: TestRepository;
  readonly site: DeclaredSite;
}

/** Registers mocha's hooks for a cluster whose objects are all in the directory `site`. */
export function useDeclaredCluster({
  cluster: settings = {},
  listObjects,
  ...options
}: DeclaredClusterOptions): () => DeclaredCluster {
  const started = new AsyncDisposableStack();
  after(() => started.disposeAsync()); // before the cluster goes
  const open = useTestCluster(options);
  let declared: DeclaredCluster;
  before(async () => {
    const cluster = open();
    const server = started.use(await startGitServer({ host: `${describeNetwork(cluster.lab.spec)}.1` }));
    const repository = await server.create('fleet');
    await repository.commit(
      toFiles('site', {
        ...buildSite({ members: await cluster.lab.listMembers(), gitServer: server.url, cluster: settings }),
        ...buildRepositories(repository.url, ['site']),
        image: buildImage('busybox'),
        ...listObjects(cluster),
      }),
    );
    declared = {
      cluster,
      repository,
      site: started.use(await runFromGit(cluster.kubectlEnv, repository, ['site'])),
    };
  });
  return () => declared;
}
