import type { Duplex } from 'node:stream';

import type { Clock } from '../../base/clock.ts';

export interface HandshakeLimits {
  readonly connections: number;
  readonly timeoutMs: number;
}

/** Starts tracking a connection, and returns a function that releases it. One that is not released in time is destroyed. */
export type HandshakeLimiter = (connection: Duplex) => () => void;

/**
 * Limits the connections that have not finished their handshake. At the limit, the oldest one is dropped: a legitimate
 * client needs only milliseconds, so many idle connections cannot lock it out.
 */
export function createHandshakeLimiter(clock: Clock, limits: HandshakeLimits): HandshakeLimiter {
  const leaves = new Map<Duplex, () => void>();
  return (connection) => {
    const [oldest] = leaves;
    if (oldest !== undefined && leaves.size >= limits.connections) {
      const [longestWaiting, leave] = oldest;
      leave();
      longestWaiting.destroy();
    }
    const cancel = clock.after(limits.timeoutMs, () => connection.destroy());
    const leave = () => {
      leaves.delete(connection);
      cancel();
      connection.off('close', leave);
    };
    leaves.set(connection, leave);
    connection.once('close', leave);
    return leave;
  };
}
