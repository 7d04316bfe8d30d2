import assert from 'node:assert/strict';
import type { Network } from '../../../src/api/generated/network.ts';
import { networks } from '../../../src/api/generated/resources.ts';
import { hasRequiredGrant, withAutomaticGrant } from '../../../src/api/network/automatic-grants.ts';

describe('api/network/automatic-grants', () => {
  const network: Network = {
    apiVersion: networks.apiVersion,
    kind: networks.kind,
    metadata: { name: 'lan' },
    spec: { type: 'bridge', grants: [{ instances: ['blue/web'], routes: ['10.0.0.0/8'] }] },
    status: { ipv4Address: '10.9.0.1/24' },
  };
  const need = (subnet: string) => ({ key: 'blue/web', field: 'routes', network: 'lan', subnet }) as const;

  it("requires an explicit grant for an address in the bridge's subnet, even if a wider grant covers it", () => {
    assert.equal(hasRequiredGrant(need('10.7.0.5/32'), network), true);
    const onLink = need('10.9.0.5/32');
    assert.equal(hasRequiredGrant(onLink, network), false);
    assert.equal(hasRequiredGrant(onLink, withAutomaticGrant(network, onLink)), true);
  });
});
