import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { setImmediate as settle } from 'node:timers/promises';
import { askQemuAgent, QemuAgent } from '../../../../../src/hostagent/instance/qemu/guest/qemu-agent.ts';
import {
  parseGuestAddresses,
  toAddressLines,
} from '../../../../../src/hostagent/instance/qemu/guest/machine-addresses.ts';
import { parseGuestUsage } from '../../../../../src/hostagent/instance/qemu/guest/guest-agent.ts';
import { FakeClock } from '../../../../support/fake-clock.ts';

/** Each connection begins with the rest of an earlier exchange. */
function openPort(answer: (command: string) => string, isDeaf = false): Duplex {
  return new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _encoding, done) {
      const [, command = '', id] = /"execute":"([\w-]+)"\D*(\d+)?/.exec(chunk.toString()) ?? [];
      if (id === undefined) this.push(answer(command));
      else if (!isDeaf) this.push(`{"return": "old"}\n{"ret\xff{"return": ${id}}\n`, 'latin1');
      done();
    },
  });
}

function createGuest(state = 'thawed', system = 'debian') {
  const guest = { state, isDeaf: false };
  const clock = new FakeClock();
  const states: Record<string, string> = {
    'guest-fsfreeze-freeze': 'frozen',
    'guest-fsfreeze-thaw': 'thawed',
    'guest-shutdown': 'off',
  };
  const obey = (command: string): string =>
    command === 'guest-get-osinfo'
      ? `{"return": {"id": "${system}"}}\n`
      : `{"return": "${(guest.state = states[command] ?? guest.state)}"}\n`;
  return { guest, clock, agent: new QemuAgent(clock, () => Promise.resolve(openPort(obey, guest.isDeaf))) };
}

describe('qemu-guest-agent in a guest that may be hostile', () => {
  it('is frozen until the last of two snapshots is done, also one that fails', async () => {
    const { agent, guest } = createGuest();
    const outer = agent.whileFrozen(1_000, async () => {
      await agent.whileFrozen(1_000, settle);
      await settle();
      throw new Error(guest.state);
    });
    await assert.rejects(outer, /frozen/);
    await settle();
    assert.equal(guest.state, 'thawed');
  });

  it('is not frozen on Windows', async () => {
    const { agent, guest } = createGuest('thawed', 'mswindows');
    assert.equal(await agent.whileFrozen(1_000, () => Promise.resolve(guest.state)), 'thawed');
  });

  it('is thawed when a copy takes too long', async () => {
    const { agent, clock, guest } = createGuest();
    assert.equal(
      await agent.whileFrozen(1_000, () => clock.advance(1_000).then(() => guest.state)),
      'thawed',
    );
  });

  it('is thawed by the next musterd, which retries until the agent responds', async () => {
    const { agent, clock, guest } = createGuest('frozen');
    for (const isDeaf of [true, false]) {
      guest.isDeaf = isDeaf;
      agent.ensureThawed();
      await settle();
      await clock.advance(60_000);
      assert.equal(guest.state, isDeaf ? 'frozen' : 'thawed');
    }
  });

  it('cannot block a snapshot or a reconcile by not responding, and is left no queued command', async () => {
    const { agent, clock, guest } = createGuest();
    guest.isDeaf = true;
    const both = Promise.all([
      agent.whileFrozen(1_000, () => Promise.resolve(guest.state)),
      agent.readAddresses(),
    ]);
    await settle();
    await clock.advance(60_000);
    assert.deepEqual(await both, ['thawed', undefined]);
  });

  it('is not shut down by a request from an earlier start', async () => {
    const { agent, guest } = createGuest();
    agent.requestShutdown();
    agent.end();
    await settle();
    assert.equal(guest.state, 'thawed');
  });

  it('is disconnected after a flood, invalid data or a refusal', async () => {
    for (const answer of ['a'.repeat(300_000), '{{\n', 'null\n', '{"error": {}}\n']) {
      const port = openPort(() => answer);
      await assert.rejects(askQemuAgent(port, 'guest-ping'));
      assert(port.destroyed);
    }
  });

  it('gets nothing but addresses and plain names into the status', () => {
    const told = ['10.0.0.2', '127.0.0.1', '::1', '<b>', { toString: 1 }, 'x\n- a 10.0.0.3'];
    const answer = [
      null,
      { 'ip-addresses': 7 },
      { name: 'Ethernet 2\x1b', 'ip-addresses': told.map((one) => ({ 'ip-address': one })) },
    ];
    assert.deepEqual(parseGuestAddresses(toAddressLines(answer) ?? '', []), [
      { interface: 'Ethernet_2_', family: 'inet', address: '10.0.0.2' },
    ]);
  });
});

describe('the resource usage that a guest reports', () => {
  const parse = (total: number, available: number, loadavg = '0.1 0.2 0.3 1/55 99\n') =>
    parseGuestUsage(`MemTotal:  ${total} kB\nMemAvailable:  ${available} kB\n`, loadavg, 8_192);

  it('accepts only plausible values', () => {
    assert.deepEqual(parse(4, 3), { memoryBytes: 1_024, memoryLimitBytes: 4_096, processCount: 55 });
    for (const usage of [parse(9, 3), parse(4, 5), parse(4, -1), parse(4, 3, '')])
      assert.equal(usage, undefined);
  });
});
