import type { Server, Socket } from 'node:net';
import { isOwnUser } from '../../shared/is-own-user.ts';

/** Returns the first connection of the user who runs this command, and closes the server and all other connections. */
export function acceptOwnViewer(server: Server): Promise<Socket> {
  return new Promise((resolve) => {
    async function admit(socket: Socket): Promise<void> {
      socket.on('error', () => undefined); // only the close that follows matters
      if ((await isOwnUser(socket)) && server.listening && !socket.destroyed) {
        server.close();
        resolve(socket);
      } else socket.destroy();
    }
    server.on('connection', (socket) => void admit(socket));
  });
}
