import { secrets } from '../../src/api/builtin.ts';
import type { AnyResource } from '../model/kinds.ts';

/** What somebody has typed and not saved outlives a reload and a new log-in, in this tab. Never that of a Secret. */
export function keepUnsaved({ kind }: AnyResource, id: string, value: object | undefined): void {
  const key = `unsaved ${kind} ${id}`;
  sessionStorage.removeItem(key);
  try {
    if (value !== undefined && kind !== secrets.kind) sessionStorage.setItem(key, JSON.stringify(value));
  } catch {
    // It is larger than the browser keeps. The form still has it.
  }
}

export function readUnsaved({ kind }: AnyResource, id: string): unknown {
  return JSON.parse(sessionStorage.getItem(`unsaved ${kind} ${id}`) ?? 'null') ?? undefined;
}
