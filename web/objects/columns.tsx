import type { KubernetesObject } from '../../src/api/meta.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { namespace } from '../api/namespace.ts';
import { findCauses } from '../api/relations.ts';
import { isEmptyList } from '../model/form-texts.ts';
import { refer, referTo, type AnyResource } from '../model/kinds.ts';
import { statusSummaryOf } from '../../src/api/status-summary.ts';
import { formatValue, spellOut } from '../model/words.ts';
import { Ago, Badge, ObjectLink } from '../widgets/parts.tsx';
import type { Column, View } from './view.ts';

type AnyColumn = Column<KubernetesObject>;

/** The column of a field, such as `spec.pool`. */
export function fieldColumn(title: string, path: string, more: Partial<AnyColumn> = {}): AnyColumn {
  const steps = path.split('.');
  const key = title.toLowerCase().replaceAll(' ', '-');
  const text = (object: KubernetesObject): string => {
    const value = valueAt(object, steps);
    return isEmptyList(value) ? '' : formatValue(value);
  };
  return { key, title, text, ...more };
}

/** Like `fieldColumn`, for a field that names an object. */
export function linkColumn(
  title: string,
  path: string,
  resource: AnyResource,
  more: Partial<AnyColumn> = {},
): AnyColumn {
  const column = fieldColumn(title, path, { width: 8, ...more });
  const draw = (object: KubernetesObject) => {
    const name = column.text(object);
    return name ? <ObjectLink to={refer(resource, name, object.metadata.namespace)} /> : null;
  };
  return { ...column, draw };
}

export function timeColumn(title: string, path: string, more: Partial<AnyColumn> = {}): AnyColumn {
  const column = fieldColumn(title, path, { width: 7, ...more });
  return { ...column, draw: (object) => <Ago at={column.text(object)} /> };
}

export const descriptionColumn = fieldColumn('Description', 'spec.description');

/** The status word and, below it, why the object is not ready, down to the root cause. */
export const stateColumn: AnyColumn = {
  key: 'state',
  title: 'State',
  width: 8.5,
  text: (object) => statusSummaryOf(object).word,
  draw(object) {
    const standing = statusSummaryOf(object);
    const cause = findCauses(object).findLast(
      (one) => standing.reason?.includes(one.standing.reason ?? '') !== true,
    );
    const root =
      cause &&
      ` ← ${spellOut(cause.reference.resource.kind)} ${cause.reference.name}: ${cause.standing.reason ?? ''}`;
    const why = standing.reason && standing.reason + (root ?? '');
    return (
      <>
        <Badge standing={standing} />
        {why && (
          <span class="second-line" title={why.slice(0, 1_000)}>
            {why}
          </span>
        )}
      </>
    );
  },
};

/** Returns name and namespace, the view's own columns, then labels and age. A view may supply its own name column. */
export function listColumns({ resource, columns = [stateColumn] }: View): readonly AnyColumn[] {
  const name = fieldColumn('Name', 'metadata.name', {
    draw: (object) => <ObjectLink to={referTo(resource, object)} />,
  });
  const [first = name, ...rest] = columns[0]?.key === 'name' ? columns : [name, ...columns];
  const labels: AnyColumn = {
    key: 'labels',
    title: 'Labels',
    isExtra: true,
    text: ({ metadata }) =>
      Object.entries(metadata.labels ?? {})
        .map((pair) => pair.join('='))
        .join(', '),
  };
  const isMixed = resource.namespaced && namespace.value === undefined;
  return [
    first,
    ...rest.slice(0, 1),
    ...(isMixed ? [fieldColumn('Namespace', 'metadata.namespace', { width: 7.5 })] : []),
    ...rest.slice(1),
    labels,
    timeColumn('Created', 'metadata.creationTimestamp', { isExtra: rest.length > 3 }),
  ];
}
