import { text } from 'node:stream/consumers';
import { openApiConnection, type ApiEndpoint } from '../../../runtime/api-connection.ts';
import { readAdminEndpoint } from '../../../membership/files/admin-endpoint.ts';
import { requireConfig } from '../../../membership/files/config.ts';
import { describeDataDir } from '../../../membership/files/data-dir.ts';
import { OperatorError } from '../../../base/operator-error.ts';
import { raftNodesPath } from '../../../membership/validity/raft-nodes-route.ts';
import { confirmOrAbort, type ConfirmedFlags } from './confirm.ts';

const defaultPort = 8443;
const limitMs = 30_000;

/** Removes a node that is in the Raft configuration but is not a member, such as after an interrupted join. */
export async function removeRaftNode(
  given: string,
  { dataDir: directory, yes }: ConfirmedFlags,
): Promise<void> {
  const dataDir = describeDataDir(directory);
  await requireConfig(dataDir);
  const endpoint = await readAdminEndpoint(dataDir);
  const wanted = /^\d+$|:/.test(given) ? given : `${given}:${defaultPort}`;
  await confirmOrAbort(
    `This removes the Raft node ${wanted} from the configuration of the running cluster. Use it only ` +
      'for a leftover node; to remove a member, delete its Member.',
    { operation: 'Remove Raft node', yes: yes === true },
  );
  const path = `${raftNodesPath}/${encodeURIComponent(wanted)}`;
  let reply = await send(endpoint, path);
  if (reply.code === 307 && typeof reply.body['leaderAddress'] === 'string') {
    reply = await send({ ...endpoint, server: `https://${reply.body['leaderAddress']}` }, path);
  }
  if (reply.code === 200) {
    console.log(`Raft node ${wanted} removed`);
    return;
  }
  const { message } = reply.body;
  throw new OperatorError(typeof message === 'string' ? message : `the API answered ${reply.code}`);
}

async function send(
  endpoint: ApiEndpoint,
  path: string,
): Promise<{ readonly code: number; readonly body: Readonly<Record<string, unknown>> }> {
  using connection = openApiConnection(endpoint);
  try {
    const request = { method: 'DELETE', path, headers: { accept: 'application/json' } };
    const response = await connection.send(request, AbortSignal.timeout(limitMs));
    const body = JSON.parse(await text(response)) as Readonly<Record<string, unknown>>; // this path always returns an object
    return { code: response.statusCode ?? 0, body };
  } catch (error) {
    throw new OperatorError(`cannot reach the API at ${endpoint.server}`, { cause: error });
  }
}
