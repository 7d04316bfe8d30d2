/** The protocol numbers that mark Muster's routes in the kernel. iproute2 assigns none of them to a routing daemon. */
export const routeProtocols = {
  /** To a subnet behind a NIC on a bridge. */
  behindNic: '177',
  /** The same, where the NIC is on another member. */
  far: '178',
  /** To a NIC on a network of the type routed. */
  routedNic: '179',
} as const;
