import { HostError } from '../exec/host-error.ts';

/** A failure before the download began, so a retry is cheap and may succeed. */
export class NotFetchedError extends HostError {
  constructor(doing: string) {
    super('NotSupported', doing);
  }
}
