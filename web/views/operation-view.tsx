import type { Operation } from '../../src/api/generated/operation.ts';
import {
  images,
  instances,
  operations,
  restorePoints,
  storageVolumes,
} from '../../src/api/generated/resources.ts';
import { refer, type Reference } from '../model/kinds.ts';
import { capitalize, spellOut, spellWithin } from '../model/words.ts';
import { fieldColumn } from '../objects/columns.tsx';
import type { View } from '../objects/view.ts';
import { Ago, Card, Facts, Notice, ObjectLink } from '../widgets/parts.tsx';

function referToResult({ metadata: { namespace }, spec: { action, of, to } }: Operation): Reference {
  const source = of.kind === 'StorageVolume' ? storageVolumes : instances;
  const resource = action === 'Publish' ? images : source;
  return refer(resource, to?.name ?? of.name, namespace);
}

function OperationCards({ operation }: { readonly operation: Operation }) {
  const { metadata, spec, status = {} } = operation;
  const result = referToResult(operation);
  return (
    <>
      {status.phase === 'Succeeded' && (
        <section class="wide" aria-label="Result">
          <Notice tone="good">
            <p>
              Done. Open {spellWithin(result.resource.kind)} <ObjectLink to={result} />.
            </p>
          </Notice>
        </section>
      )}
      <Card title="Operation">
        <Facts
          facts={[
            ['Action', spellOut(spec.action)],
            [spellOut(spec.of.kind), spec.of.name],
            ['New name', spec.to?.name],
            [
              'Backup',
              spec.restorePoint && (
                <ObjectLink to={refer(restorePoints, spec.restorePoint, metadata.namespace)} />
              ),
            ],
            ['Trash item', spec.trashItem?.name],
            ['Snapshot', spec.snapshot],
            ['Image', spec.image],
            ['Pool', spec.pool],
            ['State', status.phase ?? 'Pending'],
            ['Progress', capitalize(status.outcome?.message ?? status.progress ?? '')],
            ['Requested by', status.requester?.name],
            ['Finished', status.finishedAt && <Ago at={status.finishedAt} />],
          ]}
        />
      </Card>
    </>
  );
}

export const operationView: View<Operation> = {
  resource: operations,
  makers: [],
  columns: [
    fieldColumn('Action', 'spec.action', { width: 7 }),
    fieldColumn('Target', 'spec.of.name'),
    fieldColumn('Phase', 'status.phase', { width: 7 }),
    fieldColumn('Progress', 'status.progress'),
  ],
  drawCards: (operation) => <OperationCards operation={operation} />,
};
