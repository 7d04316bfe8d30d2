import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf } from '../../api/resource.ts';
import { Claims, claimsOfNetwork, claimsOfPort, type Claim } from '../../reconcilers/network/claims.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { ControllerInformers } from '../informers.ts';

/** Keeps the claims in sync with the caches. A network's key has no slash, so it never collides with a port's. */
export function followClaims({ networks, networkPorts }: ControllerInformers) {
  const claims = new Claims();
  const follow = <T extends KubernetesObject>(
    informer: Informer<T>,
    claimsOf: (object: T) => readonly Claim[],
  ) => {
    for (const object of informer.list()) claims.set(keyOf(object), claimsOf(object));
    return informer.subscribe(({ key, after }) => {
      claims.set(key, after === undefined ? [] : claimsOf(after));
    });
  };
  const ends = [follow(networks, claimsOfNetwork), follow(networkPorts, claimsOfPort)];
  return {
    claims,
    close(): void {
      for (const end of ends) end();
    },
  };
}
