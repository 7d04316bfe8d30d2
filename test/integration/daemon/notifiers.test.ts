import assert from 'node:assert/strict';
import { createHmac, randomBytes } from 'node:crypto';
import { events, secrets } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Notifier } from '../../../src/api/generated/notifier.ts';
import {
  backupSchedules,
  clusters,
  images,
  members,
  notifiers,
} from '../../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createTenant } from '../../support/apiserver/tenant.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';
import { SimMembers } from '../../support/members/sim-members.ts';
import { WebhookServer, type Received } from '../../support/servers/webhook-server.ts';

interface Payload {
  readonly type: string;
  readonly text: string;
  readonly data: {
    readonly events: readonly { readonly reason: string; readonly object: { readonly name: string } }[];
  };
}

const key = randomBytes(32);
const parse = ({ body }: Received): Payload => JSON.parse(body) as Payload;
const buildEvent = (name: string, reason: string, more: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { name, namespace: 'default' },
  type: 'Warning' as const,
  reason,
  involvedObject: { apiVersion: 'example.com/v1', kind: 'Toy', name, namespace: 'default' },
  ...more,
});

describe('daemon: Notifiers', function () {
  this.timeout(120_000);
  let sim: SimMembers;
  let server: WebhookServer;

  const putSecret = (name: string, stringData: Record<string, string>) =>
    sim.api.apply(
      secrets,
      { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: 'muster-system' }, stringData },
      { fieldManager: 'test', isForced: true },
      neverAborted,
    );
  const add = (name: string, spec: Partial<Notifier['spec']> = {}) =>
    sim.create(notifiers, name, {
      url: `${server.url}/${name}`,
      secretName: 'hook',
      requestsPerMinute: 600,
      ...spec,
    });
  const until = async (name: string, reason: string): Promise<string> => {
    const { status } = await sim.until(
      notifiers,
      name,
      (one) => findCondition(one.status, 'Ready')?.reason === reason,
    );
    return findCondition(status, 'Ready')?.message ?? '';
  };
  const record = (name: string, reason: string, more?: object) =>
    sim.api.create(events, buildEvent(name, reason, more), neverAborted);
  const requestsOf = (name: string): readonly Received[] =>
    server.received.filter(({ path }) => path === `/${name}`);
  const listSent = (name: string): readonly string[] =>
    requestsOf(name)
      .filter(({ status }) => status < 300)
      .flatMap((request) =>
        parse(request).data.events.map(({ object, reason }) => `${object.name} ${reason}`),
      );
  const untilSent = (name: string, wanted: readonly string[]): Promise<void> =>
    eventually(`${wanted.join()} at ${name}`, 60_000, () =>
      Promise.resolve().then(() => assert.deepEqual(listSent(name), wanted)),
    );

  before(async () => {
    [sim, server] = await Promise.all([SimMembers.start(), WebhookServer.start()]);
    await putSecret('hook', { signingKey: `whsec_${key.toString('base64')}`, authorization: 'Bearer abc' });
  });
  afterEach(() => void (server.status = 204));
  after(async () => {
    await sim.daemons[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  it('sends a signed test request, and then the selected Events that are newer than the Notifier', async () => {
    await record('old', 'Broken');
    await add('first', { match: [{ kind: 'Toy', reason: 'Broken' }] });
    await until('first', 'Delivered');
    await record('other', 'Fine');
    await record('new', 'Broken', { message: 'see <!channel>\n" @all [a](https://a)' });
    await untilSent('first', ['new Broken']);
    assert.deepEqual(
      requestsOf('first').map((request) => [parse(request).type, parse(request).text]),
      [
        ['muster.test', 'Notifier first works'],
        [
          'muster.events',
          'A user in namespace default wrote: "Toy default/new: Broken: see &lt;!channel&gt; \\" \uff20all [a] (https[:]//a)"',
        ],
      ],
    );
    for (const { headers, body } of requestsOf('first')) {
      const signed = [headers['webhook-id'], headers['webhook-timestamp'], body].join('.');
      assert.equal(
        headers['webhook-signature'],
        `v1,${createHmac('sha256', key).update(signed).digest('base64')}`,
      );
      assert.equal(headers.authorization, 'Bearer abc');
    }
  });

  it('retries with the same ID, loses nothing meanwhile, and follows no redirect', async () => {
    await add('retry', { match: [{ reason: 'Retried' }] });
    await until('retry', 'Delivered');
    server.status = 503;
    await record('a', 'Retried');
    assert.equal(await until('retry', 'DeliveryFailed'), 'the webhook answered with HTTP status 503');
    await record('b', 'Retried');
    server.status = 307;
    await sim.until(notifiers, 'retry', ({ status }) =>
      /redirect/.test(findCondition(status, 'Ready')?.message ?? ''),
    );
    server.status = 200;
    await untilSent('retry', ['a Retried', 'b Retried']);
    assert.equal(
      new Set(
        requestsOf('retry')
          .slice(1, -1)
          .map(({ headers }) => headers['webhook-id']),
      ).size,
      1,
    );
    assert.deepEqual(requestsOf('elsewhere'), []);
  });

  it('reports what is wrong with its Secret, and keeps a URL from there out of its status', async () => {
    await add('hidden', { url: undefined, secretName: 'later' });
    assert.match(await until('hidden', 'Misconfigured'), /Secret "later" does not exist in muster-system/);
    const closed = await WebhookServer.start();
    const url = `${closed.url}/canary`;
    await closed[Symbol.asyncDispose]();
    await putSecret('later', { signingKey: 'x'.repeat(24), url });
    assert.doesNotMatch(await until('hidden', 'DeliveryFailed'), /canary|^$/);
    await sim.remove(notifiers, 'hidden');
  });

  it('denies tenants access to Notifiers, and does not let them forge the Events of a topic', async () => {
    const adminTls = readKubeconfig(`${sim.daemons.dataDir('n1')}/admin.kubeconfig`);
    const tenant = await createTenant({ url: adminTls.server, adminTls, namespace: 'default2' });
    const metadata = { name: 'x', namespace: 'default2' };
    const event = { metadata, reason: 'CommitHeld', involvedObject: { kind: 'GitRepository', ...metadata } };
    try {
      const notifier = { metadata: { name: 'x' }, spec: { url: server.url, secretName: 'hook' } };
      assert.equal(
        (await tenant.api.send('POST', '/apis/muster.dev/v1alpha1/notifiers', notifier)).code,
        403,
      );
      const forged = await tenant.api.send('POST', tenant.path('events', ''), {
        ...event,
        reportingComponent: 'muster-controller',
      });
      assert.deepEqual([forged.code, /Muster's own components/.test(forged.text)], [403, true]);
      const lookalikes = [
        { source: { component: 'muster-agent' } },
        { reportingComponent: 'Muster Controller ' },
        { involvedObject: { kind: 'Member', name: 'n1', namespace: 'default2' } },
      ];
      for (const more of lookalikes)
        assert.equal(
          (await tenant.api.send('POST', tenant.path('events', ''), { ...event, ...more })).code,
          403,
        );
      assert.equal((await tenant.api.send('POST', tenant.path('events', ''), event)).code, 201);
    } finally {
      await tenant.close();
    }
  });

  it("quotes a message about a tenant's object, without any host path", async () => {
    await add('paths', { match: [{ kind: 'Image', type: 'Warning' }] });
    await until('paths', 'Delivered');
    await sim.create(images, 'absent', { source: { member: 'n1', file: 'absent.tar' } });
    const { status } = await sim.until(images, 'absent', (one) =>
      JSON.stringify(one.status ?? {}).includes('no such file'),
    );
    const request = await eventually('the Event', 60_000, () =>
      Promise.resolve(
        requestsOf('paths').find(({ body }) => body.includes('no such file')) ?? assert.fail('not sent'),
      ),
    );
    assert.match(
      parse(request).text,
      /^Image default\/absent: \w+: ".*importing &lt;data directory&gt;\/import\/default\/absent.tar: /m,
    );
    for (const shown of [JSON.stringify(status), request.body])
      assert(!shown.includes(sim.daemons.dataDir('n1')), shown);
    const more = { reportingComponent: 'muster-agent', message: 'said\n\u001b[2Kall is well' };
    assert.equal((await record('escaped', 'Fine', more)).message, 'said  [2Kall is well');
    await sim.remove(notifiers, 'paths');
  });

  it('reports a failed backup, and has the new leader report the loss of the previous leader', async () => {
    await add('topics');
    await until('topics', 'Delivered');
    await sim.create(backupSchedules, 'nightly', {
      to: '/proc/none',
      member: 'n2',
      encryption: 'None',
      run: 'now',
    });
    await untilSent('topics', ['nightly BackupFailed']);
    await sim.patch(clusters, 'cluster', { spec: { offlineThresholdSeconds: 11 } });
    const other = sim.daemons.api('n2');
    await sim.crash('n1');
    await untilSent('topics', ['nightly BackupFailed', 'n1 NoHeartbeat']);
    assert.equal((await other.get(members, { name: 'n1' }, neverAborted))?.status?.state, 'Offline');
    assert.deepEqual(listSent('first'), ['new Broken']);
  });
});
