import assert from 'node:assert/strict';
import {
  planTransaction,
  type ExistingManagedRow,
} from '../../../../src/reconcilers/ovn/plan-transaction.ts';
import { buildOvsdbMap, row } from '../../../../src/reconcilers/ovn/rows.ts';

describe('reconcilers/ovn/plan-transaction', () => {
  const port = row('Logical_Switch_Port', 'p', {
    addresses: ['b', 'a', 'a'],
    options: buildOvsdbMap({ x: 1, y: 'z', no: undefined }),
  });
  const wanted = [row('Logical_Switch', 's', { name: 'one', ports: [port] })];
  const options = [
    'map',
    [
      ['y', 'z'],
      ['x', '1'],
    ],
  ];
  const foundPort: ExistingManagedRow = {
    table: 'Logical_Switch_Port',
    uuid: 'P',
    key: 'p',
    columns: { addresses: ['set', ['a', 'b']], options, up: true },
  };
  const foundSwitch = (ports: unknown): ExistingManagedRow => ({
    table: 'Logical_Switch',
    uuid: 'S',
    key: 's',
    columns: { name: 'one', ports },
  });
  const where = (uuid: string) => [['_uuid', '==', ['uuid', uuid]]];

  it('does nothing if the database differs only in notation', () => {
    assert.deepEqual(planTransaction([...wanted, port], [foundSwitch(['uuid', 'P']), foundPort], {}), []);
  });

  it('inserts rows with ownership markers, and refers to them', () => {
    const [update, insert] = planTransaction(wanted, [foundSwitch(['set', []])], { owner: 'me' });
    assert.deepEqual(update, {
      op: 'update',
      table: 'Logical_Switch',
      where: where('S'),
      row: { ports: ['set', [['named-uuid', insert?.['uuid-name']]]] },
    });
    assert.match(
      JSON.stringify(insert),
      /"external_ids":\["map",\[\["owner","me"\],\["muster-key","p"\]\]\]/,
    );
  });

  it('deletes a duplicate row, and the references to it', () => {
    const found = [foundSwitch(['uuid', 'Q']), { ...foundPort, uuid: 'Q' }, foundPort];
    assert.deepEqual(planTransaction(wanted, found, {}), [
      { op: 'delete', table: 'Logical_Switch_Port', where: where('Q') },
      { op: 'update', table: 'Logical_Switch', where: where('S'), row: { ports: ['set', [['uuid', 'P']]] } },
    ]);
  });

  it('deletes all rows of a deleted owner', () => {
    assert.deepEqual(planTransaction([], [foundPort], {}), [
      { op: 'delete', table: 'Logical_Switch_Port', where: where('P') },
    ]);
  });
});
