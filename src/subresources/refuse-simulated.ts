import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import { isIsolated } from '../base/isolation.ts';

/** Throws if the request wants to enter an instance of a simulated cluster. */
export function refuseSimulated({ object }: SubresourceRequest): void {
  if (!isIsolated()) return;
  const { metadata } = object as unknown as Instance; // the Instance was validated when stored
  const cause = `instance ${metadata.name} is simulated, so it has no programs, files, console or ports`;
  const advice = 'for real instances, run "npm run stop -- --purge", and then "npm start -- --real" as root';
  throw apiError('BadRequest', `${cause}; ${advice}`);
}
