import { connect } from 'node:net';
import fc, { type Arbitrary } from 'fast-check';
import type { Attack } from './attack.ts';
import { damage, damageBytes, type Damage } from './damage.ts';
import { applyChanges, change, printJson, type Change } from './document.ts';
import { exchangeBytes } from './raw-exchange.ts';
import { loginNames, type LoginName, type Target } from './target.ts';

interface PeerFrame {
  /** Place in the list of frames. */
  readonly frame: number;
  readonly changes: readonly Change[];
  readonly payload: string;
  /** Added to the true lengths. */
  readonly lengthErrors: readonly [number, number];
}

interface Talk {
  readonly login: LoginName;
  readonly protocol: 'muster-peer/1' | 'muster-raft/1';
  readonly frames: readonly PeerFrame[];
  readonly damage?: Damage | undefined;
}

const id = 1;
const request = { kind: 'request', id };
/** What a member says to the one that leads, as it is right. */
const frames: readonly object[] = [
  { kind: 'ping' },
  { ...request, method: 'leader', isSuccessor: true, waitMs: 10, lost: 'n3' },
  {
    ...request,
    method: 'follow',
    revision: 1,
    session: 'a',
    hasReplica: true,
    diskLevel: 'ok',
    direct: true,
  },
  { ...request, method: 'attach', member: 'n2', session: 'a' },
  {
    ...request,
    method: 'commit',
    transactionId: 'x-1',
    conditions: [['/x/a', 0]],
    operations: [['/x/a', 3], ['/x/b']],
  },
  {
    ...request,
    method: 'commit',
    transactionId: 'x-2',
    conditions: [],
    operations: [['/x/a', 3]],
    term: 1,
    member: 'n2',
    session: 'a',
  },
  { ...request, method: 'read-point' },
  { ...request, method: 'leave', waitMs: 1 },
  { kind: 'cancel', id },
  { kind: 'response', id, revision: 1 },
  { kind: 'failure', id, code: 'Closed', message: 'x' },
  { kind: 'push', topic: 'heard', silentMs: [['n3', 10]] },
  { kind: 'push', topic: 'replica', hasReplica: false },
  { kind: 'push', topic: 'disk', level: 'low' },
];

const peerFrame: Arbitrary<PeerFrame> = fc.record({
  frame: fc.nat(frames.length - 1),
  changes: fc.array(change, { maxLength: 2 }),
  payload: fc.constantFrom('', 'abc', 'abcdef', '{}'),
  lengthErrors: fc.oneof(
    { weight: 9, arbitrary: fc.constant([0, 0] as const) },
    { weight: 1, arbitrary: fc.tuple(fc.constantFrom(-1, 1, 2 ** 30), fc.constantFrom(-1, 1, 2 ** 30)) },
  ),
});

/** The protocols of members among themselves: from strangers, and from one of them that has gone bad. */
export function createPeerAttack({ port, logins }: Target): Attack<Talk> {
  return {
    inputs: 600,
    atOnce: 30,
    input: fc.record({
      login: fc.oneof(
        { weight: 4, arbitrary: fc.constant<LoginName>('member') },
        { weight: 1, arbitrary: fc.constantFrom(...loginNames) },
      ),
      protocol: fc.constantFrom('muster-peer/1', 'muster-peer/1', 'muster-peer/1', 'muster-raft/1'),
      frames: fc.array(peerFrame, { minLength: 1, maxLength: 5 }),
      damage: fc.option(damage, { freq: 8, nil: undefined }),
    }),
    async send({ login, protocol, frames: list, damage: harm }) {
      const bytes = damageBytes(Buffer.concat(list.map(encode)), harm);
      await exchangeBytes(port, logins[login], bytes, { alpn: protocol });
    },
  };
}

function encode({ frame, changes, payload, lengthErrors }: PeerFrame): Buffer {
  const header = Buffer.from(printJson(applyChanges(frames[frame % frames.length], changes)));
  const lengths = Buffer.alloc(8);
  lengths.writeUInt32BE(Math.max(0, header.length + lengthErrors[0]), 0);
  lengths.writeUInt32BE(Math.max(0, payload.length + lengthErrors[1]), 4);
  return Buffer.concat([lengths, header, Buffer.from(payload)]);
}

interface Hello {
  readonly start: number;
  readonly rest: readonly number[];
  readonly damage?: Damage | undefined;
}

/** The first bytes of TLS, which the member listener reads by itself: RFC 8446, sections 4.1.2 and 5.1. */
const hello = Buffer.concat([
  Buffer.from('16030100', 'hex'),
  Buffer.from([4 + 43 + 22]),
  Buffer.from([1, 0, 0, 43 + 22, 3, 3]),
  Buffer.alloc(32, 7),
  Buffer.from([0, 0, 2, 0x13, 1, 1, 0, 0, 22]),
  Buffer.from([0, 16, 0, 16, 0, 14, 13, ...Buffer.from('muster-peer/1')]),
]);

/** Connections that begin like TLS, and go on otherwise. */
export function createHelloAttack({ port }: Target): Attack<Hello> {
  return {
    inputs: 1_300,
    atOnce: 50,
    input: fc.record({
      start: fc.nat(hello.length),
      rest: fc.array(fc.nat(255), { maxLength: 30 }),
      damage: fc.option(damage, { freq: 2, nil: undefined }),
    }),
    send: ({ start, rest, damage: harm }) =>
      new Promise((resolve) => {
        const bytes = damageBytes(hello, harm);
        const socket = connect(port, '127.0.0.1');
        // In two pieces, as a slow network brings them.
        socket.write(bytes.subarray(0, start));
        socket.write(Buffer.concat([bytes.subarray(start), Buffer.from(rest)]));
        socket.setTimeout(30, () => socket.destroy()).resume();
        socket.on('error', () => undefined); // Being cut off is an answer too.
        socket.on('close', () => resolve());
      }),
  };
}
