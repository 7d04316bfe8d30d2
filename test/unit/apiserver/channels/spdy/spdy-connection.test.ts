import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, connect, type Socket } from 'node:net';
import type { AddressInfo } from 'node:net';
import { deflateSync, constants } from 'node:zlib';
import { buildControl, buildData, controlTypes } from '../../../../../src/apiserver/channels/spdy/frames.ts';
import { headerDictionary } from '../../../../../src/apiserver/channels/spdy/header-dictionary.ts';
import { SpdyConnection } from '../../../../../src/apiserver/channels/spdy/spdy-connection.ts';
import type { SpdyStream } from '../../../../../src/apiserver/channels/spdy/spdy-stream.ts';
import { elapse } from '../../../../support/elapse.ts';
import { FakeClock } from '../../../../support/fake-clock.ts';
import { waitUntil } from '../../../../support/wait-until.ts';

const noHeaders = deflateSync(Buffer.alloc(4), {
  dictionary: headerDictionary,
  finishFlush: constants.Z_SYNC_FLUSH,
});
const open = (id: number): Buffer => buildControl(controlTypes.openStream, id, 0, Buffer.alloc(2), noHeaders);

describe('apiserver/channels/spdy/spdy-connection', () => {
  const streams: SpdyStream[] = [];
  const clock = new FakeClock();
  let client: Socket;
  let served: Promise<void>;
  let close = (): void => undefined;

  beforeEach(async () => {
    streams.length = 0;
    const server = createServer();
    close = () => server.close();
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const [connection] = (await once(server, 'connection')) as [Socket];
    served = new SpdyConnection(connection, clock, (stream) => streams.push(stream)).serve();
  });
  afterEach(async () => {
    client.destroy();
    await served;
    assert.ok(streams.every(({ destroyed }) => destroyed));
    close();
  });

  const refused = [
    { name: 'HTTP', bytes: Buffer.from('GET / HTTP/1.1\r\n\r\n\x80\x01') },
    { name: 'a control frame of 16 MiB', bytes: Buffer.from([0x80, 3, 0, 1, 0, 0xff, 0xff, 0xff]) },
    { name: 'a stream of its own that only we could open', bytes: open(2) },
    { name: 'the same stream twice', bytes: Buffer.concat([open(3), open(3)]) },
    { name: 'a frame without its id', bytes: buildControl(controlTypes.openStream) },
    { name: 'headers that are none', bytes: buildControl(controlTypes.openStream, 1, 0, 0, 0, 0, 0) },
  ];
  for (const { name, bytes } of refused) {
    it(`ends the connection of a client that sends ${name}`, async () => {
      client.resume();
      client.write(bytes);
      await Promise.all([served, once(client, 'close')]);
    });
  }

  it('buffers only a bounded amount of unread data', async () => {
    client.write(open(1));
    await once(client, 'data');
    // One frame that is said to have 16 MiB, most of which stays with the client.
    const frame = buildData(1, Buffer.alloc(0xff_ffff), { isLast: false });
    client.write(frame);
    const [stream] = streams;
    assert.ok(stream);
    await waitUntil(() => assert.ok(stream.readableLength > 0));
    await elapse(40, 'absence');
    assert.ok(stream.readableLength > 0 && stream.readableLength < 200_000, `${stream.readableLength}`);
    // Nothing is read any more: it is found out by asking.
    client.destroy();
    await waitUntil(() => clock.advance(15_000).then(() => assert.ok(stream.destroyed)));
  });

  it('answers pings, and ends a stream when the client does', async () => {
    const ping = buildControl(controlTypes.ping, 5);
    client.write(ping);
    assert.deepEqual((await once(client, 'data'))[0], ping);
    client.write(Buffer.concat([open(1), buildData(1, Buffer.from('said'), { isLast: true })]));
    await once(client, 'data');
    const [stream] = streams;
    assert.equal(String((await stream?.toArray())?.[0]), 'said');
    stream?.end('heard');
    const answer = Buffer.concat([
      buildData(1, Buffer.from('heard'), { isLast: false }),
      buildData(1, Buffer.alloc(0), { isLast: true }),
    ]);
    let heard = Buffer.alloc(0);
    while (heard.length < answer.length)
      heard = Buffer.concat([heard, (await once(client, 'data'))[0] as Buffer]);
    assert.deepEqual(heard, answer);
  });
});
