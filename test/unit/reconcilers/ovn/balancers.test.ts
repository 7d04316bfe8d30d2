import assert from 'node:assert/strict';
import type { CompiledForward } from '../../../../src/api/policy/forwards.ts';
import { renderBalancers } from '../../../../src/reconcilers/ovn/balancers.ts';
import type { LogicalNetwork } from '../../../../src/reconcilers/ovn/logical-network.ts';
import { buildNetwork } from '../../../support/build-objects.ts';

describe('reconcilers/ovn/balancers', () => {
  it("omits the load balancers above one namespace's limit, and none of another", () => {
    const targets = Array.from({ length: 100 }, (_, index) => ({
      nic: `${index}`,
      address: `10.1.0.${index}`,
    }));
    const forwards = ['a/1', 'a/2', 'a/3', 'a/4', 'a/5', 'a/6', 'b/1'].map((key): CompiledForward => ({
      key,
      listenAddress: '192.0.2.80',
      targets,
      ports: [{ protocol: 'tcp', first: 1, last: 100 }],
    }));
    const logical: LogicalNetwork = {
      network: buildNetwork('net', { uid: 'u' }),
      forwards,
      ports: [],
      peers: [],
      way: undefined,
      barredSet: '',
      policy: { groups: [], sets: new Map(), problems: [] },
    };
    const problems: string[] = [];
    assert.equal(renderBalancers(logical, problems).length, 6);
    assert.match(problems.join(), /^NetworkForward a\/6 is skipped[^,]*$/);
  });
});
