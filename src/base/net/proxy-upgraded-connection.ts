import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

/** The response to a client, which must not have started yet. */
interface Upgradable {
  takeOver(): { readonly connection: Socket; readonly head: Buffer };
}

interface Upgraded {
  readonly answer: Pick<IncomingMessage, 'rawHeaders'>;
  readonly socket: Socket;
  readonly head: Buffer | undefined;
}

/** Relays another server's 101 response to the client, and then pipes bytes between the two until either side closes. */
export async function proxyUpgradedConnection(
  response: Upgradable,
  { answer, socket, head }: Upgraded,
): Promise<void> {
  const { connection, head: sent } = response.takeOver();
  const lines = answer.rawHeaders.flatMap((name, index, all) =>
    index % 2 === 0 ? [`${name}: ${all[index + 1] ?? ''}`] : [],
  );
  connection.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('\r\n')}\r\n\r\n`);
  connection.write(head ?? '');
  socket.on('error', () => undefined); // the close event that follows handles the failure
  socket.write(sent);
  connection.pipe(socket).pipe(connection);
  // When either side closes or fails, the other is closed once its buffered data has been written.
  const closed = [connection, socket].map(
    (one) => new Promise<void>((resolve) => one.once('close', resolve)),
  );
  await Promise.race(closed);
  for (const one of [connection, socket]) one.destroySoon();
  await Promise.all(closed);
}
