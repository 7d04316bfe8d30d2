/** Whether a forward leads to this port of the target. */
export type IsTargetPort = (port: number) => boolean;

const socketLine = /^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) ([0-9A-F]+):[0-9A-F]{4} ([0-9A-F]{2}) /gm;
const listening = '0A';
/** FIN_WAIT2, TIME_WAIT and CLOSE: the client has everything that the instance sent. */
const finished: ReadonlySet<string> = new Set(['05', '06', '07']);

/** Returns the number of open connections from other hosts to the target ports, given the contents of `/proc/net/tcp`. */
export function countConnections(table: string, isTargetPort: IsTargetPort | undefined): number {
  const sockets = [...table.matchAll(socketLine)].map(([, local, port = '', remote, state = '']) => ({
    port: Number.parseInt(port, 16),
    isLoopback: local === remote,
    state,
  }));
  // If all ports are forwarded, only a listener distinguishes an incoming connection from an outgoing one.
  const served = new Set(sockets.flatMap(({ port, state }) => (state === listening ? port : [])));
  const isIncoming = isTargetPort ?? ((port) => served.has(port));
  return sockets.filter(
    ({ port, isLoopback, state }) =>
      state !== listening && !finished.has(state) && !isLoopback && isIncoming(port),
  ).length;
}
