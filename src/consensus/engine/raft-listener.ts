import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';

import { splitAddress } from '../link/split-address.ts';
import type { TlsMaterial } from '../link/pinned-tls.ts';
import type { Peer } from '../membership/membership.ts';

/** What the helper needs to connect to other members' nodes. */
export interface RaftIdentity {
  readonly tls: TlsMaterial;
  readonly peers: readonly Peer[];
}

/** Sends the helper its TLS identity, then the member list. The order matters, because the helper waits for the list. */
export function sendIdentity({ stdin }: ChildProcess, { tls, peers }: RaftIdentity): void {
  const encode = (pem: string): string => Buffer.from(pem).toString('base64');
  stdin?.write(`identity ${encode(tls.certPem)} ${encode(tls.keyPem)}\n${formatMembers(peers)}`);
}

export function sendMembers({ stdin }: ChildProcess, peers: readonly Peer[]): void {
  stdin?.write(formatMembers(peers));
}

/** Passes a socket to the helper. This process can no longer use it afterwards. */
export function passSocketToHelper(helper: ChildProcess, socket: Socket, hello: Buffer): void {
  if (!helper.connected) {
    socket.destroy();
    return;
  }
  // If the send fails, the connection is closed and the other member reconnects.
  helper.send({ hello: hello.toString('base64') }, socket, {}, () => undefined);
}

function formatMembers(peers: readonly Peer[]): string {
  const entries = peers.map(({ id, name, address, publicKeySha256 }) => {
    const { host, port } = splitAddress(address);
    return ` ${[id, name, host, port, publicKeySha256].join(',')}`;
  });
  return `members${entries.join('')}\n`;
}
