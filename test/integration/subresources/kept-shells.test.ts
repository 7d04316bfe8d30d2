import assert from 'node:assert/strict';
import { systemClock } from '../../../src/base/clock.ts';
import type { InstanceDriver } from '../../../src/hostagent/instance/driver.ts';
import { createSimSessions } from '../../../src/hostagent/sim/sim-sessions.ts';
import { createInstanceSubresources } from '../../../src/subresources/instance-subresources.ts';
import { replayBufferBytes } from '../../../src/subresources/detachable-shell.ts';
import { MemberConnections } from '../../../src/subresources/member-connections.ts';
import { createUsageReader } from '../../../src/subresources/read-usage.ts';
import { maxShellsPerUser } from '../../../src/subresources/shell-registry.ts';
import {
  musterPath,
  openShellSocket,
  startWebBench,
  type WebBench,
} from '../../support/apiserver/web-bench.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { waitUntil } from '../../support/wait-until.ts';

const instances = `${musterPath}/namespaces/default/instances`;

describe('subresources: a persistent shell session', function () {
  this.timeout(60_000);
  let bench: WebBench;
  let cookie = '';
  // What nobody looks at is slowed down in real time.
  const clock = Object.assign(new FakeClock(), { sleep: (ms: number) => systemClock.sleep(ms / 100) });
  /** The programs that run. */
  const running = new Set<AbortSignal>();
  const open = (query: string, as = cookie) =>
    openShellSocket(`${bench.server.url}${instances}/web/exec?stdin=true&stdout=true&${query}`, {
      ca: bench.server.pki.caPem,
      headers: { cookie: as },
    });
  const keep = (id = 'abcdefgh', as = cookie) => open(`command=cat&tty=true&keep=${id}`, as);
  const allEnd = () => waitUntil(() => assert.equal(running.size, 0));

  before(async () => {
    const sim = createSimSessions(() => 'Ready');
    const held = { uid: '' };
    const driver = {
      observe: (name) =>
        Promise.resolve({ name, uid: held.uid, epoch: 1, state: 'Running', isFrozen: false }),
      open: (name, program, signal) => {
        running.add(signal);
        signal.addEventListener('abort', () => running.delete(signal));
        return sim.open(name, program, signal);
      },
    } as Partial<InstanceDriver> as InstanceDriver; // all that sessions ask of it
    const member = { memberName: 'member-1', clock };
    const endpoint = { server: '', caPem: '' };
    const surroundings = {
      peers: { findByName: () => undefined },
      isOffline: () => false,
      endpoint,
      connections: new MemberConnections(endpoint),
    };
    const subresources = createInstanceSubresources({
      ...member,
      usage: createUsageReader({ ...member, find: () => undefined }),
      events: { record: () => undefined },
      find: () => ({ driver, ...surroundings }),
    });
    bench = await startWebBench({ subresources });
    const head = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', metadata: { name: 'web' } };
    held.uid = (
      await bench.admin.send('POST', instances, { ...head, spec: { image: 'debian' } })
    ).body.metadata.uid;
    const merge = { 'content-type': 'application/merge-patch+json' };
    await bench.admin.send('PATCH', `${instances}/web/status`, { status: { member: 'member-1' } }, merge);
  });
  beforeEach(async () => {
    cookie = await bench.cookieFor();
  });
  after(() => bench.close());

  /** Lets time pass until the member has heard that they are gone, and has waited for them. */
  async function waitOut(): Promise<number> {
    const startMs = clock.now();
    while (running.size > 0 && clock.now() - startMs < 900_000) {
      await bench.admin.send('GET', '/livez');
      await clock.advance(10_000);
    }
    return clock.now() - startMs;
  }

  it('resumes after a lost connection with its last output, until it is closed normally', async () => {
    const first = await keep();
    await first.type('a'.repeat(3 * replayBufferBytes));
    await first.type('end');
    first.socket.terminate();
    const second = await keep();
    await second.type('!');
    assert.equal(second.shown(), `${'a'.repeat(replayBufferBytes - 3)}end!`);
    second.socket.close(1001);
    await second.closed;
    const third = await keep();
    await third.type('?');
    assert.deepEqual([third.shown().slice(-5), running.size], ['end!?', 1]);
    third.socket.close(1000);
    await allEnd();
  });

  it('is taken over from a stalled client, whose input is then ignored', async () => {
    const first = await keep();
    first.socket.pause();
    for (let count = 0; count < 20; count += 1) first.socket.send(Buffer.alloc(1_000_000));
    const second = await keep();
    await second.type('mine');
    first.socket.close(1000);
    first.socket.terminate();
    await second.type('still');
    const third = await keep();
    assert.deepEqual([await second.closed, running.size], [4000, 1]);
    third.socket.close(1000);
    await allEnd();
  });

  it('is not accessible to another user, and ends five minutes after its client disconnects', async () => {
    const own = await keep();
    await own.type('secret');
    const other = await keep(
      'abcdefgh',
      await bench.cookieFor(await bench.server.tlsFor('eve', ['system:masters'])),
    );
    await other.type('!');
    await clock.advance(3_600_000);
    assert.deepEqual([other.shown(), running.size], ['!', 2]);
    for (const { socket } of [own, other]) socket.terminate();
    const waitedMs = await waitOut();
    assert.ok(running.size === 0 && waitedMs >= 300_000, `${waitedMs} ms`);
  });

  it('ends with the Session, also while no client is attached', async () => {
    const left = await keep('left-one');
    const used = await keep('used-one');
    left.socket.terminate();
    await bench.browser.send('DELETE', '/ui/session', undefined, { cookie });
    assert.equal(await used.closed, 1001);
    assert.ok((await waitOut()) < 200_000);
  });

  it('reports how the program has exited, and then starts a new one', async () => {
    const ended = await open('command=false&tty=true&keep=abcdefgh');
    assert.equal(await ended.closed, 1000);
    assert.match(String(ended.messages.at(-1)), /exit status 1/);
    const next = await keep();
    await next.type('new');
    next.socket.close(1000);
    await allEnd();
  });

  it('refuses an invalid ID, a shell without a terminal, and a shell beyond the session limit', async () => {
    for (const query of ['tty=true&keep=short', 'tty=true&keep=a/b/c/d/e/f', 'keep=abcdefgh'])
      await assert.rejects(open(query), /400/);
    for (let count = 0; count < maxShellsPerUser; count += 1)
      (await keep(`number-${count}`)).socket.terminate();
    await assert.rejects(keep(), /429/);
    await waitOut();
    (await keep()).socket.close(1000);
    await allEnd();
  });
});
