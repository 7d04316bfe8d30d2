import type { NetworkACLSpec } from '../../api/generated/network-acl.ts';
import type { MapFieldReader } from '../../documents/fields.ts';

export const internalLabels = { 'muster.dev/compose-network': 'internal' } as const;

/** Whether each network of the service has `internal: true`. */
export function isInternal(service: MapFieldReader, networks: MapFieldReader): boolean {
  if ((service.text('network_mode') ?? '') !== '') return false;
  const isMap = service.node('networks')?.kind === 'mapping';
  const names = isMap ? service.map('networks').names() : service.textList('networks');
  return (names.length === 0 ? ['default'] : names).every(
    (name) => networks.map(name).flag('internal') === true,
  );
}

/** Limits the internal services to the instances of their project. An ACL always allows DHCP and the network's DNS. */
export function buildInternalAcl(projectLabels: Record<string, string>): NetworkACLSpec {
  const project = [{ instanceSelector: { matchLabels: projectLabels } }];
  return {
    instanceSelector: { matchLabels: { ...projectLabels, ...internalLabels } },
    ingress: { rules: [{ action: 'Allow', from: project }] },
    egress: { rules: [{ action: 'Allow', to: project }] },
  };
}
