import { once } from 'node:events';
import type { Server, Socket } from 'node:net';

import type { Clock } from '../../base/clock.ts';
import { ConsensusError } from '../consensus-error.ts';
import { createMemberListener, type MemberListenerRoutes } from './member-listener.ts';
import type { HostPort } from './split-address.ts';

/** The member's open port. */
export interface Link {
  /** The actual port, which differs from the requested one if that was 0. */
  readonly port: number;
  /** Stops accepting, and closes the connections that are still open. */
  close(): Promise<void>;
}

// How long open connections may drain when the member stops.
const drainMs = 500;

/** Resolves when the port is open. Rejects if it is in use, or if the address does not belong to this host. */
export async function startLink(listen: HostPort, routes: MemberListenerRoutes, clock: Clock): Promise<Link> {
  const sockets = new Set<Socket>();
  const listener = createMemberListener(clock, {
    ...routes,
    raft(socket, hello) {
      // Stop tracking the socket: once passed to the database helper process, it emits no close event here.
      sockets.delete(socket);
      routes.raft(socket, hello);
    },
  });
  listener.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  listener.listen(listen.port, listen.host);
  try {
    await once(listener, 'listening');
  } catch (cause) {
    throw new ConsensusError('Closed', `listening on ${listen.host}:${listen.port}`, { cause });
  }
  return {
    port: portOf(listener),
    async close() {
      // Do not wait for the server's close event, which would also wait for sockets passed to the database helper.
      listener.close();
      const drained = Promise.all([...sockets].map((socket) => ended(socket)));
      await Promise.race([drained, clock.sleep(drainMs)]);
      for (const socket of sockets) socket.destroy();
    },
  };
}

function ended(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    socket.once('close', () => resolve());
  });
}

function portOf(server: Server): number {
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}
