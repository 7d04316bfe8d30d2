import { events, type Event } from '../../src/api/builtin.ts';
import { findKnownResource, refer } from '../model/kinds.ts';
import { describeEvent, timeOf } from '../model/time-line.ts';
import { fieldColumn, stateColumn } from '../objects/columns.tsx';
import type { View } from '../objects/view.ts';
import { Ago, ObjectLink } from '../widgets/parts.tsx';

export function Involved({ event: { involvedObject } }: { readonly event: Event }) {
  const { name = '', namespace } = involvedObject;
  const resource = findKnownResource(involvedObject);
  return resource === undefined || name === '' ? (
    <span>{name}</span>
  ) : (
    <ObjectLink to={refer(resource, name, namespace)} />
  );
}

export const eventView: View<Event> = {
  resource: events,
  sort: '-when',
  makers: [],
  columns: [
    {
      key: 'name',
      title: 'Object',
      width: 11,
      text: ({ involvedObject }) => involvedObject.name,
      draw: (event) => <Involved event={event} />,
    },
    { ...stateColumn, key: 'reason', title: 'Reason', width: 11 },
    { ...fieldColumn('Details', 'message'), text: describeEvent },
    fieldColumn('Kind', 'involvedObject.kind', { width: 8 }),
    {
      key: 'when',
      title: 'Time',
      width: 7,
      text: () => '',
      number: timeOf,
      draw: (event) => <Ago at={timeOf(event)} />,
    },
    fieldColumn('Member', 'source.host', { width: 6, isExtra: true }),
    fieldColumn('Count', 'count', { width: 5, isNumber: true, isExtra: true }),
  ],
};
