import assert from 'node:assert/strict';
import { findNewerKernel } from '../../../../src/hostagent/update/find-reboot-reason.ts';
import { describeFailure } from '../../../../src/hostagent/update/host-system.ts';
import {
  planUpdate,
  type UpdateFacts,
  type UpdateRecord,
} from '../../../../src/hostagent/update/plan-update.ts';

const record = (state: UpdateRecord['state'], request = 'r') => ({
  record: { request, state, bootId: 'first' },
});
const through = { ...record('Updating'), run: { state: 'Succeeded' }, needsReboot: true } as const;

describe('hostagent: the update of a host', () => {
  const cases: readonly (readonly [string, Partial<UpdateFacts>, string])[] = [
    ['begins', {}, 'update Updating'],
    ['begins again for another request', record('Failed', 'old'), 'update Updating'],
    ['does not begin in service', { isEvacuated: false }, 'waiting until the member is evacuated'],
    ['does not end an earlier one', { run: { state: 'Running' } }, 'waiting for an earlier update to finish'],
    ['runs', { ...record('Updating'), run: { state: 'Running' }, needsReboot: true }, 'Updating'],
    [
      'fails',
      { ...record('Updating'), run: { state: 'Failed', message: 'apt' }, needsReboot: true },
      'Failed apt',
    ],
    ['loses its power', { ...record('Updating'), bootId: 'second' }, 'Failed its update was interrupted'],
    ['needs no reboot', { ...through, needsReboot: false }, 'Done'],
    ['reboots', through, 'reboot Rebooting'],
    [
      'does not reboot while another is away',
      { ...through, obstacle: 'b is away' },
      'its reboot is delayed: b is away',
    ],
    [
      'does not reboot in service',
      { ...through, isEvacuated: false },
      'its reboot is delayed: the member is not evacuated',
    ],
    ['does not ask twice for the reboot', { ...through, ...record('Rebooting') }, 'Rebooting'],
    [
      'reboots once, also where that has not helped',
      { ...through, ...record('Rebooting'), bootId: 'second' },
      'Done',
    ],
    ['is not tried again by itself', record('Failed'), 'Failed'],
  ];
  for (const [what, facts, want] of cases)
    it(what, () => {
      const plan = planUpdate({
        request: 'r',
        record: undefined,
        bootId: 'first',
        run: { state: 'Absent' },
        isEvacuated: true,
        needsReboot: false,
        obstacle: undefined,
        ...facts,
      });
      assert.equal(
        'wait' in plan
          ? plan.wait
          : [plan.act, plan.record.state, plan.record.message].filter(Boolean).join(' '),
        want,
      );
    });

  for (const [running, installed, want] of [
    ['6.1.0-9-amd64', ['6.1.0-9-amd64', '6.1.0-10-amd64'], '6.1.0-10-amd64'],
    ['6.1.0-10-amd64', ['6.1.0-9-amd64', '6.1.0-10-amd64'], undefined],
    ['6.1.0-9-amd64', ['6.1.0-10-cloud-amd64'], undefined],
    ['6.1.0-37-amd64', ['6.12.48+deb13-amd64'], '6.12.48+deb13-amd64'],
    ['6.8.0-99-generic', ['6.8.0-100-generic', '6.11.0-9-generic'], '6.11.0-9-generic'],
    ['6.12.1', ['6.13.0-1-amd64'], undefined],
  ] as const)
    it(`finds ${want ?? 'nothing'} newer than kernel ${running} among ${installed.join(', ')}`, () => {
      assert.equal(
        findNewerKernel(running, [
          'vmlinuz',
          'config-9.0.0-amd64',
          ...installed.map((one) => `vmlinuz-${one}`),
        ]),
        want,
      );
    });

  it("reports apt's first error, without credentials", () => {
    const log =
      'Reading\nE: Failed to fetch https://me:secret@example.org/InRelease\nE: Some index files failed';
    assert.match(describeFailure(log), /^E: Failed to fetch https:\/\/example\.org\/InRelease; /);
  });
});
