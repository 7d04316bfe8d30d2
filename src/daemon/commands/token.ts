import { isApiError } from '../../api/api-error.ts';
import { encodeJoinToken } from '../../api/formats/join-token.ts';
import { printSecret } from '../../base/print-secret.ts';
import { systemClock } from '../../base/clock.ts';
import { createClusterApi } from '../../runtime/create-cluster-api.ts';
import { fetchSigningAuthority } from '../../membership/client/fetch-authorities.ts';
import { issueJoinToken } from '../../membership/client/issue-join-token.ts';
import { readAdminEndpoint } from '../../membership/files/admin-endpoint.ts';
import { requireConfig } from '../../membership/files/config.ts';
import { describeDataDir } from '../../membership/files/data-dir.ts';
import { OperatorError } from '../../base/operator-error.ts';

/** Prints only the token, so that a script can capture it. */
export async function printToken(directory: string, name: string): Promise<void> {
  const dataDir = describeDataDir(directory);
  await requireConfig(dataDir);
  const endpoint = await readAdminEndpoint(dataDir);
  using clusterApi = createClusterApi(endpoint);
  try {
    const signal = AbortSignal.timeout(30_000);
    const caPem = await fetchSigningAuthority(endpoint, systemClock, signal);
    const token = await issueJoinToken({ clusterApi, caPem, clock: systemClock }, name, signal);
    printSecret(`${encodeJoinToken(token)}\n`);
  } catch (error) {
    if (isApiError(error)) throw new OperatorError('cannot create a token', { cause: error });
    throw error;
  }
}
