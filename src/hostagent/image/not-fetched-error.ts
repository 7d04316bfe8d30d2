import { HostError } from '../exec/host-error.ts';

/** An import error that occurred before the image's download began, so a retry is cheap and may succeed. */
export class NotFetchedError extends HostError {
  constructor(doing: string) {
    super('NotSupported', doing);
  }
}
