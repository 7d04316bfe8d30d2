import {
  describeCounts,
  describeEffect,
  effectLabels,
  listEffectsBySeverity,
  severityOfEffects,
  type ObjectEffect,
  type Plan,
  type PlanSeverity,
} from '../api/plan.ts';
import { formatKey } from '../api/resource.ts';
import { formatCodeSpan } from '../base/format-code-span.ts';

interface Item {
  readonly heading: string;
  readonly text: string;
}

/** GitHub takes 65,536 characters in a comment. The rest is for a job's own lines. */
const maxBytes = 60_000;
const closingLineBytes = 200;

const headings: Readonly<Record<PlanSeverity, string>> = {
  none: 'No changes',
  changes: 'Changes',
  disruption: 'Disruption',
  'data-loss': 'Data loss',
  failure: 'Failure',
};

/** Formats a plan as a comment for a pull request. It uses lists, because forges disagree about pipes in a table's code. */
export function formatPlanMarkdown(plan: Plan): string {
  const effects = listEffectsBySeverity(plan).map(toItem);
  const items = [
    ...effects.filter(({ heading }) => heading !== headings.changes),
    ...plan.warnings.map((warning) => ({ heading: 'Warnings', text: formatCodeSpan(warning) })),
    ...effects.filter(({ heading }) => heading === headings.changes),
  ];
  const parts = [formatSummary(plan)];
  let freeBytes = maxBytes - closingLineBytes - Buffer.byteLength(parts.join(''));
  for (const [index, { heading, text }] of items.entries()) {
    const part = `${heading === items[index - 1]?.heading ? '' : `\n#### ${heading}\n\n`}- ${text}\n`;
    freeBytes -= Buffer.byteLength(part);
    if (freeBytes < 0) {
      parts.push(`\nNot shown: ${items.length - index} more. Run \`muster plan\` for the whole list.\n`);
      break;
    }
    parts.push(part);
  }
  return parts.join('');
}

function formatSummary({ level, counts, objects, hidden }: Plan): string {
  const unchanged = objects.filter(({ effects }) => effects.length === 0).length;
  const facts = [
    describeCounts(counts),
    ...(unchanged === 0 ? [] : [`unchanged: ${unchanged}`]),
    ...(hidden === 0 ? [] : [`affected objects that are not listed, for lack of permission: ${hidden}`]),
  ];
  return `### Plan: ${headings[level].toLowerCase()}\n\n${facts.join('; ')}\n`;
}

function toItem({ object, effect }: ObjectEffect): Item {
  const { kind, file, line } = object;
  const name = formatCodeSpan(`${kind} ${formatKey(object)}`);
  const place =
    file === undefined ? '' : ` in ${formatCodeSpan(line === undefined ? file : `${file}:${line}`)}`;
  return {
    heading: headings[severityOfEffects([effect.type])],
    text: `**${effectLabels[effect.type]}** ${name}${place}: ${formatCodeSpan(describeEffect(effect))}`,
  };
}
