import { useSignal } from '@preact/signals';
import { Monitor, Plus, ScrollText, SquareTerminal, Terminal, type IconNode } from 'lucide';

import { instanceProfiles, instanceType } from '../../../src/api/defaults.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, instances, members } from '../../../src/api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../../src/api/instance/expand-instance.ts';
import { isReachedWithinPage, navigate } from '../../api/address.ts';
import { profilesInNamespaceOf } from '../../api/relations.ts';
import { may } from '../../api/rights.ts';
import { PaneView } from '../../dock/dock.tsx';
import { openPane, type PaneKind } from '../../dock/panes.ts';
import { referTo } from '../../model/kinds.ts';
import { linkTo, linkToNew } from '../../model/links.ts';
import { describeLack } from '../../model/rules.ts';
import { capitalize } from '../../model/words.ts';
import { descriptionColumn, linkColumn, stateColumn, timeColumn } from '../../objects/columns.tsx';
import type { Action, View } from '../../objects/view.ts';
import { Button } from '../../widgets/button.tsx';
import { Loading, lazy } from '../../widgets/lazy.tsx';
import { createImportAction, exportAction } from '../disks/disk-actions.tsx';
import { backupsTab } from '../storage/restore-point-view.tsx';
import { snapshotAction, snapshotsTab } from '../storage/snapshot-view.tsx';
import { usageColumns } from '../usage-card.tsx';
import { InstanceCards } from './cards.tsx';
import { copyActions } from './copy-actions.ts';
import { powerActions, whyNotRunning } from './power-actions.ts';
import { diskActions } from './disk-actions.ts';

const Files = lazy(async () => (await import('../lazy-views.ts')).Files);

const subresources = { shell: 'exec', console: 'console', screen: 'console', log: 'log' } as const;

function rightFor(kind: PaneKind) {
  return { verb: kind === 'log' ? 'get' : 'create', subresource: subresources[kind] };
}

function whyNotOpen(kind: PaneKind, instance: Instance): string | undefined {
  return kind === 'log' && instance.status?.member !== undefined ? undefined : whyNotRunning(instance);
}

function opening(kind: PaneKind, label: string, icon: IconNode): Action<Instance> {
  return {
    label,
    icon,
    right: rightFor(kind),
    whyNot: (instance) => whyNotOpen(kind, instance),
    run: ([instance]) => openPane(kind, instance),
  };
}

interface PaneTabProps {
  readonly kind: PaneKind;
  readonly instance: Instance;
}

/** Opens the pane in the dock only after a click, because following a link must not start a program. */
function Opener({ kind, instance }: PaneTabProps) {
  const open = (): void => {
    openPane(kind, instance);
    navigate(linkTo(referTo(instances, instance)), { replaces: true });
  };
  return <Button label={`Open ${kind}`} look="primary" whyNot={whyNotRunning(instance)} onPress={open} />;
}

/** The console attaches when its tab is clicked. A link alone must not send the user's keystrokes to a guest. */
function TerminalTab({ kind, instance }: PaneTabProps) {
  const isWanted = useSignal(kind === 'log' || isReachedWithinPage());
  const { name, namespace = '' } = instance.metadata;
  const right = { ...rightFor(kind), resource: instances, name, namespace };
  const isAllowed = may(right);
  const whyNot = isAllowed === false ? describeLack(right) : whyNotOpen(kind, instance);
  if (isAllowed === undefined) return <Loading />;
  if (whyNot !== undefined) return <p class="empty">{whyNot}</p>;
  if (!isWanted.value)
    return <Button label="Connect to console" look="primary" onPress={() => (isWanted.value = true)} />;
  return (
    <div class="stack">
      <section class="terminal-tab" aria-label={capitalize(kind)}>
        <PaneView pane={{ id: kind, kind, name, namespace }} isShown exit="main .tabs [aria-current]" />
      </section>
      <p class="hint">
        {kind === 'log' ? 'Live console output.' : 'Press Enter if no prompt appears.'} Press F6 to leave the
        terminal.
      </p>
    </div>
  );
}

function findPool(instance: Instance): string | undefined {
  const { devices } = expandWithExistingProfiles(instance, profilesInNamespaceOf(instance));
  return devices.values().find(({ disk }) => disk?.path === '/')?.disk?.pool;
}

export const instanceView: View<Instance> = {
  resource: instances,
  loses: 'the root disk and its snapshots',
  moreMakers: [createImportAction(instances)],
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
    { ...opening('shell', 'Shell', SquareTerminal), key: 't', isProminent: true },
    ...powerActions,
    opening('console', 'Console', Terminal),
    {
      ...opening('screen', 'Screen', Monitor),
      applies: ({ spec }) => spec.type === 'virtual-machine',
    },
    { ...opening('log', 'Log', ScrollText), key: 'l' },
    snapshotAction,
    ...copyActions,
    ...diskActions,
    exportAction,
    {
      label: 'Create similar',
      icon: Plus,
      right: { verb: 'create' },
      run: ([{ metadata }]) =>
        navigate(linkToNew(instances, { from: metadata.name, ns: metadata.namespace })),
    },
  ],
  tabs: [
    ...(['console', 'log'] as const).map((kind) => ({
      path: kind,
      label: capitalize(kind),
      draw: (instance: Instance) => <TerminalTab kind={kind} instance={instance} />,
    })),
    { path: 'files', label: 'Files', draw: (instance) => <Files instance={instance} /> },
    snapshotsTab,
    backupsTab,
    ...(['shell', 'screen'] as const).map((kind) => ({
      path: kind,
      draw: (instance: Instance) => <Opener kind={kind} instance={instance} />,
    })),
  ],
  drawCards: (instance) => <InstanceCards instance={instance} />,
};
