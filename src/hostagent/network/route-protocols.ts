/** Mark our routes in the kernel, each kind with a number of its own. iproute2 knows no routing daemon by these. */
export const routeProtocols = {
  /** To a subnet behind a card on a bridge. */
  behindCard: '177',
  /** The same, where the card is on another member. */
  far: '178',
  /** To a card on a network of the type routed. */
  routedCard: '179',
} as const;
