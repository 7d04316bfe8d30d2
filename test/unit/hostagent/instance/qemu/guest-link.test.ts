import assert from 'node:assert/strict';
import { duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setImmediate as settle } from 'node:timers/promises';
import { systemClock } from '../../../../../src/base/clock.ts';
import { chunkBytes, GuestLink } from '../../../../../src/hostagent/instance/qemu/guest/guest-link.ts';
import { GuestSession } from '../../../../../src/hostagent/instance/qemu/guest/guest-session.ts';

async function openSession() {
  const [host, guest] = duplexPair();
  const heard: string[] = [];
  guest.on('data', (chunk: Buffer) => heard.push(chunk.toString()));
  const link = new GuestLink(host, { ...systemClock, after: () => () => undefined });
  const session = new GuestSession(link, { words: ['true'] }, new AbortController().signal);
  await settle();
  return { host, guest, heard, session, id: /^O(\d+)/m.exec(heard.join(''))?.[1] ?? '' };
}

describe("the connection to an untrusted guest's agent", () => {
  it('parses the line that follows a truncated line', async () => {
    const { guest, id, session } = await openSession();
    guest.write(`1${id} bm8\n1${id} eW`);
    guest.write(`Vz.\nX${id} CQ.\n`);
    assert.deepEqual([await text(session.stdout), await session.ended], ['yes', 9]);
  });

  it('ends a session that is sent more than it has asked for', async () => {
    const { guest, id, session } = await openSession();
    guest.write(`1${id} ${Buffer.alloc(chunkBytes).toString('base64')}.\n`.repeat(10));
    await assert.rejects(session.ended, /violated its protocol/);
  });

  it('ends sessions when the agent starts again', async () => {
    const { guest, session } = await openSession();
    guest.write('S0 .\n');
    await assert.rejects(session.ended, /has restarted/);
  });

  it('kills a program whose input breaks off, instead of ending the input', async () => {
    const { heard, id, session } = await openSession();
    session.stdin.destroy();
    await settle();
    assert.deepEqual(heard.slice(2), [`K${id} .\n`]);
  });

  for (const [what, flood] of [
    ['an endless line', 'a'.repeat(200_000)],
    ['messages that nobody asked for', 'S0 .\n'.repeat(200)],
  ] as const) {
    it(`stops listening after ${what}`, async () => {
      const { guest, host } = await openSession();
      guest.write(flood);
      await settle();
      assert(host.isPaused());
    });
  }

  it('stops listening after a flood of output that was asked for', async () => {
    const { guest, host, id, session } = await openSession();
    session.stdout.resume();
    guest.write(`1${id} eA.\n`.repeat(3_000));
    await settle();
    assert(host.isPaused());
  });

  it('does not pile up answers for a guest that reads none', async () => {
    const { guest, host } = await openSession();
    guest.pause().write('S0 .\n'.repeat(13_000));
    await settle();
    assert(host.destroyed);
  });
});
