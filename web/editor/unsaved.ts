import { secrets } from '../../src/api/builtin.ts';
import type { AnyResource } from '../model/kinds.ts';

/** Saves unsaved input in this tab, so that it survives a reload and a new sign-in. A Secret's input is never saved. */
export function keepUnsaved({ kind }: AnyResource, id: string, value: object | undefined): void {
  const key = `unsaved ${kind} ${id}`;
  sessionStorage.removeItem(key);
  try {
    if (value !== undefined && kind !== secrets.kind) sessionStorage.setItem(key, JSON.stringify(value));
  } catch {
    // The draft exceeds the browser's storage quota. The form still has it.
  }
}

export function readUnsaved({ kind }: AnyResource, id: string): unknown {
  return JSON.parse(sessionStorage.getItem(`unsaved ${kind} ${id}`) ?? 'null') ?? undefined;
}
