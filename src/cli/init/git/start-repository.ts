import { configMaps } from '../../../api/builtin.ts';
import { suspendedByRestoreCondition } from '../../../api/cluster/restored-repository.ts';
import { findCondition } from '../../../api/conditions.ts';
import { inventoryName } from '../../../api/declared/inventory.ts';
import { gitRepositories } from '../../../api/generated/resources.ts';
import { keyOf } from '../../../api/resource.ts';
import { describeError } from '../../../base/describe-error.ts';
import { watchUntil } from '../../../runtime/watch-until.ts';
import { syncRepository } from '../../git.ts';
import { withCluster, type ClusterConnection } from '../../shared/cluster-connection.ts';
import { putObject } from '../put-object.ts';
import { siteRepository, type RepositoryPlan } from './plan-repository.ts';

export interface StartOptions {
  readonly kubeconfig: string;
  readonly timeoutSeconds: number;
  readonly report: (line: string) => void;
}

const { name, namespace } = siteRepository;
const site = `${name} -n ${namespace}`;

/** Creates the repository and what it needs, and waits until its commit is applied. It can be repeated. */
export async function startRepository(plan: RepositoryPlan, options: StartOptions): Promise<void> {
  const { kubeconfig, timeoutSeconds, report } = options;
  const start = async (connection: ClusterConnection): Promise<void> => {
    try {
      await putRepository(connection, plan, report);
      await awaitCommit({ ...connection, namespace }, options);
    } catch (error) {
      const cause = connection.signal.aborted ? `no result within ${timeoutSeconds} s` : describeError(error);
      throw new Error(describeFailure(cause, kubeconfig));
    }
  };
  await withCluster(kubeconfig, start, timeoutSeconds * 1_000);
}

async function putRepository(
  connection: ClusterConnection,
  { needs, repository, patch }: RepositoryPlan,
  report: StartOptions['report'],
): Promise<void> {
  const { clusterApi, signal } = connection;
  // The default objects come first, so that the result does not depend on which of the two sources is faster.
  await watchUntil(connection, configMaps, inventoryName('default'), (inventory) => inventory);
  for (const object of needs)
    report(`${object.kind} ${keyOf(object)}: ${await putObject(clusterApi, object, signal)}`);
  report(
    `${repository.kind} ${keyOf(repository)}: ${await putObject(clusterApi, repository, signal, patch)}`,
  );
}

async function awaitCommit(connection: ClusterConnection, { report }: StartOptions): Promise<void> {
  const stored = await connection.clusterApi.get(gitRepositories, siteRepository, connection.signal);
  if (stored?.spec.suspend === true) {
    // After a restore, a sync would create empty instances before their disks are back.
    const restored = findCondition(stored.status, suspendedByRestoreCondition)?.message;
    report(`The repository stays ${restored ?? `suspended; to resume it, run: muster git resume ${site}`}`);
    return;
  }
  report('Waiting for the commit to be applied…');
  await syncRepository(connection, name, {});
}

function describeFailure(cause: string, kubeconfig: string): string {
  const hasOtherPool = /StoragePool local\b.*cannot be changed/.test(cause);
  return [
    `the cluster is running, but its repository is not applied: ${cause}`,
    ...(hasOtherPool
      ? [
          'The pool "local" exists with other settings. Declare it under another name, or delete it while it is ' +
            'empty, so that the repository creates it: muster profile device remove default root; muster storage delete local; ' +
            'muster profile device add default root disk path=/ pool=local',
        ]
      : []),
    `Fix the cause and run this command again. For details: muster --kubeconfig ${kubeconfig} git status ${site}`,
  ].join('\n');
}
