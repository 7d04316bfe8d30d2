import { sanitizeLine } from '../../base/sanitize-line.ts';
import { formatYaml } from '../shared/yaml.ts';
import { formatSourceName } from './names.ts';
import { withDependencies } from './plan-adoption.ts';
import { planHostAccess, planNetworkAccess } from './plan-host-access.ts';
import type { Plan, PlannedAdoptionObject } from './plan.ts';

/** Formats the plan. Items that need a decision come first, as comments. */
export function formatPlan(plan: Plan): string {
  const all = [...plan.shared, ...plan.images, ...plan.volumes, ...plan.instances];
  const later = [...withDependencies(plan.bridges.map(({ own }) => own))].filter((one) => !all.includes(one));
  const borrowed = new Set(plan.bridges.map((bridge) => bridge.borrowed));
  const renamed = [...all, ...later].filter(
    (one) => one.object.metadata.name !== one.old.name && !borrowed.has(one),
  );
  const grants = [
    ...plan.instances.flatMap((one) => planHostAccess(one) ?? []),
    ...planNetworkAccess([...all, ...later]),
  ];
  const head = [
    ...section(
      'Renamed (override with --map KIND/OLD=NEW):',
      renamed.map(({ old, object }) => `${formatSourceName(old)} -> ${object.metadata.name}`),
    ),
    ...section('Not adopted:', [...listUnadoptedSettings([...all, ...later]), ...plan.others]),
    ...section(
      'What --grant-host-access adds to spec.hostAccess of the Cluster:',
      grants.map((grant) => JSON.stringify(grant)),
    ),
    ...section(
      'What "take --all" writes to spec.proxy of the Cluster, unless that is set:',
      plan.proxy === undefined ? [] : [JSON.stringify(plan.proxy)],
    ),
    ...section('Nothing was changed. Next:', ['muster adopt take INSTANCE... | --all']),
  ];
  const documents = [
    ...all.map(({ object }) => formatYaml(object)),
    ...later.map(({ object }) => `# Made by "muster adopt network".\n${formatYaml(object)}`),
  ];
  return [head.join(''), ...documents].join('---\n');
}

export function listUnadoptedSettings(planned: Iterable<PlannedAdoptionObject>): readonly string[] {
  return [
    ...new Set(
      [...planned].flatMap(({ old, left }) => left.map((what) => `${formatSourceName(old)}: ${what}`)),
    ),
  ];
}

function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`# ${title}\n`, ...lines.map((line) => `#   ${sanitizeLine(line)}\n`)];
}
