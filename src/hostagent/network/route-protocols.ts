/** The protocol numbers that mark Muster's routes in the kernel. iproute2 assigns none of them to a routing daemon. */
export const routeProtocols = {
  /** A route to a subnet behind a local NIC on a bridge. */
  behindNic: '177',
  /** A route to a subnet behind a NIC on another member. */
  far: '178',
  /** A route to a NIC on a network of the type routed. */
  routedNic: '179',
} as const;
