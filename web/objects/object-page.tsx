import { Undo2 } from 'lucide';

import type { KubernetesObject } from '../../src/api/meta.ts';
import { findObject } from '../api/objects.ts';
import type { Reference } from '../model/kinds.ts';
import { linkTo, linkToList } from '../model/links.ts';
import { statusSummaryOf } from '../../src/api/status-summary.ts';
import { spellOut } from '../model/words.ts';
import { Button } from '../widgets/button.tsx';
import { useKeys } from '../widgets/keys.ts';
import { lazy, Loading } from '../widgets/lazy.tsx';
import { Badge, PageHead, Tabs } from '../widgets/parts.tsx';
import { Actions, findKeyAction } from './actions.tsx';
import { findUndo } from './change.ts';
import { titleOf } from './object-list.tsx';
import { Overview } from './overview.tsx';
import type { ObjectTab, View } from './view.ts';

const History = lazy(async () => (await import('./lazy-tabs.ts')).History);
export const EditObject = lazy(async () => (await import('./lazy-tabs.ts')).EditObject);

interface ObjectPageProps {
  readonly view: View;
  readonly reference: Reference;
  readonly tab: string;
}

export function ObjectPage({ view, reference, tab }: ObjectPageProps) {
  const { object, isMissing, refusal } = findObject(reference);
  useKeys((key) => findKeyAction(view, object === undefined ? [] : [object], key));
  const { resource, name, namespace } = reference;
  const crumbs = (
    <p class="crumbs">
      <a href={linkToList(resource)}>{titleOf(view)}</a>
      {namespace !== undefined && <a href={linkToList(resource, { ns: namespace })}>{namespace}</a>}
    </p>
  );
  if (object === undefined) {
    const missing = isMissing ? `${spellOut(resource.kind)} not found.` : refusal;
    return (
      <div class="page">
        {crumbs}
        <PageHead title={name} />
        {missing === undefined ? <Loading /> : <p class="empty">{missing}</p>}
      </div>
    );
  }
  const tabs = listTabs(view);
  const undo = findUndo(object);
  return (
    <div class="page">
      {crumbs}
      <PageHead title={name} note={<Badge standing={statusSummaryOf(object)} />}>
        {undo !== undefined && <Button label="Revert my change" icon={Undo2} look="quiet" onPress={undo} />}
        <Actions view={view} objects={[object]} />
      </PageHead>
      <Tabs
        label={name}
        tabs={tabs.flatMap(({ path, label }) =>
          label === undefined
            ? []
            : [{ label, href: linkTo(reference, path || undefined), isCurrent: path === tab }],
        )}
      />
      <div key={`${object.metadata.uid ?? ''} ${tab}`}>
        {tabs.find(({ path }) => path === tab)?.draw(object) ?? <p class="empty">Tab not found.</p>}
      </div>
    </div>
  );
}

function listTabs(view: View): readonly ObjectTab<KubernetesObject>[] {
  const { resource, tabs = [] } = view;
  return [
    { path: '', label: 'Overview', draw: (object) => <Overview view={view} object={object} /> },
    ...tabs,
    { path: 'history', label: 'History', draw: (object) => <History resource={resource} object={object} /> },
    {
      path: 'yaml',
      label: view.isReadOnly === true ? undefined : 'Edit',
      draw: (object) => <EditObject resource={resource} object={object} />,
    },
  ];
}
