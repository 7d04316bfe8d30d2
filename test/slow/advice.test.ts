import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { findFreePort } from '../../scripts/lab/find-free-port.ts';
import { musterdProgram, musterProgram } from '../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../scripts/lab/run-command.ts';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import { decodeJoinToken, encodeJoinToken } from '../../src/api/formats/join-token.ts';
import { instances, members } from '../../src/api/generated/resources.ts';
import { describeDataDir } from '../../src/membership/files/data-dir.ts';
import { neverAborted } from '../support/build-objects.ts';
import { createKey, declareMember, putKey } from '../support/clusters/pre-shared-keys.ts';
import { eventually } from '../support/eventually.ts';
import { SimMembers } from '../support/members/sim-members.ts';

const kubectl = path.join(import.meta.dirname, '../../build/bin/kubectl');
const programs = new Map([
  ['muster', musterProgram()],
  ['musterd', musterdProgram()],
]);

/** Returns the suggested command that begins with these words. */
function readAdvice(message: string, start: string): string {
  const [command] = new RegExp(`(?<=")${start}[^"]*(?=")|(?<=: )${start}.*`).exec(message) ?? [];
  assert(command !== undefined, `no "${start}" in: ${message}`);
  return command;
}

// `test/support/advice.ts` lists the messages by the first words of these titles.
describe('cluster: the commands that messages suggest', function () {
  this.timeout(300_000);
  let sim: SimMembers;

  before(async () => {
    sim = await SimMembers.start();
    assert.equal((await sim.daemons.init('other')).code, 0);
    await sim.daemons.start('other', [], 'sim');
    await untilVoters();
    await succeed('muster launch busybox web --target n3');
    await sim.patch(instances, 'web', { spec: { placement: null } });
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  const kubeconfigOf = (name: string): string => describeDataDir(sim.daemons.dataDir(name)).adminKubeconfig;
  const newAddress = async (): Promise<string> => `127.0.0.1:${await findFreePort()}`;

  async function untilVoters(): Promise<void> {
    for (const name of ['n1', 'n2', 'n3'])
      await sim.until(
        members,
        name,
        ({ status }) => status?.databaseRole === 'voter' && isTrue(status, 'Online'),
      );
  }

  /** Runs a line without a terminal. `values` fills in the placeholders, and `site` is the default cluster. */
  async function run(line: string, values: Record<string, string> = {}, site = 'n1') {
    const [word = '', ...rest] = line.split(' ').map((one) => values[one] ?? one);
    const [program, ...first] = programs.get(word) ?? [kubectl];
    const env = { ...process.env, HOME: sim.daemons.root, KUBECONFIG: kubeconfigOf(site) };
    const { code, stdout, stderr } = await tryCommand(program, [...first, ...rest], {
      env,
      timeoutMs: 120_000,
    });
    return { code, stdout, said: stdout + stderr };
  }

  async function succeed(...order: Parameters<typeof run>) {
    const result = await run(...order);
    assert.equal(result.code, 0, `${order[0]}: ${result.said}`);
    return result;
  }

  async function provoke(...order: Parameters<typeof run>): Promise<string> {
    const { code, said } = await run(...order);
    assert.notEqual(code, 0, `${order[0]}: ${said}`);
    return said;
  }

  const follow = (message: string, start: string, values?: Record<string, string>, site?: string) =>
    succeed(readAdvice(message, start), values, site);

  it('no join token: prints one', async () => {
    const { stderr } = await sim.daemons.join('n4', 'rubbish');
    assert.equal(
      decodeJoinToken((await follow(stderr, 'muster cluster add', { NAME: 'n4' })).stdout).serverName,
      'n4',
    );
  });

  it('witness token: is replaced by another for a witness, whatever is wrong with it', async () => {
    const token = decodeJoinToken((await succeed('muster cluster add w --witness')).stdout);
    const wrong = [
      { secret: '0'.repeat(64) },
      { secret: '0'.repeat(64), expiresAt: '2020-01-01T00:00:00Z' },
      { fingerprint: '0'.repeat(64) },
    ];
    const messages = [await provoke(`muster join --name w2 --token ${encodeJoinToken(token)}`)];
    for (const change of wrong)
      messages.push((await sim.daemons.join('w', encodeJoinToken({ ...token, ...change }))).stderr);
    for (const message of messages)
      assert.match((await follow(message, 'muster cluster add')).said, /for a witness/);
  });

  it('eviction: moves the instance', async () => {
    const file = path.join(sim.daemons.root, 'eviction.json');
    await writeFile(
      file,
      JSON.stringify({
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name: 'web', namespace: 'default' },
      }),
    );
    const said = await provoke(
      `kubectl create --raw /api/v1/namespaces/default/pods/web/eviction -f ${file}`,
    );
    await follow(said, 'muster move', { MEMBER: 'n2' });
    await sim.until(instances, 'web', ({ status }) => status?.member === 'n2');
    await sim.patch(instances, 'web', { spec: { placement: null } });
  });

  it('evacuation: is started and ended with the flags that the user gave', async () => {
    // The default is the other cluster, which has no such member.
    const fenced = await provoke(
      `muster cluster fenced n2 --yes --kubeconfig ${kubeconfigOf('n1')}`,
      {},
      'other',
    );
    const { said } = await succeed(
      `${readAdvice(fenced, 'muster cluster evacuate')} --ignore-budgets`,
      {},
      'other',
    );
    assert.match(readAdvice(said, 'muster cluster restore'), / --ignore-budgets /);
    await follow(said, 'muster cluster restore', {}, 'other');
    await sim.until(instances, 'web', ({ status }) => status?.member === 'n2');
  });

  it('cordon: is lifted', async () => {
    await succeed('kubectl cordon n3');
    await follow((await succeed('muster cluster restore n3')).said, 'kubectl uncordon');
    assert.match((await succeed('muster cluster restore n3')).said, /n3 is in service/);
  });

  it('witness role: is accepted after the evacuation has been ended', async () => {
    await succeed('muster cluster evacuate n2 --yes');
    await follow(await provoke('muster cluster role add n2 witness'), 'muster cluster restore');
    await succeed('muster cluster role add n2 witness');
    await sim.until(instances, 'web', ({ status }) => status?.evacuation === undefined);
    await succeed('muster cluster role remove n2 witness');
  });

  it('blocked removal: is cancelled', async () => {
    await succeed('muster launch busybox tied --target n3 -c cluster.evacuate=stop');
    await untilVoters();
    await follow(await provoke('muster cloud remove n3 --yes'), 'muster cluster restore');
    await sim.until(members, 'n3', ({ spec }) => spec.evacuation?.remove === undefined);
  });

  it('missing link: is looked up', async () => {
    await follow(await provoke('muster cluster link show none'), 'muster cluster link list');
    await follow(await provoke('muster list --cluster none'), 'muster cluster link list');
    await succeed('muster cluster link create pending');
    await follow(await provoke('muster list --cluster pending'), 'muster cluster link info');
  });

  it('links: become active, in the direction that the user asked for', async () => {
    for (const flags of ['--unidirectional', '--unidirectional --token rubbish', '--token rubbish']) {
      const refusal = await provoke(`muster cluster link create peer ${flags}`);
      const { said, stdout } = await follow(refusal, 'muster cluster link create', { NAME: 'peer' }, 'other');
      assert.equal(said.includes('--unidirectional'), flags.includes('--unidirectional'));
      assert.match(
        (await follow(said, 'muster cluster link create', { NAME: 'peer', TOKEN: stdout.trim() })).said,
        /is active/,
      );
      for (const site of ['n1', 'other']) await succeed('muster cluster link delete peer', {}, site);
    }
  });

  it('lost member: is fenced, removed and cleaned', async () => {
    await sim.crash('n3');
    await sim.until(members, 'n3', ({ status }) => status?.state === 'Offline');
    await follow(await provoke('muster cluster fenced n3 --yes'), 'muster cluster set');
    await sim.revive('n3');
    await untilVoters();
    await succeed('muster launch busybox safe --target n3');
    await sim.patch(instances, 'safe', {
      spec: { placement: null, standby: { member: 'n2', everySeconds: 60 } },
    });
    await sim.until(instances, 'safe', ({ status }) => isTrue(status, 'Healable'));
    await sim.daemons.leave('n3');
    const { status } = await sim.until(
      members,
      'n3',
      (one) => one.status?.healing?.message.includes('fenced') === true,
    );
    const fence = readAdvice(status?.healing?.message ?? '', 'muster cluster fenced');
    assert.equal(readAdvice(await provoke('muster cluster remove n3'), 'muster cluster fenced'), fence);
    // The command asks whether the host is off.
    await follow((await succeed(`${fence} --yes`)).said, 'muster cluster show');
    await sim.until(instances, 'safe', (one) => one.status?.member === 'n2');
    const { said } = await succeed('muster cluster remove n3 --force --yes');
    await succeed(
      `${readAdvice(said, 'musterd reset')} --drivers sim --data-dir ${sim.daemons.dataDir('n3')}`,
    );
    // The second time stands for the removal of another member on the same day.
    for (let times = 0; times < 2; times += 1) await follow(said, 'muster cluster rotate-authority');
  });

  it('two members: get a token for a witness', async () => {
    const { said } = await run(`muster doctor --data-dir ${sim.daemons.dataDir('n1')}`);
    assert.match((await follow(said, 'muster cluster add', { NAME: 'w' })).said, /for a witness/);
  });

  it('reset: follows the removal, and the host joins again', async () => {
    const join = async () => sim.daemons.join('n5', await sim.daemons.token('other', 'n5'));
    const directory = `--drivers sim --data-dir ${sim.daemons.dataDir('n5')}`;
    assert.equal((await join()).code, 0);
    const refusal = await provoke(`musterd reset --yes ${directory}`);
    await follow(refusal, 'muster cluster remove', {}, 'other');
    const expelled = await provoke(`musterd run ${directory}`);
    const { stdout } = await follow(expelled, 'muster cluster add', { NAME: 'n5' }, 'other');
    const values = { 'HOST:PORT': await newAddress(), TOKEN: stdout.trim() };
    await succeed(`${readAdvice(expelled, 'musterd join')} --no-run`, values);
  });

  it('compromised member: leaves steps that work', async () => {
    await succeed('muster auth add alice', {}, 'other');
    const { said } = await succeed('muster cluster remove n5 --compromised --yes', {}, 'other');
    for (const start of ['muster auth add NAME', 'muster cluster list', 'muster auth list'])
      await follow(said, start, { NAME: 'alice' }, 'other');
    assert.equal((await sim.daemons.join('n6', await sim.daemons.token('other', 'n6'))).code, 0);
    await succeed('muster cluster remove n6 --force --yes', {}, 'other');
    await follow(
      await provoke(`musterd run --drivers sim --data-dir ${sim.daemons.dataDir('n6')}`),
      'musterd reset',
    );
  });

  it('pre-shared key: lets the host join', async () => {
    const api = sim.daemons.api('other');
    const key = createKey();
    const address = await newAddress();
    const file = path.join(sim.daemons.root, 'key');
    await writeFile(file, key, { mode: 0o600 });
    await putKey(api, 'psk-n7', key);
    await declareMember(api, { name: 'n7', address });
    const command = readAdvice(await provoke('muster cluster add n7', {}, 'other'), 'muster join');
    await eventually('the same advice in its status', 30_000, async () => {
      const { status } = (await api.get(members, { name: 'n7' }, neverAborted)) ?? {};
      assert.equal(readAdvice(findCondition(status, 'Joined')?.message ?? '', 'muster join'), command);
    });
    // `muster join` would also install a service on this machine, after it has passed these flags to `musterd join`.
    const values = {
      muster: 'musterd',
      FILE: file,
      'HOST:PORT': (await sim.daemons.config('other')).address,
    };
    await succeed(`${command} --address ${address} --data-dir ${sim.daemons.dataDir('n7')} --no-run`, values);
  });
});
