import assert from 'node:assert/strict';
import { connect, type TLSSocket } from 'node:tls';
import fc from 'fast-check';
import { readSeed } from '../../../scripts/test/seed.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { InstanceDriver } from '../../../src/hostagent/instance/driver.ts';
import { createSimSessions } from '../../../src/hostagent/sim/sim-sessions.ts';
import { createInstanceSubresources } from '../../../src/subresources/instance-subresources.ts';
import { MemberConnections } from '../../../src/subresources/member-connections.ts';
import { createUsageReader } from '../../../src/subresources/read-usage.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { waitUntil } from '../../support/wait-until.ts';

const instances = '/apis/muster.dev/v1alpha1/namespaces/default/instances';
const seed = readSeed();
const mask = Buffer.from([1, 2, 3, 4]);

/** A frame of a client. Its length may be a lie. */
function frame(
  opcode: number,
  content: Buffer,
  { length = content.length, isFinal = true, isMasked = true } = {},
): Buffer {
  const head = Buffer.alloc(10);
  head.writeUInt8((isFinal ? 0x80 : 0) | opcode);
  head.writeUInt8((isMasked ? 0x80 : 0) | 127, 1);
  head.writeBigUInt64BE(BigInt(length), 2);
  return Buffer.concat([
    head,
    ...(isMasked ? [mask, content.map((byte, at) => byte ^ (mask[at % 4] ?? 0))] : [content]),
  ]);
}

const binary = 2;
const say = (channel: number, content: Buffer | string = ''): Buffer =>
  frame(binary, Buffer.from([channel, ...Buffer.from(content)]));
const flood = Array.from({ length: 40 }, (_, at) =>
  frame(at === 0 ? binary : 0, Buffer.alloc(50_000), { isFinal: false }),
);

