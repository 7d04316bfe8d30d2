import {
  Activity,
  Archive,
  Boxes,
  GitBranch,
  HardDrive,
  Layers,
  LayoutDashboard,
  Network,
  Server,
  Settings,
  Users,
  type IconNode,
} from 'lucide';

import * as kinds from '../../src/api/generated/resources.ts';
import { may } from '../api/rights.ts';
import { isSameResource, type AnyResource } from '../model/kinds.ts';
import { linkToList, linkToPage } from '../model/links.ts';
import { descriptionColumn, fieldColumn, linkColumn, stateColumn } from '../objects/columns.tsx';
import { titleOf } from '../objects/object-list.tsx';
import type { View } from '../objects/view.ts';
import { accessViews } from './access-views.tsx';
import { eventView } from './event-view.tsx';
import { gitView } from './git/git-view.ts';
import { imageView } from './image-view.tsx';
import { instanceView } from './instance/instance-view.tsx';
import { linkViews } from './link-views.tsx';
import { memberView } from './member/member-view.tsx';
import { networkViews } from './network-views.tsx';
import { poolView, volumeView } from './storage/pool-views.tsx';
import { restorePointView } from './storage/restore-point-view.tsx';
import { snapshotView } from './storage/snapshot-view.tsx';
import { h } from 'preact';
import type { InstanceSet } from '../../src/api/generated/instance-set.ts';
import { lazy } from '../widgets/lazy.tsx';
import { scheduleView } from './backup/schedule-view.tsx';
import { trashView } from './backup/trash-view.tsx';
import { operationView } from './operation-view.tsx';
import { setActions } from './set/set-actions.ts';

/** A list of a kind, or another page. */
export interface Place {
  readonly label: string;
  readonly href: string;
  readonly view?: View;
}

/** One entry of the sidebar. Its places are its tabs. */
export interface Section {
  readonly title: string;
  readonly icon: IconNode;
  readonly places: readonly Place[];
}

const list = (view: View): Place => ({ label: titleOf(view), href: linkToList(view.resource), view });
const page = (label: string, path: string): Place => ({ label, href: linkToPage(path) });
const number = (title: string, path: string) => fieldColumn(title, path, { width: 6.5, isNumber: true });

const SetCards = lazy(async () => (await import('./lazy-views.ts')).SetCards);
const instanceSetView: View<InstanceSet> = {
  resource: kinds.instanceSets,
  loses: 'the instances of the set and their disks',
  columns: [
    stateColumn,
    number('Desired', 'spec.replicas'),
    number('Up to date', 'status.updatedReplicas'),
    number('Ready', 'status.readyReplicas'),
  ],
  actions: setActions,
  drawCards: (set) => h(SetCards, { set }),
};

const placementGroupView: View = {
  resource: kinds.placementGroups,
  columns: [
    stateColumn,
    fieldColumn('Policy', 'spec.policy', { width: 7 }),
    fieldColumn('Rigor', 'spec.rigor', { width: 8 }),
    descriptionColumn,
  ],
};
const budgetView: View = {
  resource: kinds.disruptionBudgets,
  columns: [
    stateColumn,
    number('Available', 'status.available'),
    { ...number('Allowed disruptions', 'status.disruptionsAllowed'), width: 10 },
  ],
};
const profileView: View = {
  resource: kinds.profiles,
  columns: [descriptionColumn, number('Used by', 'status.usedByCount')],
};
const remoteView: View = {
  resource: kinds.imageRemotes,
  title: 'Remotes',
  columns: [fieldColumn('URL', 'spec.url'), descriptionColumn],
};
const groupView: View = {
  resource: kinds.clusterGroups,
  title: 'Groups',
  columns: [stateColumn, descriptionColumn],
};
const cephView: View = {
  resource: kinds.cephClusters,
  columns: [
    stateColumn,
    fieldColumn('Replicas', 'status.report.copies'),
    fieldColumn('Data', 'status.report.data'),
  ],
};
const cephDiskView: View = {
  resource: kinds.cephDisks,
  columns: [
    stateColumn,
    linkColumn('Member', 'spec.member', kinds.members),
    fieldColumn('Path', 'spec.path'),
    fieldColumn('OSD', 'status.osd'),
  ],
};
const fenceView: View = {
  resource: kinds.fenceDevices,
  columns: [
    stateColumn,
    linkColumn('Member', 'spec.member', kinds.members),
    fieldColumn('Agent', 'spec.agent'),
  ],
};
const notifierView: View = {
  resource: kinds.notifiers,
  columns: [stateColumn, fieldColumn('URL', 'spec.url'), fieldColumn('Last sent', 'status.lastSentAt')],
};

export const sections: readonly Section[] = [
  { title: 'Cluster', icon: LayoutDashboard, places: [page('Cluster', '')] },
  {
    title: 'Instances',
    icon: Boxes,
    places: [instanceView, instanceSetView, profileView, snapshotView, placementGroupView, budgetView].map(
      list,
    ),
  },
  {
    title: 'Members',
    icon: Server,
    places: [...[memberView, groupView, fenceView].map(list), page('Balance', 'balance')],
  },
  { title: 'Images', icon: Layers, places: [imageView, remoteView].map(list) },
  {
    title: 'Storage',
    icon: HardDrive,
    places: [poolView, volumeView, cephView, cephDiskView].map(list),
  },
  {
    title: 'Backups',
    icon: Archive,
    places: [page('Backups', 'backups'), ...[scheduleView, restorePointView, trashView].map(list)],
  },
  {
    title: 'Networks',
    icon: Network,
    places: networkViews.map(list).toSpliced(1, 0, page('Addresses', 'addresses')),
  },
  { title: 'Git', icon: GitBranch, places: [list(gitView)] },
  {
    title: 'Access',
    icon: Users,
    places: accessViews.map(list).toSpliced(1, 0, page('Permissions', 'who-may')),
  },
  {
    title: 'Events',
    icon: Activity,
    places: [eventView, operationView, notifierView].map(list).toSpliced(2, 0, page('Audit log', 'audit')),
  },
  {
    title: 'Settings',
    icon: Settings,
    places: [page('Settings', 'settings'), ...linkViews.map(list), page('All kinds', 'kinds')],
  },
];

export const places: readonly Place[] = sections.flatMap((section) => section.places);

/** Hides the list of a cluster-wide kind that the user may not read. A namespaced one may be allowed in another namespace. */
export function isOffered({ view }: Place): boolean {
  const resource = view?.resource;
  return resource === undefined || resource.namespaced || may({ verb: 'list', resource }) !== false;
}

/** A section that begins with a list needs at least one list that is offered. */
export function hasOffers(section: Section): boolean {
  return section.places.some((place, index) => (index === 0 || place.view !== undefined) && isOffered(place));
}

export function findView(resource: AnyResource): View | undefined {
  return places.find(({ view }) => view !== undefined && isSameResource(view.resource, resource))?.view;
}
