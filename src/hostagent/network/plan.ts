import {
  hostWideComponentPrefix,
  type NetworkHost,
  type NetworkObservation,
  type NetworkSpec,
  type NetworkStep,
  type NetworkComponent,
} from './driver.ts';

/** Plans the removal of unwanted pieces, and then the creation of missing ones in dependency order. */
export function planNetwork(
  network: NetworkSpec,
  wanted: readonly NetworkComponent[],
  { ownerUid, pieces }: Pick<NetworkObservation, 'ownerUid' | 'pieces'>,
): readonly NetworkStep[] {
  // The interface belongs to an earlier network with the same name, which the API no longer knows.
  if (ownerUid !== undefined && ownerUid !== network.uid) return [{ action: 'deleteNetwork' }];
  const stale = ownPieces(pieces).filter((id) => wanted.every((piece) => piece.id !== id));
  const missing = wanted.filter(({ id, digest }) => pieces.get(id) !== digest);
  return [
    ...stale.map((id) => ({ action: 'removePiece', id }) as const),
    ...missing.map((piece) => ({ action: 'putPiece', piece, network }) as const),
  ];
}

export function planNetworkRemoval(
  { ownerUid, pieces }: Pick<NetworkObservation, 'ownerUid' | 'pieces'>,
  uid: string,
): readonly NetworkStep[] {
  const isOurs = ownerUid === undefined || ownerUid === uid;
  return isOurs && ownPieces(pieces).length > 0 ? [{ action: 'deleteNetwork' }] : [];
}

function ownPieces(pieces: ReadonlyMap<string, string>): readonly string[] {
  return [...pieces.keys()].filter((id) => !id.startsWith(hostWideComponentPrefix));
}

/** Rewrites the DHCP entry and rules of every NIC, because its addresses may have changed, and an unchanged step is cheap. */
export function planNicDhcpAndRules(
  network: NetworkSpec,
  wanted: readonly NetworkHost[],
  { hostIds }: Pick<NetworkObservation, 'hostIds'>,
): readonly NetworkStep[] {
  const stale = hostIds.filter((id) => wanted.every((host) => host.id !== id));
  return [
    ...stale.map((id) => ({ action: 'removeHost', id }) as const),
    ...wanted.map((host) => ({ action: 'putHost', host, network }) as const),
    { action: 'guardPorts', ids: wanted.map(({ id }) => id) },
  ];
}
