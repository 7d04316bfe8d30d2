import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { nicHwaddr } from '../../../../src/api/instance/device-names.ts';
import type { LiveTransferReport, LiveTransferRequest } from '../../../../src/api/link/live-transfer.ts';
import { describeError } from '../../../../src/base/describe-error.ts';
import { moveLive } from '../../../../src/controllers/transfer/move-live.ts';
import type { TransferContext } from '../../../../src/controllers/transfer/transfer-context.ts';
import { TransferEndpoint } from '../../../../src/controllers/transfer/transfer-endpoint.ts';
import { findLiveMoveBlocker, withHwaddrs } from '../../../../src/reconcilers/transfer/live.ts';
import { buildInstance, buildProfile, neverAborted } from '../../../support/build-objects.ts';
import { answerWith } from '../../../support/controllers/answer-with.ts';

const run = 'now';
const buildMachine = (spec: Instance['spec'] = {}, status: Instance['status'] = {}) =>
  buildInstance('vm', {
    uid: 'original',
    spec: { type: 'virtual-machine', ...spec },
    status: { state: 'Running', imageDigest: 'made', ...status },
  });

describe('controllers/transfer/move-live', () => {
  const at = (step: LiveTransferRequest['step'], state?: LiveTransferReport['state'], of = run) =>
    buildMachine({ hold: run, live: { step } }, { live: state && { run: of, state, message: state } });

  async function look(original: Instance, copy: Instance): Promise<string> {
    const deeds: string[] = [];
    const [source, target] = [original, copy].map((one) => {
      const api = answerWith([one], deeds);
      return new TransferEndpoint({ own: api, linked: () => api }, undefined, 'default', neverAborted);
    });
    const spec = { of: { kind: 'Instance', name: 'vm' }, to: 'rome', mode: 'Move', live: true };
    const status = { disks: [{ ...spec.of, uid: 'original' }] };
    const next = await moveLive({ spec, status, run, source, target, nowMs: 0 } as TransferContext).catch(
      describeError,
    ); // all that it reads
    const steps = deeds.flatMap((deed) => /"step":"(\w+)"/.exec(deed)?.[1] ?? []);
    return [...steps, typeof next === 'string' ? next : 'waits'].join(' ');
  }

  const expecting = buildMachine({ hold: run });
  const cases = [
    ['has it offered first', buildMachine(), expecting, /^Send waits$/],
    ['then fetched', at('Send', 'Offered'), expecting, /^Receive waits$/],
    ['ends nothing that is on its way', at('Send', 'Offered'), at('Receive', 'Receiving'), /^waits$/],
    ['nor for an earlier arrival', at('Send', 'Offered'), at('Receive', 'Received', 'then'), /^waits$/],
    ['has it ended when it is there', at('Send', 'Offered'), at('Receive', 'Received'), /^End waits$/],
    ['waits for the word of its member', at('End', 'Offered'), at('Receive', 'Received'), /^waits$/],
    ['goes on with that', at('End', 'Ended'), at('Receive', 'Received'), /^Snapshots$/],
    ['not with that of an earlier run', at('End', 'Ended', 'then'), at('Receive', 'Received'), /^waits$/],
    ['fails when it has gone on', at('End', 'Failed'), at('Receive', 'Received'), /^here: Failed/],
    ['and when the copy is let go', at('Send', 'Offered'), buildMachine(), /the hold on/],
    [
      'and the original',
      buildMachine({}, at('End', 'Ended').status),
      at('Receive', 'Received'),
      /the hold on/,
    ],
  ] as const;
  for (const [what, original, copy, want] of cases)
    it(what, async () => assert.match(await look(original, copy), want));
});

describe('reconcilers/transfer/live', () => {
  const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } as const;
  const cases = [
    ['a machine that runs', buildMachine(), /^$/],
    ['a container', buildInstance('web'), /is a container.*without --live/],
    ['a frozen machine', buildMachine({}, { state: 'Frozen' }), /is not running/],
    ['one with a volume', buildMachine({ devices }), /its volumes \(data\)/],
  ] as const;
  for (const [what, one, want] of cases)
    it(`evaluates ${what}`, () => assert.match(findLiveMoveBlocker(one, () => undefined) ?? '', want));

  it("keeps the MAC addresses, on the networks that the target cluster's profiles name", () => {
    const nic = (network: string, more = {}) => ({ type: 'nic', nic: { network, ...more } }) as const;
    const profile = (network: string) => () =>
      buildProfile('default', { spec: { devices: { eth0: nic(network) } } });
    const own = { ...devices, eth1: nic('lan', { hwaddr: '02:00:00:00:00:01' }) };
    const original = buildMachine({ devices: own });
    assert.deepEqual(
      withHwaddrs(original.spec, original, { here: profile('paris'), there: profile('rome') }).devices,
      {
        ...own,
        eth0: nic('rome', { hwaddr: nicHwaddr('original', 'eth0') }),
      },
    );
  });
});