describe('subresources: hostile clients of sessions', function () {
  this.timeout(60_000);
  let server: TestApiServer;
  let api: TestClient;
  /** Of those that are open. */
  const sessions = new Set<AbortSignal>();

  /** While this is set, a sleep lasts until it resolves. */
  let wakeUp: Promise<void> | undefined;
  const sleep = (ms: number, signal?: AbortSignal) => wakeUp ?? systemClock.sleep(ms, signal);

  before(async () => {
    const sim = createSimSessions(() => 'Ready');
    const held: { uid: string } = { uid: '' };
    const driver = {
      ...sim,
      observe: (name) =>
        Promise.resolve({ name, uid: held.uid, epoch: 1, state: 'Running', isFrozen: false }),
      open: async (name, program, signal) => {
        sessions.add(signal);
        signal.addEventListener('abort', () => sessions.delete(signal));
        return sim.open(name, program, signal);
      },
    } as Partial<InstanceDriver> as InstanceDriver; // all that sessions ask of it
    const member = { memberName: 'member-1', clock: { ...systemClock, sleep } };
    const endpoint = { server: '', caPem: '' };
    const subresources = createInstanceSubresources({
      ...member,
      usage: createUsageReader({ ...member, find: () => undefined }),
      events: { record: () => undefined },
      find: () => ({
        driver,
        peers: { findByName: () => undefined },
        isOffline: () => false,
        connections: new MemberConnections(endpoint),
      }),
    });
    server = await startTestApiServer({ subresources });
    api = createTestClient(server.url, server.adminTls);
    const head = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', metadata: { name: 'web' } };
    const { body } = await api.send('POST', instances, { ...head, spec: { image: 'debian' } });
    held.uid = body.metadata.uid;
    const merge = { 'content-type': 'application/merge-patch+json' };
    await api.send('PATCH', `${instances}/web/status`, { status: { member: 'member-1' } }, merge);
  });
  after(async () => {
    await api.close();
    await server.close();
  });

  /** Resolves when the session runs. */
  const open = async (protocol: 'SPDY/3.1' | 'websocket', userAgent = 'test'): Promise<TLSSocket> => {
    const { caPem: ca, certPem: cert, keyPem: key } = server.adminTls;
    const { hostname, port } = new URL(server.url);
    const socket = connect({
      host: hostname,
      port: Number(port),
      ca,
      cert,
      key,
      ALPNProtocols: ['http/1.1'],
    });
    socket.on('error', () => undefined); // being cut off is what some of them earn
    const path = `${instances}/web/exec?command=cat&stdin=true&stdout=true`;
    const offer =
      protocol === 'websocket'
        ? 'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: v4.channel.k8s.io'
        : 'X-Stream-Protocol-Version: v4.channel.k8s.io';
    socket.write(
      `GET ${path} HTTP/1.1\r\nHost: x\r\nUser-Agent: ${userAgent}\r\nConnection: Upgrade\r\nUpgrade: ${protocol}\r\n${offer}\r\n\r\n`,
    );
    const [answer] = await new Promise<[Buffer]>((resolve) => {
      socket.once('data', (chunk: Buffer) => resolve([chunk]));
    });
    assert.match(String(answer), /^HTTP\/1\.1 101 /);
    return socket;
  };
  /** What comes back until the last words do. */
  const echo = async (socket: TLSSocket, bytes: Buffer): Promise<string> => {
    let heard = '';
    socket.on('data', (chunk: Buffer) => (heard += chunk.toString('latin1')));
    socket.write(bytes);
    await waitUntil(() => assert.match(heard, /still here/));
    return heard;
  };
  const end = async (socket: TLSSocket): Promise<void> => {
    socket.destroy();
    await waitUntil(() => assert.equal(sessions.size, 0));
  };

  it('delays session output for old kubectl versions that would discard it, but not for newer versions', async () => {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    wakeUp = promise;
    const early = await open('websocket', 'kubectl/v1.30.0 (linux/amd64)');
    const bytesBefore = early.bytesRead;
    const delayed = echo(early, say(0, 'still here'));
    const later = await open('websocket', 'kubectl/v1.35.0 (linux/amd64)');
    await echo(later, say(0, 'still here'));
    assert.equal(early.bytesRead, bytesBefore);
    wakeUp = undefined;
    resolve(undefined);
    await delayed;
    early.destroy();
    await end(later);
  });

  const cutOff = [
    {
      name: 'a frame that is said to have 2^62 bytes',
      bytes: frame(binary, Buffer.alloc(9), { length: 2 ** 62 }),
    },
    { name: 'a message of many frames without end', bytes: Buffer.concat(flood) },
    { name: 'a frame that is not masked', bytes: frame(binary, Buffer.from([0, 65]), { isMasked: false }) },
    { name: 'the rest of a message that never began', bytes: frame(0, Buffer.from([0, 65])) },
    { name: 'a ping of 4 KB', bytes: frame(9, Buffer.alloc(4096)) },
    { name: 'an unknown kind of frame', bytes: frame(7, Buffer.alloc(1)) },
  ];
  for (const { name, bytes } of cutOff) {
    it(`ends the session of a client that sends ${name}`, async () => {
      const socket = await open('websocket');
      socket.resume().write(bytes);
      await waitUntil(() => assert.equal(sessions.size, 0));
      await end(socket);
    });
  }

  const ignored = [
    { name: 'nothing', bytes: frame(binary, Buffer.alloc(0)) },
    { name: 'something on a channel that does not exist', bytes: say(77, 'hello') },
    {
      name: 'something on the channels of the server',
      bytes: Buffer.concat([say(1, 'x'), say(2, 'x'), say(3, 'x')]),
    },
    { name: 'a new size of 900 KB', bytes: say(4, `{"Width":80,"Height":24,"x":"${'x'.repeat(900_000)}"}`) },
    {
      name: 'a size that is none',
      bytes: Buffer.concat([say(4, '[[['), say(4, '{"Width":-1,"Height":1e99}'), say(4)]),
    },
    {
      name: 'a signal without its number, and the end of nothing',
      bytes: Buffer.concat([say(5), say(255), say(255, 'a')]),
    },
  ];
  for (const { name, bytes } of ignored) {
    it(`continues after ${name}`, async () => {
      const socket = await open('websocket');
      assert.match(await echo(socket, Buffer.concat([bytes, say(0, 'still here')])), /still here/);
      await end(socket);
    });
  }

  for (const protocol of ['websocket', 'SPDY/3.1'] as const) {
    it(`survives arbitrary input over ${protocol}, and leaks no session`, async () => {
      const anything = fc.oneof(
        fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes)),
        fc
          .tuple(fc.nat(15), fc.uint8Array({ maxLength: 40 }))
          .map(([code, bytes]) => frame(code, Buffer.from(bytes))),
        fc
          .tuple(fc.nat(9), fc.nat(80), fc.uint8Array({ maxLength: 60 }))
          .map(([type, length, bytes]) => Buffer.from([0x80, 3, 0, type, 0, 0, 0, length, ...bytes])),
      );
      const inputs = fc.sample(fc.array(anything, { minLength: 1, maxLength: 4 }), { numRuns: 150, seed });
      for (const input of inputs) {
        const socket = await open(protocol);
        socket.resume().end(Buffer.concat(input));
      }
      await waitUntil(() => assert.equal(sessions.size, 0));
      const socket = await open('websocket');
      assert.match(await echo(socket, say(0, 'still here')), /still here/);
      await end(socket);
    });
  }
});
