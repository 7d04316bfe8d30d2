import { Monitor, Plus, ScrollText, SquareTerminal, Terminal, type IconNode } from 'lucide';
import { useEffect } from 'preact/hooks';

import { instanceProfiles, instanceType } from '../../../src/api/defaults.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, instances, members } from '../../../src/api/generated/resources.ts';
import { expandPresent } from '../../../src/api/instance/expand-instance.ts';
import { navigate } from '../../api/address.ts';
import { profilesBeside } from '../../api/relations.ts';
import { openPane, type PaneKind } from '../../dock/panes.ts';
import { referTo } from '../../model/kinds.ts';
import { linkTo, linkToNew } from '../../model/links.ts';
import { descriptionColumn, linkColumn, stateColumn, timeColumn } from '../../objects/columns.tsx';
import type { Action, View } from '../../objects/view.ts';
import { Button } from '../../widgets/button.tsx';
import { exportAction, importMaker } from '../disks/disk-actions.tsx';
import { snapshotAction, snapshotsTab } from '../storage/snapshot-view.tsx';
import { usageColumns } from '../usage-card.tsx';
import { InstanceCards } from './cards.tsx';
import { copyActions } from './copy-actions.ts';
import { Files } from './files.tsx';
import { powerActions, whyNotRunning } from './power-actions.ts';

function opening(kind: PaneKind, label: string, icon: IconNode, subresource: string): Action<Instance> {
  return {
    label,
    icon,
    right: { verb: kind === 'log' ? 'get' : 'create', subresource },
    whyNot: (instance) =>
      kind === 'log' && instance.status?.member !== undefined ? undefined : whyNotRunning(instance),
    run: ([instance]) => openPane(kind, instance),
  };
}

/** The address of a pane opens it and leads to the overview. A shell waits for a click: a link must not start a program. */
function Opener({ kind, instance }: { readonly kind: PaneKind; readonly instance: Instance }) {
  const open = (): void => {
    openPane(kind, instance);
    navigate(linkTo(referTo(instances, instance)), { replaces: true });
  };
  useEffect(() => {
    if (kind === 'log') open();
  }, []);
  return (
    <Button
      label={`Open the ${kind} of ${instance.metadata.name}`}
      look="primary"
      whyNot={whyNotRunning(instance)}
      onPress={open}
    />
  );
}

function findPool(instance: Instance): string | undefined {
  const { devices } = expandPresent(instance, profilesBeside(instance));
  return devices.values().find(({ disk }) => disk?.path === '/')?.disk?.pool;
}

const paneKinds: readonly PaneKind[] = ['shell', 'console', 'log', 'screen'];

export const instanceView: View<Instance> = {
  resource: instances,
  loses: 'its disk and its snapshots',
  moreMakers: [importMaker],
  columns: [
    stateColumn,
    linkColumn('Member', 'status.member', members, { width: 6.5 }),
    {
      key: 'address',
      title: 'Address',
      width: 8.5,
      text: ({ status }) => status?.addresses?.map(({ address }) => address).join(', '),
      draw: ({ status }) => (
        <code>
          {(status?.addresses?.find(({ family }) => family === 'inet') ?? status?.addresses?.[0])?.address}
        </code>
      ),
    },
    ...usageColumns,
    { key: 'type', title: 'Type', width: 8.5, isExtra: true, text: ({ spec }) => instanceType(spec) },
    linkColumn('Image', 'spec.image', images, { isExtra: true }),
    {
      key: 'profile',
      title: 'Profiles',
      width: 9,
      isExtra: true,
      text: ({ spec }) => instanceProfiles(spec).join(', '),
    },
    { key: 'pool', title: 'Pool', width: 7, isExtra: true, text: findPool },
    { ...descriptionColumn, isExtra: true },
    timeColumn('Started', 'status.startedAt', { isExtra: true }),
  ],
  actions: [
    { ...opening('shell', 'Shell', SquareTerminal, 'exec'), key: 't', isProminent: true },
    ...powerActions,
    opening('console', 'Console', Terminal, 'console'),
    {
      ...opening('screen', 'Screen', Monitor, 'console'),
      applies: ({ spec }) => spec.type === 'virtual-machine',
    },
    { ...opening('log', 'Log', ScrollText, 'log'), key: 'l' },
    snapshotAction,
    ...copyActions,
    exportAction,
    {
      label: 'New like this',
      icon: Plus,
      right: { verb: 'create' },
      run: ([{ metadata }]) =>
        navigate(linkToNew(instances, { from: metadata.name, ns: metadata.namespace })),
    },
  ],
  tabs: [
    { path: 'files', label: 'Files', draw: (instance) => <Files instance={instance} /> },
    snapshotsTab,
    ...paneKinds.map((kind) => ({
      path: kind,
      draw: (instance: Instance) => <Opener kind={kind} instance={instance} />,
    })),
  ],
  drawCards: (instance) => <InstanceCards instance={instance} />,
};
