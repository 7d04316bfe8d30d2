import assert from 'node:assert/strict';
import type { NetworkStatusMember } from '../../../../src/api/generated/network.ts';
import { evaluateNetworks } from '../../../../src/cli/doctor/evaluate-cluster.ts';
import { readinessStep } from '../../../../src/reconcilers/network/readiness.ts';
import { neverAborted } from '../../../support/build-objects.ts';
import { buildNetwork } from '../../../support/host/parent-lab.ts';

const walled = (name: string): NetworkStatusMember => ({
  name,
  state: 'Created',
  firewall: 'ufw drops DNS; run: x',
});
const lanWith = (members?: NetworkStatusMember[]) => ({
  ...buildNetwork('lan', { type: 'bridge' }),
  status: { members },
});

describe('reconcilers/network/readiness', () => {
  const cases: readonly (readonly [NetworkStatusMember[] | undefined, RegExp])[] = [
    [undefined, /blocked.*waiting for m1/],
    [[walled('m2')], /blocked.*waiting for m1/],
    [[{ name: 'm1', state: 'Created' }], /settled.*created on 1 member/],
    [[walled('m1')], /settled.*a firewall on m1 blocks its traffic/],
  ];
  for (const [members, wanted] of cases) {
    it(`${JSON.stringify(members)}: ${String(wanted)}`, async () => {
      const outcome = await readinessStep.run(
        lanWith(members),
        { listOnlineMembers: () => ['m1'] },
        neverAborted,
      );
      assert.match(JSON.stringify(outcome), wanted);
    });
  }

  it('reports a missing parent instead of waiting forever', async () => {
    const lan = { ...buildNetwork('lan', { type: 'macvlan' }), status: {} };
    const outcome = await readinessStep.run(lan, { listOnlineMembers: () => ['m1'] }, neverAborted);
    assert.match(JSON.stringify(outcome), /NoParent.*spec\.parent.*"isStalled":true/);
  });

  it('is explained by "muster doctor", which merges identical member errors and lists BGP sessions that are down', () => {
    const bgpPeers = [
      { address: '192.0.2.1', state: 'Established' as const },
      { address: '192.0.2.2', state: 'Failed' as const, message: 'it takes frr' },
    ];
    const findings = evaluateNetworks([lanWith([walled('m1'), { ...walled('m2'), bgpPeers }]), lanWith()]);
    assert.deepEqual(
      findings.map(({ message, help }) => [message, help]),
      [
        ['on m1, m2 a firewall blocks its traffic', 'ufw drops DNS; run: x'],
        ['on m2 there is no BGP session with 192.0.2.2', 'it takes frr'],
      ],
    );
  });
});
