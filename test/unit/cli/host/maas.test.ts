import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import { systemClock } from '../../../../src/base/clock.ts';
import { describeError } from '../../../../src/base/describe-error.ts';
import { provisionHost, type ProvisioningGoal } from '../../../../src/cli/host/provision-host.ts';
import type { HostRecord } from '../../../../src/cli/host/host-record.ts';
import { callMaasApi } from '../../../../src/cli/host/maas/call-maas-api.ts';
import { createMaasHostProvider, type MaasOptions } from '../../../../src/cli/host/maas/maas-source.ts';
import { maasKey, startMaas, type MaasMachine, type TestMaas } from '../../../support/servers/maas-server.ts';

const token = randomBytes(120).toString('base64');
const host: HostRecord = { name: 'h1', source: 'maas', claim: randomUUID(), placeId: '', place: '' };

describe('cli/host: machines of MAAS', () => {
  let maas: TestMaas;
  let machines: readonly MaasMachine[];
  let world: {
    booted: string[];
    told: string[];
    tokens: number;
    isForgotten: boolean;
    isMember: boolean;
    failure?: string;
  };

  beforeEach(async () => {
    world = { booted: [], told: [], tokens: 0, isForgotten: false, isMember: false };
    machines = [
      { id: 'theirs', zone: 'east', tags: ['fast'], status: 'Deployed', agent: 'juju' },
      { id: 'a1', zone: 'west', tags: [], status: 'Ready' },
      { id: 'b2', zone: 'east', tags: ['fast', 'big'], status: 'Ready' },
    ];
    maas = await startMaas({
      machines,
      deploy(_machine, userData) {
        world.booted.push(userData);
        return world.failure === undefined
          ? Promise.resolve(['192.0.2.7'])
          : Promise.reject(new Error(world.failure));
      },
    });
  });

  afterEach(async () => {
    await maas[Symbol.asyncDispose]();
    for (const secret of [token, btoa(token), ...maasKey.split(':'), '\u001b'])
      assert(!world.told.join().includes(secret), world.told.join('\n'));
  });

  const open = (requests?: MaasOptions) => createMaasHostProvider({ url: maas.url, key: maasKey }, requests);

  /** With a clock that does not wait. */
  async function make({
    requests,
    keepsFailed = false,
    joins = true,
  }: { requests?: MaasOptions; keepsFailed?: boolean; joins?: boolean } = {}) {
    let nowMs = 0;
    const clock = {
      ...systemClock,
      now: () => nowMs,
      sleep: (ms: number) => Promise.resolve(void (nowMs += ms)),
    };
    const goal: ProvisioningGoal = {
      buildUserData: () => Promise.resolve(`${token} ${(world.tokens += 1)}`),
      findMissing: ({ addresses = [] }) => Promise.resolve(joins && addresses.length > 0 ? undefined : ''),
      isUnderway: () => Promise.resolve(world.isMember),
      forget: () => Promise.resolve(void (world.isForgotten = true)),
    };
    const report = (line: string) => void world.told.push(line);
    return provisionHost(host, goal, {
      source: await open(requests),
      clock,
      report,
      endMs: 150_000,
      keepsFailed,
    });
  }

  /** The next so many answers to that operation are spoilt, after it has taken effect. */
  function spoil(
    wanted: string,
    how: (response: ServerResponse) => unknown,
    times = 1,
    isDue = () => true,
  ): void {
    let left = times;
    maas.intercept = (op, response) => {
      if (op !== wanted || left === 0 || !isDue()) return false;
      left -= 1;
      how(response);
      return true;
    };
  }

  it('deploys a matching machine, reads its zone, and releases only that machine', async () => {
    const state = await make({
      requests: {
        constraints: [
          ['tags', 'fast'],
          ['tags', 'big'],
        ],
      },
    });
    assert.deepEqual(
      [state?.failureDomain, state?.maasMachine, state?.addresses],
      ['east', 'node-b2', ['192.0.2.7']],
    );
    assert.deepEqual(world.booted, [`${token} 1`]);
    for (const _time of [1, 2]) await (await open()).remove(host);
    assert.deepEqual(maas.changes, ['allocate b2', 'deploy b2', 'release b2']);
  });

  for (const op of ['allocate', 'deploy']) {
    it(`repeats no action when the response to ${op} is lost`, async () => {
      spoil(op, (response) => response.destroy());
      assert.equal(await make(), undefined);
      assert.match(world.told.join(), /the same command to continue/);
      assert.notEqual(await make(), undefined);
      assert.deepEqual(maas.changes, ['allocate a1', 'deploy a1']);
      assert.deepEqual(world.booted, [`${token} ${world.tokens}`], 'its token is the last one that was made');
    });
  }

  it('shows the events of a deployment that fails, and releases the machine', async () => {
    world.failure = 'curtin found no disk \u001b[2J';
    assert.equal(await make(), undefined);
    assert.match(
      world.told.join('\n'),
      /node-a1 is Failed deployment\n[^]*found no disk[^]*the host was removed/,
    );
    assert.deepEqual([maas.changes.at(-1), world.isForgotten], ['release a1', true]);
  });

  it('keeps a failed machine on request, also in a later run', async () => {
    world.failure = 'no disk';
    await make({ keepsFailed: true });
    await make();
    assert.deepEqual([maas.changes, world.isForgotten], [['allocate a1', 'deploy a1'], false]);
  });

  it('keeps a machine that has joined the cluster, regardless of its MAAS status', async () => {
    Object.assign(world, { failure: 'no disk', isMember: true });
    await make();
    assert.deepEqual(maas.changes, ['allocate a1', 'deploy a1']);
  });

  it('keeps a host that does not join before the timeout, and prints the location of its log', async () => {
    assert.equal(await make({ joins: false }), undefined);
    assert.match(world.told.join(), /--timeout.*cloud-init-output\.log on node-a1/);
    assert.equal(machines[1]?.status, 'Deployed');
  });

  it('reports that no machine fits', async () => {
    await make({ requests: { constraints: [['zone', 'north']] } });
    assert.match(world.told.join(), /returned 409: No available machine/);
    assert.deepEqual([maas.changes, world.isForgotten], [[], true]);
  });

  it('does not print an error that contains the secrets', async () => {
    spoil('deploy', (response) => response.writeHead(400).end(`bad ${maasKey} with ${btoa(token)}`));
    await make();
    assert.match(world.told.join(), /returned 400: bad …:…:… with …/);
  });

  for (const [times, isReached] of [
    [3, true],
    [Infinity, false],
  ] as const) {
    it(`${isReached ? 'outlasts' : 'gives up after'} ${times} failures of a gateway`, async () => {
      spoil(
        'read',
        (response) => response.writeHead(502).end(),
        times,
        () => world.booted.length > 0,
      );
      assert.equal((await make()) !== undefined, isReached);
      assert.deepEqual(maas.changes, ['allocate a1', 'deploy a1']);
    });
  }

  it('releases neither of two machines that are allocated under the same agent name', async () => {
    for (const machine of machines) machine.agent = `muster-${host.claim}`;
    Object.assign(machines[1] ?? {}, { status: 'Deployed' });
    await assert.rejects((await open()).remove(host), /has both node-theirs and node-a1/);
    assert.deepEqual(maas.changes, []);
  });

  const send = (body: unknown) => (response: ServerResponse) => response.end(JSON.stringify(body));
  const hostile: readonly [string, (response: ServerResponse) => unknown, RegExp][] = [
    ['a page of HTML', (response) => response.end('<html>'), /not JSON; .* ends with \/MAAS/],
    ['no list', send({ machines: [] }), /did not return a list of machines/],
    ['a list of nothing', send([null]), /without a valid system_id/],
    ['a path as id', send([{ system_id: '../users', status_name: 'Ready' }]), /without a valid system_id/],
    [
      'all machines, whatever is asked',
      send([{ system_id: 'x', status_name: 'Deployed' }]),
      /ignores the agent_name filter, so it/,
    ],
    [
      'a redirection',
      (response) => response.writeHead(302, { location: 'http://127.0.0.1:1/' }).end(),
      /returned 302/,
    ],
    ['too much', (response) => response.end(Buffer.alloc(9 * 2 ** 20)), /larger than/],
  ];
  for (const [title, how, message] of hostile) {
    it(`refuses a server that answers with ${title}`, async () => {
      spoil('read', how);
      assert.match(await open().then(() => 'taken', describeError), message);
    });
  }

  it('does not wait forever for the rest of an answer', async () => {
    spoil('read', (response) => response.write('['));
    const asked = callMaasApi({ url: maas.url, key: maasKey }, { path: 'machines/' }, 200);
    assert.match(await asked.then(() => 'taken', describeError), /timeout/);
  });

  it('is refused by MAAS if the API key has the wrong secret', async () => {
    await assert.rejects(
      createMaasHostProvider({ url: maas.url, key: `${maasKey}x` }),
      /401 \(the key was rejected/,
    );
  });
});
