import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { instances } from '../../../api/generated/resources.ts';
import { resourcePath } from '../../../api/resource.ts';
import { runRemote } from '../../../runtime/run-remote.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { getInstance } from './instance-access.ts';

/** Serves the screen only to the first viewer that connects, because every local user can reach the port. */
export async function serveScreen(connection: ClusterConnection, name: string): Promise<void> {
  const { endpoint, namespace } = connection;
  if ((await getInstance(connection, name)).spec.type !== 'virtual-machine')
    throw new UsageError(`${name} is a container, which has no VGA console; omit --vga`);
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo; // it listens on TCP
  console.error('Waiting for a VNC viewer at');
  console.log(`vnc://127.0.0.1:${port}`);
  const viewer = await new Promise<Socket>((resolve) => server.once('connection', resolve));
  server.close();
  const left = new Promise((resolve) => viewer.on('error', resolve).on('close', resolve));
  using undo = new DisposableStack();
  undo.defer(() => viewer.destroy());
  const path = `${resourcePath(instances, { name, namespace })}/console?type=vnc&stdin=true&stdout=true`;
  const screen = await runRemote(endpoint, path, { stdin: viewer, stdout: viewer, stderr: process.stderr });
  undo.defer(() => screen.close());
  await Promise.race([screen.ended, left]);
}
