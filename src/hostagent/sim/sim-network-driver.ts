import type { SimNetwork, SimStore } from './sim-state.ts';
import type { NetworkDriver, NetworkObservation, NetworkStep } from '../network/driver.ts';

/** Simulated bridges: the rendering is real, and applied steps are only recorded. */
export function createSimNetworkDriver(store: SimStore, render: NetworkDriver['render']): NetworkDriver {
  return {
    type: 'bridge',
    render,
    observe: (ref) => Promise.resolve(observe(store.host.networks.get(ref.interface))),
    async apply(ref, step, signal) {
      signal.throwIfAborted();
      await store.change(({ networks }) => {
        const network = networks.get(ref.interface) ?? { uid: ref.uid, pieces: {}, hosts: {} };
        if (step.action === 'deleteNetwork') networks.delete(ref.interface);
        else networks.set(ref.interface, applyStep(network, step));
      });
    },
  };
}

function observe(network: SimNetwork | undefined): NetworkObservation {
  if (network === undefined) return { pieces: new Map(), hostIds: [] };
  const { uid, pieces, hosts } = network;
  return { ownerUid: uid, pieces: new Map(Object.entries(pieces)), hostIds: Object.keys(hosts) };
}

function applyStep(known: SimNetwork, step: Exclude<NetworkStep, { action: 'deleteNetwork' }>): SimNetwork {
  const { pieces, hosts } = known;
  switch (step.action) {
    case 'putPiece': {
      const { piece, network } = step;
      return {
        ...known,
        pieces: { ...pieces, [piece.id]: piece.digest },
        gateway: network.ipv4?.address,
      };
    }
    case 'removePiece':
      return { ...known, pieces: without(pieces, step.id) };
    case 'putHost':
      return { ...known, hosts: { ...hosts, [step.host.id]: step.host } };
    case 'guardPorts':
      return known;
    case 'removeHost':
      return { ...known, hosts: without(hosts, step.id) };
  }
}

function without<T>(record: Readonly<Record<string, T>>, id: string): Record<string, T> {
  return Object.fromEntries(Object.entries(record).filter(([key]) => key !== id));
}
