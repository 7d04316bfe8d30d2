// The only path by which the page writes an object. It plans first, and the confirmation grows with the harm.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import { listGitConflicts, type GitConflict } from '../api/git.ts';
import { nameClearly } from '../api/namespace.ts';
import { requestPlan } from '../api/plan.ts';
import { describeError, confirmedEffects } from '../api/request.ts';
import { sendWrite, tryWrite } from '../api/write.ts';
import { PlanEffects } from '../editor/plan-effects.tsx';
import { findSeverity, findEffect, harms, type Effects, type Severity } from '../model/effects.ts';
import { toCreate, type NewObject, type Write } from '../model/writes.ts';
import { ask, typeToGoOn, type Question } from '../widgets/ask.tsx';
import { Loading } from '../widgets/lazy.tsx';
import { Notice } from '../widgets/parts.tsx';
import { Declined } from '../widgets/toasts.tsx';
import { GitConflicts } from './git-notice.tsx';

export interface Intent {
  /** The action, as on its button, such as "Save". */
  readonly verb: string;
  /** What it acts on, which is also typed to confirm an erasure. Default: the written object, or their number. */
  readonly subject?: string | undefined;
  /** The harm that the user has confirmed already. */
  readonly accepted?: Severity;
  /** The user has seen which of the writes a Git repository would undo. */
  readonly knowsConflicts?: boolean;
}

interface Forecast {
  readonly plan: Effects;
  readonly conflicts: readonly GitConflict[];
}

const atOnce = 4;
const maxShownFailures = 5;

/** Resolves once the user has confirmed the plan, if it needs that, with a function that sends one of the writes. */
export async function approve(writes: readonly Write[], intent: Intent) {
  const forecast = await requestForecast(writes);
  const { plan, conflicts } = forecast;
  const refused = conflicts.filter(({ refusal }) => refusal !== undefined);
  if (refused.length > 0 && refused.length === writes.length) throw refused[0]?.refusal;
  // A deletion that waits for its users cannot be cancelled.
  const used = writes.find((write) => write.action === 'Delete' && findEffect(plan, write, 'Blocked'));
  if (used) throw new Error(`${used.object.metadata.name} is in use.`);
  const harm = findSeverity(plan);
  const hasNewConflicts = conflicts.length > 0 && intent.knowsConflicts !== true;
  if (hasNewConflicts || harms.indexOf(harm) > harms.indexOf(intent.accepted ?? 'none'))
    await confirm(writes, forecast, harm, intent);
  const shown = harm === 'none' ? [] : plan.objects.flatMap(({ effects }) => effects);
  // What follows a semicolon may have a time, which changes.
  confirmedEffects.value = shown
    .filter(({ type }) => type === 'Erase')
    .map(({ message }) => message.replace(/;.*/, ''));
  return async <T extends KubernetesObject>(write: Write<T>): Promise<T> => {
    const refusal = findEffect(plan, write, 'Refused');
    if (refusal === undefined) return sendWrite(write);
    // A refused write has no planned effects, so it is never sent. The dry run gives the error with its reason and fields.
    await tryWrite(write);
    throw new Error(refusal);
  };
}

async function requestForecast(writes: readonly Write[]): Promise<Forecast> {
  const [plan, conflicts] = await Promise.all([requestPlan(writes), listGitConflicts(writes)]);
  return { plan, conflicts };
}

function drawForecast({ plan, conflicts }: Forecast) {
  return (
    <>
      <GitConflicts conflicts={conflicts} />
      <PlanEffects plan={plan} />
    </>
  );
}

function confirm(
  writes: readonly Write[],
  forecast: Forecast,
  harm: Severity,
  { verb, subject }: Intent,
): Promise<void> {
  const [first] = writes;
  const name =
    subject ??
    (first !== undefined && writes.length === 1
      ? nameClearly(first.object.metadata)
      : `${writes.length} objects`);
  const isErasure = harm === 'erasure';
  return new Promise((resolve, reject) => {
    ask({
      title: `${verb} ${name}${isErasure ? ' and erase data' : ''}?`,
      text: drawForecast(forecast),
      prompts: isErasure ? [typeToGoOn(name)] : [],
      confirm: isErasure ? `Erase and ${verb.toLowerCase()}` : verb,
      isDanger: isErasure,
      run: () => resolve(),
      onClose: () => reject(new Declined()),
    });
  });
}

export async function commit<T extends KubernetesObject>(write: Write<T>, intent: Intent): Promise<T> {
  return (await approve([write], intent))(write);
}

export function create<T extends KubernetesObject>(
  resource: Resource<T>,
  object: NewObject<T>,
  intent: Intent = { verb: 'Create' },
): Promise<T> {
  return commit(toCreate(resource, object), intent);
}

/** A failure does not stop the other writes. The error then names each failed one. */
export async function commitAll<T extends KubernetesObject>(
  writes: readonly Write<T>[],
  intent: Intent,
  onWritten?: (write: Write<T>) => void,
): Promise<void> {
  const send = await approve(writes, intent);
  const rest = writes.values();
  const failures = [] as string[];
  const lane = async (): Promise<void> => {
    for (const write of rest)
      try {
        await send(write);
        onWritten?.(write);
      } catch (error) {
        if (writes.length === 1) throw error;
        failures.push(`${write.object.metadata.name}: ${describeError(error)}`);
      }
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
  if (failures.length > 0)
    throw new Error(
      `${failures.length} of ${writes.length} failed. ${failures.slice(0, maxShownFailures).join('; ')}`,
    );
}

interface WriteQuestion extends Omit<Question<'name'>, 'prompts' | 'run'> {
  readonly writes: readonly Write[];
  /** The name that has to be typed. */
  readonly mustBe?: string | undefined;
  /** Sends the writes, or others with the same effects. */
  readonly run: (intent: Intent) => unknown;
}

/** For an action that always asks: shows the plan within its dialog, so that the user confirms only once. */
export function askToWrite({ writes, mustBe, run, text, ...question }: WriteQuestion): void {
  ask({
    ...question,
    text: (
      <>
        {typeof text === 'string' ? <p>{text}</p> : text}
        <PlanPreview writes={writes} />
      </>
    ),
    prompts: mustBe === undefined ? [] : [typeToGoOn(mustBe)],
    run: () =>
      run({
        verb: question.confirm,
        accepted: mustBe === undefined ? 'disruption' : 'erasure',
        knowsConflicts: true,
      }),
  });
}

function PlanPreview({ writes }: { readonly writes: readonly Write[] }) {
  const answer = useSignal<{ readonly forecast?: Forecast; readonly error?: unknown }>({});
  useEffect(() => {
    requestForecast(writes).then(
      (forecast) => (answer.value = { forecast }),
      (error: unknown) => (answer.value = { error }),
    );
  }, [writes]);
  const { forecast, error } = answer.value;
  if (forecast !== undefined) return drawForecast(forecast);
  return error === undefined ? <Loading /> : <Notice tone="bad">{describeError(error)}</Notice>;
}
