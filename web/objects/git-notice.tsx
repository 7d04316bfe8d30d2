import type { KubernetesObject } from '../../src/api/meta.ts';
import { findGitOwner, type GitConflict, type GitOwner } from '../api/git.ts';
import type { GitSource } from '../model/git.ts';
import { toVisibleText } from '../model/visible-text.ts';
import { closeDialog } from '../widgets/dialog.tsx';
import { Notice, ObjectLink } from '../widgets/parts.tsx';

/** Says where an object from Git is declared, and what becomes of a change that is made here. */
export function GitNotice({ object }: { readonly object: KubernetesObject }) {
  const owner = findGitOwner(object);
  if (owner === undefined) return null;
  return (
    <div class="wide git-notice" role="note" aria-label="From Git">
      <Notice tone="busy">
        <Source source={owner} /> A change here to what that file declares is {describeFate(owner)}.
      </Notice>
    </div>
  );
}

/** For a dialog: what the repositories would undo of its writes. */
export function GitConflicts({ conflicts }: { readonly conflicts: readonly GitConflict[] }) {
  return (
    <>
      {conflicts.map((conflict) => (
        <Notice tone={conflict.refusal === undefined ? 'warn' : 'bad'}>
          <p onClick={({ target }) => target instanceof HTMLAnchorElement && closeDialog()}>
            <Source source={conflict} />
          </p>
          <p>{conflict.message}.</p>
        </Notice>
      ))}
    </>
  );
}

function Source({ source: { repository, file } }: { readonly source: GitSource }) {
  return (
    <>
      <strong>From Git:</strong> <code>{toVisibleText(file)}</code> in repository{' '}
      <ObjectLink to={repository} />.
    </>
  );
}

function describeFate({ live }: GitOwner): string {
  if (live === undefined) return 'refused or undone';
  if (live.spec.suspend === true) return 'undone when the repository is resumed';
  return live.spec.drift === 'Report'
    ? 'undone by the next commit'
    : 'refused, unless the repository is suspended';
}
