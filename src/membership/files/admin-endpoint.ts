import { describeError } from '../../base/describe-error.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';
import type { DataDir } from './data-dir.ts';
import { OperatorError } from '../../base/operator-error.ts';

/** Returns the endpoint for commands on the member's own host, from the admin kubeconfig in the data directory. */
export async function readAdminEndpoint({ adminKubeconfig, root }: DataDir): Promise<ApiEndpoint> {
  // Imported lazily, because loading the Kubernetes client takes half a second.
  const { readKubeconfig } = await import('../client/read-kubeconfig.ts');
  try {
    return readKubeconfig(adminKubeconfig);
  } catch (error) {
    throw new OperatorError(
      `cannot read ${adminKubeconfig}; check that ${root} is a member's data directory, and that you ` +
        `may read it (${describeError(error)})`,
    );
  }
}
