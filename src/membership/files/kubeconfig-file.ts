import { readFile } from 'node:fs/promises';
import { dump, load } from 'js-yaml';
import { ignoreCodes } from '../../base/system-code-of.ts';
import { oneAtATime } from '../../base/keyed-mutex.ts';
import { replaceFile } from '../../base/replace-file.ts';

/** Serializes the edits of this host's admin kubeconfig. */
export interface KubeconfigEditor {
  readonly path: string;
  /**
   * Rewrites the file with the result of `change`, unless that is undefined. Returns whether it changed. A missing
   * file is not recreated, because the user may have moved it on purpose.
   */
  edit<T extends object>(change: (file: T) => Promise<T | undefined> | T | undefined): Promise<boolean>;
}

export function createKubeconfigEditor(path: string): KubeconfigEditor {
  const serially = oneAtATime();
  async function editNow<T extends object>(
    change: (file: T) => Promise<T | undefined> | T | undefined,
  ): Promise<boolean> {
    const text = await readFile(path, 'utf8').catch(ignoreCodes('ENOENT'));
    if (text === undefined) return false;
    const changed = await change(load(text) as T); // musterd wrote the file
    if (changed === undefined) return false;
    await replaceFile(path, dump(changed, { noRefs: true, lineWidth: -1 }), 0o600);
    return true;
  }

  return { path, edit: (change) => serially(() => editNow(change)) };
}
