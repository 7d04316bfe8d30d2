import assert from 'node:assert/strict';
import { secrets, type Event, type Secret } from '../../../src/api/builtin.ts';
import { encodeSecretText } from '../../../src/api/formats/secret-text.ts';
import type { Notifier } from '../../../src/api/generated/notifier.ts';
import { notifiers } from '../../../src/api/generated/resources.ts';
import { deliver, type NotifierDeliveryState } from '../../../src/controllers/notifier/deliver.ts';
import { readWebhook } from '../../../src/reconcilers/notifier/build-request.ts';
import { findSentVersion, isSelected } from '../../../src/reconcilers/notifier/select-events.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { WebhookServer } from '../../support/servers/webhook-server.ts';

const signingKey = 'k'.repeat(24);
const buildSecret = (data: Record<string, string>): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 's', namespace: 'muster-system' },
  data: Object.fromEntries(Object.entries(data).map(([key, text]) => [key, encodeSecretText(text)])),
});
const buildEvent = (
  kind: string,
  reason: string,
  version = 1,
  reportingComponent = 'muster-controller',
): Event => ({
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { name: `e${version}`, resourceVersion: String(version) },
  involvedObject: { kind, name: 'x' },
  type: 'Warning',
  reason,
  reportingComponent,
});
const buildNotifier = (spec: Partial<Notifier['spec']>, sentVersion?: string): Notifier => ({
  apiVersion: notifiers.apiVersion,
  kind: notifiers.kind,
  metadata: { name: 'n', generation: 1, resourceVersion: '1' },
  spec: { secretName: 's', ...spec },
  status: { sentVersion },
});

/** A Notifier, and a function that runs one pass. The store's version is above 5 afterwards. */
async function prepareDelivery(spec: Partial<Notifier['spec']>, data: Record<string, string> = {}) {
  const clusterApi = new MemoryClusterApi([buildNotifier(spec), buildSecret({ signingKey, ...data })]);
  for (const type of 'abcde')
    await clusterApi.mergePatch(secrets, { name: 's', namespace: 'muster-system' }, { type }, {});
  const clock = new FakeClock();
  const pace: NotifierDeliveryState = { generation: '', notBeforeMs: 0, failures: 0, upTo: undefined };
  const read = async (): Promise<Notifier> =>
    (await clusterApi.get(notifiers, { name: 'n' })) ?? assert.fail();
  async function pass(events: readonly Event[], hasConflict = false) {
    await clock.advance(60_000);
    const stored = await read();
    if (hasConflict)
      await clusterApi.mergePatch(
        notifiers,
        { name: 'n' },
        { metadata: { labels: { at: String(clock.now()) } } },
        {},
      );
    return deliver(
      { clusterApi, clock, clusterId: 'c', random: () => 0.5 },
      stored,
      events,
      pace,
      neverAborted,
    );
  }
  return { clock, pass, read };
}

