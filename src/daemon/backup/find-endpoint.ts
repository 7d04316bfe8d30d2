import type { Membership } from '../../consensus/membership/membership.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';

/** Returns a function that gives a member's endpoint with the credentials of `own`, or undefined if it is not a member. */
export function createEndpointFinder(
  own: ApiEndpoint,
  ownName: string,
  { peers }: Pick<Membership, 'peers'>,
): (member: string) => ApiEndpoint | undefined {
  const { connectInside: _inside, ...remote } = own;
  return (name) => {
    const peer = peers.findByName(name);
    return name === ownName ? own : peer && { ...remote, server: `https://${peer.address}` };
  };
}
