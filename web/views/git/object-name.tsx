import { listServed } from '../../api/discovery.ts';
import { parseObjectName } from '../../model/git.ts';
import { knownResources } from '../../model/kinds.ts';
import { toVisibleText } from '../../model/visible-text.ts';
import { ObjectLink } from '../../widgets/parts.tsx';

/** Links to an object that a repository's status names. */
export function ObjectName({ text }: { readonly text: string }) {
  const to = parseObjectName(text, listServed() ?? knownResources);
  return to === undefined ? (
    <>{toVisibleText(text)}</>
  ) : (
    <ObjectLink to={to}>{toVisibleText(text)}</ObjectLink>
  );
}
