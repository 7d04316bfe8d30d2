/** Mark our routes in the kernel, each kind with a number of its own. iproute2 knows no routing daemon by these. */
export const routeProtocols = {
  /** To a subnet behind a NIC on a bridge. */
  behindNic: '177',
  /** The same, where the NIC is on another member. */
  far: '178',
  /** To a NIC on a network of the type routed. */
  routedNic: '179',
} as const;
