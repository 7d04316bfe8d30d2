import assert from 'node:assert/strict';
import type {
  NetworkObservation,
  NetworkSpec,
  NetworkComponent,
} from '../../../../src/hostagent/network/driver.ts';
import {
  planNicDhcpAndRules,
  planNetwork,
  planNetworkRemoval,
} from '../../../../src/hostagent/network/plan.ts';

const network: NetworkSpec = {
  name: 'muster0',
  uid: 'n1',
  interface: 'muster0',
  hwaddr: '00:16:3e:00:00:01',
  mtu: 1_500,
  dns: { domain: 'muster', hasNames: true },
  externalInterfaces: [],
  takenInterfaces: [],
};
const pieceOf = (id: string): NetworkComponent => ({ id, text: `of ${id}`, digest: `${id}-1` });
const wanted = ['link', 'rules', 'host/forward', 'service'].map(pieceOf);
const complete = new Map(wanted.map(({ id, digest }) => [id, digest]));

describe('hostagent/network/plan', () => {
  const cases: readonly {
    readonly name: string;
    readonly wanted?: readonly NetworkComponent[];
    readonly ownerUid?: string;
    readonly pieces: ReadonlyMap<string, string>;
    readonly want: readonly string[];
  }[] = [
    {
      name: 'makes all of it in order',
      pieces: new Map(),
      want: ['putPiece link', 'putPiece rules', 'putPiece host/forward', 'putPiece service'],
    },
    { name: 'has nothing to do twice', ownerUid: 'n1', pieces: complete, want: [] },
    {
      name: 'makes anew what differs',
      ownerUid: 'n1',
      pieces: new Map([...complete, ['rules', 'rules-0']]),
      want: ['putPiece rules'],
    },
    {
      name: 'removes what is not wanted any more, and nothing that is the host’s',
      wanted: wanted.slice(0, 2),
      ownerUid: 'n1',
      pieces: complete,
      want: ['removePiece service'],
    },
    {
      name: 'removes an earlier network of the same name first',
      ownerUid: 'n0',
      pieces: complete,
      want: ['deleteNetwork'],
    },
  ];
  for (const { name, wanted: rendered = wanted, want, pieces, ownerUid } of cases) {
    it(name, () => {
      const observed = { pieces, ...(ownerUid === undefined ? {} : { ownerUid }) };
      const steps = planNetwork(network, rendered, observed).map((step) => {
        if (step.action === 'putPiece') return `${step.action} ${step.piece.id}`;
        return step.action === 'removePiece' ? `${step.action} ${step.id}` : step.action;
      });
      assert.deepEqual(steps, want);
    });
  }

  it('deletes only resources that Muster manages', () => {
    const observed: readonly Pick<NetworkObservation, 'ownerUid' | 'pieces'>[] = [
      { ownerUid: 'n1', pieces: complete },
      { pieces: new Map([['service', 'service-1']]) },
      { pieces: new Map([['host/forward', 'host/forward-1']]) },
      { ownerUid: 'other', pieces: complete },
    ];
    const actions = observed.map((one) => planNetworkRemoval(one, 'n1').map(({ action }) => action));
    assert.deepEqual(actions, [['deleteNetwork'], ['deleteNetwork'], [], []]);
  });

  it('removes stale DHCP host entries, and writes the current ones', () => {
    const host = { id: 'mv2', hwaddr: '00:16:3e:00:00:02', isUnfiltered: false };
    assert.deepEqual(planNicDhcpAndRules(network, [host], { hostIds: ['mv1', 'mv2'] }), [
      { action: 'removeHost', id: 'mv1' },
      { action: 'putHost', host, network },
      { action: 'guardPorts', ids: ['mv2'] },
    ]);
  });
});
