import type { Instance } from '../../src/api/generated/instance.ts';
import type { NetworkForward } from '../../src/api/generated/network-forward.ts';
import type { Network } from '../../src/api/generated/network.ts';
import * as kinds from '../../src/api/generated/resources.ts';
import { linkToPage } from '../model/links.ts';
import { descriptionColumn, fieldColumn, linkColumn, stateColumn } from '../objects/columns.tsx';
import type { View } from '../objects/view.ts';
import { Card, Facts } from '../widgets/parts.tsx';
import { PartsCard, partsColumn } from './member-parts.tsx';

function describeType({ spec: { type, bridge } }: Network): string {
  return bridge?.mode === undefined || bridge.mode === 'standard' ? type : `${type}, ${bridge.mode}`;
}

const networkView: View<Network> = {
  resource: kinds.networks,
  columns: [
    stateColumn,
    { key: 'type', title: 'Type', width: 8, text: describeType },
    fieldColumn('IPv4', 'status.ipv4Address', { width: 10 }),
    fieldColumn('IPv6', 'status.ipv6Address', { isExtra: true }),
    partsColumn,
  ],
  drawCards: (network) => (
    <>
      <PartsCard object={network} />
      <Card title="Network">
        <Facts
          facts={[
            ['Type', describeType(network)],
            ['Parent', network.spec.parent],
            ['IPv4', network.status?.ipv4Address],
            ['IPv6', network.status?.ipv6Address],
            ['ACLs', network.spec.acls?.join(', ')],
            ['Allowed namespaces', network.spec.namespaces?.join(', ')],
            [
              'Leases',
              <a href={linkToPage('addresses', { q: `network:${network.metadata.name}` })}>Show addresses</a>,
            ],
          ]}
        />
      </Card>
    </>
  ),
};

const forwardView: View<NetworkForward> = {
  resource: kinds.networkForwards,
  title: 'Forwards',
  columns: [
    stateColumn,
    linkColumn('Network', 'spec.network', kinds.networks),
    fieldColumn('Listen address', 'spec.listenAddress', { width: 10 }),
    {
      key: 'port',
      title: 'Ports',
      width: 7,
      text: ({ spec }) => spec.ports?.map(({ port }) => port).join(', ') ?? 'all',
    },
    {
      key: 'target',
      title: 'Targets',
      text: ({ status }) => status?.targets?.map(({ instance }) => instance).join(', '),
    },
  ],
};

export const networkViews: readonly View[] = [
  networkView,
  {
    resource: kinds.networkACLs,
    title: 'ACLs',
    columns: [
      stateColumn,
      fieldColumn('Priority', 'spec.priority', { width: 6, isNumber: true }),
      descriptionColumn,
    ],
  },
  { resource: kinds.networkAddressSets, title: 'Address sets', columns: [stateColumn, descriptionColumn] },
  forwardView,
  {
    resource: kinds.networkZones,
    title: 'Zones',
    columns: [stateColumn, fieldColumn('Records', 'status.recordCount', { width: 6, isNumber: true })],
  },
];

/** A second view of the instances, with their network details. */
export const addressView: View<Instance> = {
  resource: kinds.instances,
  title: 'Addresses',
  makers: [],
  columns: [
    ...(['inet', 'inet6'] as const).map((family) => ({
      key: family === 'inet' ? 'ipv4' : 'ipv6',
      title: family === 'inet' ? 'IPv4' : 'IPv6',
      text: ({ status }: Instance) =>
        status?.addresses
          ?.filter((one) => one.family === family)
          .map(({ address }) => address)
          .join(', '),
    })),
    {
      key: 'network',
      title: 'Network',
      width: 10,
      text: ({ status }) =>
        [...new Set(status?.addresses?.flatMap(({ network }) => network ?? []))].join(', '),
    },
    linkColumn('Member', 'status.member', kinds.members),
  ],
};
