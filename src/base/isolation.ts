// A simulated cluster gets manifests that were written for a real one, so it must not act on what they name.
// The setting is process-wide, so that no caller can forget to pass it on.
const state = { isIsolated: false };

export class IsolationError extends Error {
  override readonly name = 'IsolationError';

  /** `action` completes "it does not". */
  constructor(action: string) {
    super(`this cluster is simulated, so it does not ${action}`);
  }
}

/** Makes `refuseIfIsolated` throw for the rest of this process's life. */
export function isolateProcess(): void {
  state.isIsolated = true;
}

export function isIsolated(): boolean {
  return state.isIsolated;
}

/** Call this before any use of a server, listen address, program or host path that an object names. */
export function refuseIfIsolated(action: string): void {
  if (state.isIsolated) throw new IsolationError(action);
}
