import { isIP } from 'node:net';
import { clusters, members } from '../../api/generated/resources.ts';
import { valueAt } from '../../base/json-object.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const clusterPrefix = prefixOf(clusters);
const path = ['spec', 'virtualAddress', 'address'];

/** Refuses a virtual address that is no IP address, or that would cut a member off when another one takes it. */
export const admitVirtualAddress: AdmissionRule = ({ kind, object, place, stored }, { store }) => {
  const address = kind.prefix === clusterPrefix ? valueAt(object, path) : undefined;
  if (typeof address !== 'string' || address === valueAt(stored, path)) return undefined;
  const refuse = (problem: string): Error =>
    invalidObject(kind.served, place.name, [fieldCause.invalid(path.join('.'), address, problem)]);
  if (isIP(address) === 0) throw refuse('write an IPv4 or IPv6 address, without a port');
  if (address.includes('%')) throw refuse('write the address without a zone');
  const owner = viewStore(store)
    .list(members)
    .find(({ spec }) => {
      const host = spec.address.replaceAll(/^\[|\]?:\d+$/g, '');
      return isIP(host) !== 0 && canonicalIp(host) === canonicalIp(address);
    });
  if (owner !== undefined)
    throw refuse(`it is the address of member ${owner.metadata.name}; choose an unused one`);
  return undefined;
};
