import { formatPath, type Change } from '../model/changes.ts';
import { findManagers, type FieldOwner } from '../model/owners.ts';
import { formatValue } from '../model/words.ts';
import { SmallTable } from '../widgets/parts.tsx';
import { summarize } from '../model/form-texts.ts';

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
      before !== undefined && <del>{summarize(before, Infinity) || formatValue(before)}</del>,
      after !== undefined && <ins>{summarize(after, Infinity) || formatValue(after)}</ins>,
    ];
  });
  return <SmallTable heads={['Field', 'Current', 'New']} rows={rows} empty="No changes." />;
}
