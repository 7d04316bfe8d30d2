import { suggestValidValues } from '../../base/suggest-valid-values.ts';
import type { MapFieldReader } from '../../documents/fields.ts';
import { nameInstance } from './read-names.ts';
import { quote, type Project } from './setting.ts';
import type { Scope } from './substitute.ts';

const maxDependencies = 16;
const conditions = ['service_started', 'service_healthy', 'service_completed_successfully'];

interface Dependency {
  readonly name: string;
  /** The path of the key that names it. */
  readonly path: string;
  readonly condition: string;
  readonly isRequired: boolean;
}

interface DependencyContext extends Pick<Scope, 'note'> {
  readonly project: Project;
  /** Whether the service becomes an object. An instance would wait forever for one that does not. */
  readonly isCreated: (name: string) => boolean;
}

/** Returns `spec.boot.after`, for `depends_on` and for `links`, which imply a dependency. */
export function readDependencies(
  name: string,
  service: MapFieldReader,
  { project, note, isCreated }: DependencyContext,
): string[] {
  const awaited = new Set<string>();
  for (const dependency of listDependencies(name, service, note)) {
    const exists = isCreated(dependency.name);
    if (exists) awaited.add(nameInstance(dependency.name));
    const difference = exists
      ? explainDifference(dependency, project)
      : dependency.isRequired && 'is skipped or missing, so this service does not wait for it';
    if (difference) note(dependency.path, `${dependency.name} ${difference}`);
  }
  if (awaited.size > maxDependencies)
    note(service.pathOf('depends_on'), `only the first ${maxDependencies} are waited for`);
  return [...awaited].slice(0, maxDependencies);
}

/** Throws for services that wait for each other, as Compose does. The cluster would refuse only the last of them. */
export function refuseDependencyCycle(services: ReadonlyMap<string, MapFieldReader>): void {
  const finished = new Set<string>();
  const visit = (name: string, path: readonly string[]): void => {
    const service = services.get(name);
    if (service === undefined || finished.has(name)) return;
    if (path.includes(name))
      throw service.problem(
        'depends_on',
        `forms a cycle: ${[...path.slice(path.indexOf(name)), name].join(', ')}`,
      );
    for (const other of listDependencies(name, service, () => undefined)) visit(other.name, [...path, name]);
    finished.add(name);
  };
  for (const name of services.keys()) visit(name, []);
}

function listDependencies(name: string, service: MapFieldReader, note: Scope['note']): readonly Dependency[] {
  const declared = listDeclared(service, note);
  const linked = service
    .textList('links')
    .map((link) => link.split(':')[0] ?? '')
    .filter((other) => other !== name && !declared.some((one) => one.name === other))
    .map((other) => onStartOf(other, service.pathOf('links')));
  return [...declared, ...linked];
}

function onStartOf(name: string, path: string): Dependency {
  return { name, path, condition: 'service_started', isRequired: true };
}

function listDeclared(service: MapFieldReader, note: Scope['note']): readonly Dependency[] {
  const path = service.pathOf('depends_on');
  if (service.node('depends_on')?.kind !== 'mapping')
    return service.textList('depends_on').map((name) => onStartOf(name, path));
  const others = service.map('depends_on');
  return others.names().map((name) => {
    const options = others.map(name);
    const condition = options.text('condition') ?? 'service_started';
    if (!conditions.includes(condition))
      throw options.problem(
        'condition',
        `cannot be ${quote(condition)}; ${suggestValidValues(condition, conditions)}`,
      );
    if (options.flag('restart') === true) note(path, `this service is not restarted with ${name}`);
    return { name, path, condition, isRequired: options.flag('required') !== false };
  });
}

/** Muster has one condition, in which the other instance serves or has exited with 0. Says how that differs from the one asked for. */
function explainDifference(
  { name, condition, isRequired }: Dependency,
  project: Project,
): string | undefined {
  const isOneShot = project.oneShots.has(name);
  const other = project.fields.map('services').map(name);
  const hasCheck = hasHealthcheck(other);
  if (condition === 'service_completed_successfully') {
    if (!isOneShot)
      return 'is expected to run once, but is restarted whenever it exits; remove its restart policy';
  } else if (isOneShot) return 'is waited for until it has completed, because another service asks for that';
  else if (condition === 'service_healthy' && !hasCheck)
    return "is waited for only until it has started, because the image's HEALTHCHECK is ignored; give it a healthcheck";
  else if (condition === 'service_started' && hasCheck)
    return 'is waited for until it is healthy, not only started; remove it from spec.boot.after if its check needs this service';
  else if (condition === 'service_started' && other.text('restart') === 'no')
    return 'is waited for until it runs or has exited with 0; if it fails at once, this service does not start';
  return isRequired ? undefined : 'is waited for even if it fails to start, despite "required: false"';
}

function hasHealthcheck(service: MapFieldReader): boolean {
  const check = service.map('healthcheck');
  const test = check.node('test');
  if (test === undefined || check.flag('disable') === true) return false;
  return test.kind === 'scalar' || !['NONE', undefined].includes(check.textList('test')[0]);
}