describe('controllers/notifier', () => {
  const held = buildEvent('GitRepository', 'CommitHeld');
  const selections: readonly (readonly [string, Partial<Notifier['spec']>, Event, boolean])[] = [
    ['all topics by default', {}, held, true],
    ['a healed instance', { topics: ['Healing'] }, buildEvent('Instance', 'Healed'), true],
    ['no other topic', { topics: ['Healing'] }, held, false],
    ['no topic beside match', { match: [{ kind: 'Toy' }] }, held, false],
    ['a topic that is named beside match', { topics: ['CommitHeld'], match: [{ kind: 'Toy' }] }, held, true],
    ['no look-alike for a topic', {}, buildEvent('Member', 'NoHeartbeat', 1, 'tenant'), false],
    [
      'only what has all fields of an entry',
      { match: [{ type: 'Warning', namespace: 'blue' }] },
      held,
      false,
    ],
  ];
  for (const [title, spec, event, wanted] of selections)
    it(`selects ${title}`, () => assert.equal(isSelected({ secretName: 's', ...spec }, event), wanted));

  const problems: readonly (readonly [string | undefined, Record<string, string>, RegExp])[] = [
    ['http://a', { signingKey: 'short' }, /at least 24 bytes/],
    ['http://a', { signingKey: `whsec_${signingKey}!${signingKey}` }, /must be base64/],
    [undefined, { signingKey }, /set either spec.url or/],
    ['http://a', { signingKey, url: 'http://b' }, /are set; remove one/],
    [undefined, { signingKey, url: 'file:///etc/passwd' }, /must be an http or https URL/],
    [undefined, { signingKey, url: 'https://user:word@a' }, /without a user name/],
    ['http://a', { signingKey, authorization: 'a\nb' }, /one line of ASCII/],
  ];
  for (const [url, data, problem] of problems)
    it(`refuses ${JSON.stringify({ url, ...data, signingKey: data['signingKey']?.length })}`, () =>
      assert.match(JSON.stringify(readWebhook({ secretName: 's', url }, buildSecret(data))), problem));

  it('ignores a saved delivery position that belongs to a different revision history', () => {
    assert.deepEqual(
      ['0', '900', undefined].map((version) => findSentVersion(buildNotifier({}, version))),
      [0, 1, 1],
    );
  });

  it('does not repeat a delivered request while its status cannot be written', async () => {
    await using server = await WebhookServer.start();
    const { pass, read } = await prepareDelivery({ url: server.url });
    const events = [buildEvent('Member', 'NoHeartbeat', 2)];
    await pass([]);
    for (let count = 0; count < 3; count += 1) await assert.rejects(pass(events, true));
    await pass(events);
    await pass(events);
    assert.deepEqual([server.received.length, (await read()).status?.sentVersion], [2, '2']);
  });

  it('retries the same body, and continues when the Event of a failed request is replaced', async () => {
    await using server = await WebhookServer.start();
    const { pass, read } = await prepareDelivery({ url: server.url });
    const first = { ...buildEvent('Member', 'NoHeartbeat', 2), lastTimestamp: '2026-01-01T00:00:00Z' };
    server.status = 503;
    await pass([first]);
    await pass([first]);
    assert.equal(server.received[1]?.body, server.received[0]?.body);
    server.status = 204;
    await pass([buildEvent('Member', 'NoHeartbeat', 3)]);
    assert.equal((await read()).status?.sentVersion, '3');
  });

  it('takes Retry-After as seconds and as a date', async () => {
    await using server = await WebhookServer.start();
    const { clock, pass } = await prepareDelivery({ url: server.url });
    server.status = 429;
    server.headers = { 'retry-after': '50' };
    assert.deepEqual(await pass([]), { recheckMs: 50_000 });
    server.headers = { 'retry-after': new Date(clock.now() + 3_600_000).toUTCString() };
    assert.deepEqual(await pass([]), { recheckMs: 300_000 });
  });

  it('keeps the host of a secret URL out of the status', async () => {
    const closed = await WebhookServer.start();
    const { pass, read } = await prepareDelivery({}, { url: closed.url });
    await closed[Symbol.asyncDispose]();
    await pass([]);
    const status = JSON.stringify((await read()).status);
    assert.deepEqual([status.includes('<host>'), status.includes('127.0.0.1')], [true, false]);
  });

  it('obeys the rate limit, and sends queued Events in batches of 50', async () => {
    await using server = await WebhookServer.start();
    const clusterApi = new MemoryClusterApi([
      buildNotifier({ url: server.url, requestsPerMinute: 2 }),
      buildSecret({ signingKey }),
    ]);
    const clock = new FakeClock();
    // All kinds share one counter, so each status is written at a later version than these Events have.
    for (let count = 0; count < 130; count += 1)
      await clusterApi.mergePatch(
        secrets,
        { name: 's', namespace: 'muster-system' },
        { type: String(count) },
        {},
      );
    const pace: NotifierDeliveryState = { generation: '', notBeforeMs: 0, failures: 0, upTo: undefined };
    const events = Array.from({ length: 120 }, (_, index) =>
      buildEvent('Member', 'NoHeartbeat', 121 - index),
    );
    const countAfter = async (ms: number, available: number): Promise<readonly number[]> => {
      await clock.advance(ms);
      const stored = (await clusterApi.get(notifiers, { name: 'n' })) ?? assert.fail();
      await deliver(
        { clusterApi, clock, clusterId: 'c', random: () => 0.5 },
        stored,
        events.slice(-available),
        pace,
        neverAborted,
      );
      return server.received.map(
        ({ body }) => (JSON.parse(body) as { data: { events: [] } }).data.events.length,
      );
    };
    assert.deepEqual(await countAfter(0, 1), [1]);
    assert.deepEqual(await countAfter(29_999, 120), [1]);
    assert.deepEqual(await countAfter(1, 120), [1, 50]);
    await countAfter(30_000, 120);
    await countAfter(30_000, 120);
    assert.deepEqual(await countAfter(30_000, 120), [1, 50, 50, 19]);
  });
});
