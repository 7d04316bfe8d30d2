import { HostError } from '../exec/host-error.ts';

/** A refusal that came before the download: trying again costs little, and may succeed. */
export class NotFetchedError extends HostError {
  constructor(doing: string) {
    super('NotSupported', doing);
  }
}
