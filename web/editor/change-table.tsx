import { isJsonObject } from '../../src/base/json-object.ts';
import { formatPath, listFineChanges, type Change } from '../model/changes.ts';
import { findManagers, type FieldOwner } from '../model/owners.ts';
import { formatValue } from '../model/words.ts';
import { SmallTable } from '../widgets/parts.tsx';

export function ChangeTable({
  changes,
  owners,
}: {
  readonly changes: readonly Change[];
  readonly owners: readonly FieldOwner[];
}) {
  const rows = changes.map(({ path, before, after }) => {
    const managers = before === undefined ? [] : findManagers(owners, path);
    return [
      <>
        <code>{formatPath(path)}</code>
        {managers.length > 0 && (
          <p class="hint">Managed by {managers.join(', ')}, which may overwrite this change</p>
        )}
      </>,
      before !== undefined && <del>{describe(before)}</del>,
      after !== undefined && <ins>{describe(after)}</ins>,
    ];
  });
  return <SmallTable heads={['Field', 'Current', 'New']} rows={rows} empty="No changes." />;
}

/** An object, such as a removed device, gets a line for each field. */
function describe(value: unknown) {
  const fields = isJsonObject(value) ? listFineChanges({}, value) : [];
  if (fields.length === 0) return formatValue(value);
  return fields.map(({ path, after }) => <p>{`${formatPath(path)}: ${formatValue(after)}`}</p>);
}
