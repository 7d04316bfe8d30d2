import { customResourceDefinitions } from '../../src/api/builtin.ts';
import { compileJsonPath } from '../../src/api/formats/json-path.ts';
import { getObject } from '../api/objects.ts';
import { share } from '../api/on-demand.ts';
import { groupOf, type AnyResource } from '../model/kinds.ts';
import { formatValue } from '../model/words.ts';
import { stateColumn } from '../objects/columns.tsx';
import type { Column, View } from '../objects/view.ts';

interface PrinterColumn {
  readonly name: string;
  readonly jsonPath: string;
  readonly priority?: number;
}

const known = new Map<string, View>();

/** The view of an unknown kind: the columns that kubectl prints, if the user may read its CRD. */
export function plainView(resource: AnyResource): View {
  const group = groupOf(resource);
  const definition =
    group === '' ? undefined : getObject(customResourceDefinitions, `${resource.plural}.${group}`);
  const version = definition?.spec.versions.find(({ name }) => `${group}/${name}` === resource.apiVersion);
  const printed = (version?.additionalPrinterColumns ?? []) as readonly PrinterColumn[]; // the API server has checked them
  return share(known, JSON.stringify([resource, printed]), () => ({
    resource,
    columns:
      printed.length === 0
        ? [stateColumn]
        : printed.filter(({ jsonPath }) => jsonPath !== '.metadata.creationTimestamp').map(toColumn),
  }));
}

function toColumn({ name, jsonPath, priority = 0 }: PrinterColumn): Column<object> {
  const read = compileJsonPath(jsonPath);
  const key = name.toLowerCase().replace(/[^a-z0-9]+/g, '-');
  return {
    key: ['name', 'namespace', 'labels', 'created'].includes(key) ? `its-${key}` : key,
    title: name,
    isExtra: priority > 0,
    text: (object) => read(object).map(formatValue).join(', '),
  };
}
