import { Play, RefreshCw } from 'lucide';

import { describeCapture } from '../../src/api/capture/consistency.ts';
import { shortenCommit, syncRequestAnnotation } from '../../src/api/cluster/git.ts';
import type { ClusterLink } from '../../src/api/generated/cluster-link.ts';
import type { GitRepository } from '../../src/api/generated/git-repository.ts';
import type { Replicator } from '../../src/api/generated/replicator.ts';
import * as kinds from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { toPatch } from '../model/writes.ts';
import { commitAll } from '../objects/commit.tsx';
import type { AnyResource } from '../model/kinds.ts';
import { nameAll } from '../objects/change.ts';
import { fieldColumn, linkColumn, stateColumn, timeColumn } from '../objects/columns.tsx';
import type { Action, View } from '../objects/view.ts';
import { Badge, Card, SmallTable } from '../widgets/parts.tsx';
import { report } from '../widgets/toasts.tsx';

/** Returns an action that writes a new request value. Each new value triggers the work once more. */
function requesting(
  resource: AnyResource,
  look: Pick<Action<KubernetesObject>, 'icon' | 'label'>,
  patchFor: (request: string) => object,
): Action<KubernetesObject> {
  return {
    ...look,
    isProminent: true,
    isForMany: true,
    right: { verb: 'patch' },
    async run(all) {
      const patch = patchFor(new Date().toISOString());
      await commitAll(
        all.map((object) => toPatch(resource, object, patch)),
        { verb: look.label },
      );
      report({ text: `${look.label} requested for ${nameAll(all)}.` });
    },
  };
}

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

const gitView: View<GitRepository> = {
  resource: kinds.gitRepositories,
  columns: [
    stateColumn,
    fieldColumn('URL', 'spec.url'),
    {
      key: 'commit',
      title: 'Commit',
      width: 8,
      text: ({ status }) => shortenCommit(status?.applied?.id ?? ''),
    },
    fieldColumn('Objects', 'status.objectCount', { width: 6, isNumber: true }),
  ],
  actions: [
    requesting(kinds.gitRepositories, { label: 'Sync', icon: RefreshCw }, (request) => ({
      metadata: { annotations: { [syncRequestAnnotation]: request } },
    })),
  ],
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
  gitView,
];
