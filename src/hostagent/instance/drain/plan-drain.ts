import type { NetworkForward } from '../../../api/generated/network-forward.ts';
import { listForwardedPorts } from '../../../api/policy/forwards.ts';

const defaultDrainSeconds = 10;

/** Whether a forward leads to this port of the target. */
type IsTargetPort = (port: number) => boolean;

const socketLine = /^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) ([0-9A-F]+):[0-9A-F]{4} ([0-9A-F]{2}) /gm;
const listening = '0A';
/** FIN_WAIT2, TIME_WAIT and CLOSE: the client has everything that the instance sent. */
const finished: ReadonlySet<string> = new Set(['05', '06', '07']);

/** Whether the forward sends connections to the instance of its namespace, or has done so during this run. */
export function isForwardToInstance({ status }: NetworkForward, name: string): boolean {
  return [...(status?.targets ?? []), ...(status?.draining ?? [])].some(({ instance }) => instance === name);
}

/** Names what may still send new connections to the instance. Undefined once every member has acknowledged its removal. */
export function findNewConnectionSource(
  forwards: readonly NetworkForward[],
  name: string,
): string | undefined {
  for (const { metadata, status } of forwards) {
    const { acknowledged = {}, draining = [], members = [], targets = [] } = status ?? {};
    if (targets.some(({ instance }) => instance === name)) return `forward ${metadata.name}`;
    const revision = draining.find(({ instance }) => instance === name)?.revision ?? 0;
    const late = members.filter((member) => (acknowledged[member] ?? 0) < revision);
    if (late.length > 0) return `forward ${metadata.name} on ${late.slice(0, 5).join(', ')}`;
  }
  return undefined;
}

/** Returns the longest grace period of the forwards with open connections. Without `sockets`, all TCP forwards count. */
export function findGraceMs(forwards: readonly NetworkForward[], sockets: string | undefined): number {
  const busy = forwards.filter((forward) => {
    const ranges = listForwardedPorts(forward)?.filter(({ protocol }) => protocol === 'tcp');
    if (sockets === undefined) return ranges?.length !== 0;
    const isTargetPort =
      ranges &&
      ((port: number) =>
        ranges.some(
          ({ first, last, targetPort }) => port >= (targetPort ?? first) && port <= (targetPort ?? last),
        ));
    return countConnections(sockets, isTargetPort) > 0;
  });
  return Math.max(0, ...busy.map(({ spec }) => (spec.drainSeconds ?? defaultDrainSeconds) * 1_000));
}

/** Returns the number of open connections from other hosts to the target ports, given the contents of `/proc/net/tcp`. */
function countConnections(table: string, isTargetPort: IsTargetPort | undefined): number {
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
