import type { ComponentChildren } from 'preact';

import { clusters } from '../../src/api/generated/resources.ts';
import { clusterName } from '../../src/api/names.ts';
import { pathname } from '../api/address.ts';
import { listServed } from '../api/discovery.ts';
import { findObject } from '../api/objects.ts';
import { groupOf, refer } from '../model/kinds.ts';
import { linkToList, linkToPage, readRoute, type Route } from '../model/links.ts';
import { ObjectList } from '../objects/object-list.tsx';
import { EditObject, ObjectPage } from '../objects/object-page.tsx';
import { addressView } from '../views/network-views.tsx';
import { plainView } from '../views/plain-view.ts';
import { findView, sections, type Section, isOffered } from '../views/sections.ts';
import { lazy, Loading } from '../widgets/lazy.tsx';
import { Card, PageHead, Tabs } from '../widgets/parts.tsx';
import { ClusterPage, ProblemsPage } from './cluster-page.tsx';

const Plan = lazy(async () => (await import('../views/lazy-views.ts')).Plan);
const AccountPage = lazy(async () => (await import('./lazy-pages.ts')).AccountPage);
const WhoMay = lazy(async () => (await import('./lazy-pages.ts')).WhoMay);
const NewObject = lazy(async () => (await import('../editor/new-object.tsx')).NewObject);
const AuditPage = lazy(async () => (await import('./lazy-pages.ts')).AuditPage);
const BackupsPage = lazy(async () => (await import('./lazy-pages.ts')).BackupsPage);
const ApplyPage = lazy(async () => (await import('../editor/apply-page.tsx')).ApplyPage);

export function currentRoute(): Route {
  return readRoute(pathname.value, () => listServed() ?? []);
}

/** The address of the list or the page that a route belongs to. */
function homeOf(route: Route): string {
  if (route.kind === 'page') return linkToPage(route.name);
  return linkToList(route.kind === 'object' ? route.reference.resource : route.resource);
}

export function sectionOf(route: Route): Section | undefined {
  return sections.find(({ places }) => places.some(({ href }) => href === homeOf(route)));
}

export function RoutedPage() {
  const route = currentRoute();
  const { title = '', places = [] } = sectionOf(route) ?? {};
  const tabs = places.length > 1 && (
    <Tabs
      label={title}
      tabs={places.filter(isOffered).map((place) => ({ ...place, isCurrent: place.href === homeOf(route) }))}
    />
  );
  if (route.kind === 'page') return <NamedPage name={route.name} tabs={tabs} />;
  if (route.kind === 'new') return <NewObject key={pathname.value} resource={route.resource} />;
  const { resource } = route.kind === 'object' ? route.reference : route;
  const view = findView(resource) ?? plainView(resource);
  if (route.kind === 'object') return <ObjectPage view={view} reference={route.reference} tab={route.tab} />;
  return <ObjectList key={pathname.value} view={view} tabs={tabs} />;
}

function NamedPage({ name, tabs }: { readonly name: string; readonly tabs: ComponentChildren }) {
  const within = (title: string, content: ComponentChildren) => (
    <div class="page">
      <PageHead title={title} />
      {tabs}
      {content}
    </div>
  );
  switch (name) {
    case '':
      return <ClusterPage />;
    case 'account':
      return <AccountPage />;
    case 'addresses':
      return <ObjectList view={addressView} tabs={tabs} />;
    case 'apply':
      return <ApplyPage />;
    case 'audit':
      return within('Audit log', <AuditPage />);
    case 'backups':
      return within('Backups', <BackupsPage />);
    case 'balance':
      return within(
        'Balance',
        <Plan title="Rebalancing plan" spec={{ action: 'Rebalance' }} command="muster cluster balance" />,
      );
    case 'kinds':
      return within('All kinds', <Kinds />);
    case 'problems':
      return <ProblemsPage />;
    case 'settings':
      return within('Settings', <Settings />);
    case 'who-may':
      return within('Permissions', <WhoMay />);
    default:
      if (name.includes('kinds/') && listServed() === undefined) return <Loading />;
      return within('Not found', <p class="empty">This page does not exist.</p>);
  }
}

function Settings() {
  const { object, refusal } = findObject(refer(clusters, clusterName));
  if (object !== undefined) return <EditObject resource={clusters} object={object} />;
  return refusal === undefined ? <Loading /> : <p class="empty">{refusal}</p>;
}

function Kinds() {
  const served = listServed();
  if (served === undefined) return <Loading />;
  return (
    <div class="cards">
      {[...Map.groupBy(served, ({ apiVersion }) => apiVersion)]
        .sort(([, [a]], [, [b]]) => Number(isKubernetes(a)) - Number(isKubernetes(b)))
        .map(([apiVersion, resources]) => (
          <Card key={apiVersion} title={apiVersion}>
            <p class="chips">
              {resources.map((resource) => (
                <a key={resource.plural} class="chip" href={linkToList(resource)}>
                  {resource.kind}
                </a>
              ))}
            </p>
          </Card>
        ))}
    </div>
  );
}

function isKubernetes(resource: { readonly apiVersion: string } | undefined): boolean {
  const group = groupOf(resource ?? { apiVersion: '' });
  return !group.includes('.') || group.endsWith('.k8s.io');
}
