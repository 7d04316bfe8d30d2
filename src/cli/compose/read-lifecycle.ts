import type { MapFieldReader } from '../../documents/fields.ts';
import { quote } from './setting.ts';
import type { Scope } from './substitute.ts';

/** The maximum number of replicas of an InstanceSet. */
const maxReplicas = 1_000;

export function readReplicas(service: MapFieldReader, note: Scope['note']): number {
  const deploy = service.map('deploy');
  const [fields, key] = deploy.has('replicas') ? [deploy, 'replicas'] : [service, 'scale'];
  const text = fields.text(key) ?? '1';
  if ((service.text('scale') ?? text) !== text)
    throw service.problem('scale', 'differs from deploy.replicas');
  if (/^\d+$/.test(text) && Number(text) <= maxReplicas) return Number(text);
  note(fields.pathOf(key), `${quote(text)} is not valid: write 0 to ${maxReplicas}; one instance is created`);
  return 1;
}

/**
 * Returns the services that another service expects to run to completion, except those that ask to be restarted regardless.
 */
export function listOneShots(services: ReadonlyMap<string, MapFieldReader>): ReadonlySet<string> {
  const awaited = [...services.values()].flatMap((service) => {
    if (service.node('depends_on')?.kind !== 'mapping') return [];
    const others = service.map('depends_on');
    return others
      .names()
      .filter((other) => others.map(other).text('condition') === 'service_completed_successfully');
  });
  const once = [...services].filter(
    ([name, service]) => awaited.includes(name) && !isAlwaysRestarted(service),
  );
  return new Set(once.map(([name]) => name));
}

function isAlwaysRestarted(service: MapFieldReader): boolean {
  const policy = service.map('deploy').map('restart_policy').text('condition') ?? service.text('restart');
  return ['always', 'any', 'unless-stopped'].includes(policy ?? 'no');
}
