/** Collects the undo functions of a step that needs several commands. They run in reverse order after a failure. */
export interface UndoStack {
  add(undo: () => Promise<void>): void;
}

/** Runs `work`. If it throws, runs the undo functions that it added, newest first, and rethrows the error. */
export async function withUndoOnFailure<T>(work: (revert: UndoStack) => Promise<T>): Promise<T> {
  const undos: (() => Promise<void>)[] = [];
  try {
    return await work({ add: (undo) => void undos.push(undo) });
  } catch (error) {
    // A failed undo must not hide the original error. Whatever it leaves behind is found later as a leftover.
    for (const undo of undos.toReversed()) await undo().catch(() => undefined);
    throw error;
  }
}
