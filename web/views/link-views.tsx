import { Play } from 'lucide';

import { describeCapture } from '../../src/api/capture/consistency.ts';
import type { ClusterLink } from '../../src/api/generated/cluster-link.ts';
import type { Replicator } from '../../src/api/generated/replicator.ts';
import * as kinds from '../../src/api/generated/resources.ts';
import { fieldColumn, linkColumn, stateColumn, timeColumn } from '../objects/columns.tsx';
import type { View } from '../objects/view.ts';
import { Badge, Card, SmallTable } from '../widgets/parts.tsx';
import { requesting } from './requesting.ts';

const linkView: View<ClusterLink> = {
  resource: kinds.clusterLinks,
  title: 'Links',
  columns: [
    stateColumn,
    fieldColumn('Type', 'status.type', { width: 9 }),
    fieldColumn('Members', 'status.activeMembers', { width: 7 }),
    fieldColumn('Addresses', 'status.addresses'),
  ],
  drawCards: ({ status }) => (
    <Card title="Remote members" isWide>
      <SmallTable
        heads={['Member', 'Address', 'State', 'Message']}
        rows={(status?.members ?? []).map(({ name, address, state: word, message }) => [
          name,
          address,
          <Badge standing={{ word, tone: word === 'Active' ? 'good' : 'bad' }} />,
          message,
        ])}
        empty="No members discovered yet."
      />
    </Card>
  ),
};

const replicatorView: View<Replicator> = {
  resource: kinds.replicators,
  columns: [
    stateColumn,
    linkColumn('To', 'spec.cluster', kinds.clusterLinks),
    fieldColumn('Schedule', 'spec.schedule', { width: 8 }),
    timeColumn('Last copy', 'status.copiedAt', { key: 'copied' }),
    {
      key: 'consistency',
      title: 'Consistency',
      text: ({ status }) => (status?.copiedAt === undefined ? '' : describeCapture(status.capture)),
    },
  ],
  actions: [
    requesting(kinds.replicators, { label: 'Run', icon: Play }, (request) => ({
      spec: { run: { request, restore: null } },
    })),
  ],
};

export const linkViews: readonly View[] = [
  linkView,
  replicatorView,
  {
    resource: kinds.transfers,
    columns: [
      stateColumn,
      fieldColumn('Source', 'spec.of.name', { key: 'of' }),
      fieldColumn('Mode', 'spec.mode', { width: 7 }),
      fieldColumn('Phase', 'status.phase', { width: 8 }),
    ],
  },
];
