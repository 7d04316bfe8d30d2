import type { InstanceDevice } from '../../api/generated/instance.ts';
import { findConnectAddress } from '../../api/instance/published-port.ts';
import { musterApiVersion } from '../../api/meta.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import type { PendingWrite } from './admission-rule.ts';

/** Returns a Warning for each published port that names the loopback address, because it does not connect there. */
export function warnOfPublishedPorts({ object }: PendingWrite): readonly string[] {
  if (object['apiVersion'] !== musterApiVersion) return [];
  const found =
    valueAt(object, ['spec', 'devices']) ?? valueAt(object, ['spec', 'template', 'spec', 'devices']);
  const devices = asObject(found) as Readonly<Record<string, InstanceDevice>>; // validated before admission
  return Object.entries(devices).flatMap(([name, { proxy }]) => {
    const connect = proxy && findConnectAddress(name, proxy);
    return connect === proxy?.connect
      ? []
      : `device ${name} is a published port, so it connects to the instance's NIC; set its connect to ${connect}, or give it another name to let its clients in as 127.0.0.1`;
  });
}
