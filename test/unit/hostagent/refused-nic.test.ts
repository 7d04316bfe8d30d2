import assert from 'node:assert/strict';
import type { Network } from '../../../src/api/generated/network.ts';
import { buildNetworkHost } from '../../../src/hostagent/device/nic.ts';
import { buildInstance } from '../../support/build-objects.ts';

describe('hostagent/device/nic', () => {
  it('marks only the NIC whose MAC address was refused', () => {
    const conditionText = {
      status: 'False',
      reason: 'AddressTaken',
      message: '',
      lastTransitionTime: '',
    } as const;
    const status = {
      conditions: [{ type: 'Resolved', ...conditionText }],
      heldAddresses: ['lan/00:16:3e:00:00:0a'],
    };
    const network: Network = {
      apiVersion: '',
      kind: 'Network',
      metadata: { name: 'lan' },
      spec: { type: 'bridge' },
    };
    const marks = [{}, { hwaddr: '00:16:3E:00:00:0A' }, { hwaddr: '00:16:3e:00:00:0b' }].map(
      (nic) =>
        buildNetworkHost(buildInstance('web', { status }), 'eth0', { network: 'lan', ...nic }, network)
          .isRefused,
    );
    assert.deepEqual(marks, [undefined, undefined, true]);
  });

  it('gives a NIC a reserved IP address only once the controller has granted it', () => {
    const network: Network = {
      apiVersion: '',
      kind: 'Network',
      metadata: { name: 'lan' },
      spec: { type: 'bridge' },
    };
    const given = (reason: string, observedGeneration: number, heldAddresses: string[] = []) => {
      const verdict = { type: 'Resolved', status: 'False', message: '', lastTransitionTime: '' } as const;
      const status = { conditions: [{ ...verdict, reason, observedGeneration }], heldAddresses };
      const instance = buildInstance('web', { generation: 2, status });
      return buildNetworkHost(instance, 'eth0', { network: 'lan', ipv6Address: 'FD42:0::A' }, network)
        .ipv6Address;
    };
    assert.deepEqual(
      [given('AddressTaken', 2), given('Resolved', 1), given('AddressTaken', 1, ['lan/fd42::a'])],
      [undefined, undefined, 'FD42:0::A'],
    );
  });
});
