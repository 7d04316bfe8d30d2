import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

/** The answer to a client, which has not begun. */
interface Upgradable {
  takeOver(): { readonly connection: Socket; readonly head: Buffer };
}

interface Upgraded {
  readonly answer: Pick<IncomingMessage, 'rawHeaders'>;
  readonly socket: Socket;
  readonly head: Buffer | undefined;
}

/** Tells the client that another server has switched protocols, and passes bytes between the two until either ends. */
export async function joinConnections(
  response: Upgradable,
  { answer, socket, head }: Upgraded,
): Promise<void> {
  const { connection, head: sent } = response.takeOver();
  const lines = answer.rawHeaders.flatMap((name, index, all) =>
    index % 2 === 0 ? [`${name}: ${all[index + 1] ?? ''}`] : [],
  );
  connection.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('\r\n')}\r\n\r\n`);
  connection.write(head ?? '');
  socket.on('error', () => undefined); // the end, which follows, is all that matters
  socket.write(sent);
  connection.pipe(socket).pipe(connection);
  // Whichever side ends or breaks, the other one has nobody to talk to once it has what was sent.
  const closed = [connection, socket].map(
    (one) => new Promise<void>((resolve) => one.once('close', resolve)),
  );
  await Promise.race(closed);
  for (const one of [connection, socket]) one.destroySoon();
  await Promise.all(closed);
}
