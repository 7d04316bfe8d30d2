import { useSignal } from '@preact/signals';

import { ignoreReasons, isApiError } from '../../src/api/api-error.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { valueAt, type JsonObject } from '../../src/base/json-object.ts';
import { listServed } from '../api/discovery.ts';
import { namespaceForNew } from '../api/namespace.ts';
import { requestPlan } from '../api/plan.ts';
import { describeError } from '../api/request.ts';
import { readObject } from '../api/read.ts';
import { tryWrite } from '../api/write.ts';
import type { Effects } from '../model/effects.ts';
import { toApply, type Write } from '../model/writes.ts';
import { approve } from '../objects/commit.tsx';
import { editablePart, listFineChanges, withValue, type Change } from '../model/changes.ts';
import { referTo, type AnyResource } from '../model/kinds.ts';
import { listOwners, type FieldOwner } from '../model/owners.ts';
import type { StatusSummary } from '../../src/api/status-summary.ts';
import { count } from '../model/words.ts';
import { Button } from '../widgets/button.tsx';
import { Badge, Card, ObjectLink, PageHead } from '../widgets/parts.tsx';
import { attempt } from '../widgets/toasts.tsx';
import { ChangeTable } from './change-table.tsx';
import { PlanEffects } from './plan-effects.tsx';
import { CodeEditor } from './object-editor.tsx';
import { parseYaml, type Parsed } from './yaml.ts';

interface Step extends StatusSummary {
  readonly title: string;
  readonly target?: Write;
  readonly changes?: readonly Change[];
  readonly owners?: readonly FieldOwner[];
}

interface Preview {
  /** The preview is valid only for this text and namespace. */
  readonly text: string;
  readonly namespace: string;
  readonly steps: readonly Step[];
  /** Absent until all steps are previewed, and once they are applied. */
  readonly effects?: Effects;
}

function whyNotRead(parsed: Parsed): string | undefined {
  if ('error' in parsed) return parsed.error;
  return parsed.documents.length === 0 ? 'Paste YAML first.' : undefined;
}

function whyNotApply(steps: readonly Step[]): string | undefined {
  if (steps.length === 0) return 'Preview the changes first.';
  if (steps.some(({ tone }) => tone === 'bad')) return 'Fix the rejected documents first.';
  return steps.some(({ tone }) => isDue(tone)) ? undefined : 'No changes to apply.';
}

/** Applies any number of documents: shows the plan for all of them first, then one Apply button. */
export function ApplyPage() {
  const text = useSignal('');
  const isBusy = useSignal(false);
  const plan = useSignal<Preview | undefined>(undefined);
  const parsed = parseYaml(text.value);
  const served = listServed();
  const namespace = namespaceForNew();
  const documents = 'error' in parsed ? [] : parsed.documents;
  const subject = { text: text.value, namespace };
  const steps =
    plan.value?.text === subject.text && plan.value.namespace === namespace ? plan.value.steps : [];
  const run = async <T,>(
    all: readonly T[],
    work: (one: T, index: number) => Promise<Step>,
    before: readonly Step[],
  ): Promise<void> => {
    const done: Step[] = [];
    isBusy.value = true;
    for (const one of all) {
      done.push(await work(one, done.length));
      plan.value = { ...subject, steps: [...done, ...before.slice(done.length)] };
    }
    isBusy.value = false;
  };
  const makePlan = async (): Promise<void> => {
    await run(
      documents,
      (one, index) => planStep(one, served ?? [], namespace, documents.slice(0, index)),
      [],
    );
    const { steps: previewed = [] } = plan.peek() ?? {};
    const changes = previewed.flatMap(({ target }) => target ?? []);
    isBusy.value = true;
    // Clear the former preview, so that there is no Apply button until the new effects are known.
    plan.value = undefined;
    const effects = await requestPlan(changes).finally(() => (isBusy.value = false));
    plan.value = { ...subject, steps: previewed, effects };
  };
  const apply = async (): Promise<void> => {
    const writes = steps.flatMap(({ target, tone }) => (target === undefined || !isDue(tone) ? [] : target));
    // The plan is beside the button, so only an erasure needs a dialog.
    const send = await approve(writes, { verb: 'Apply', accepted: 'disruption' });
    await run(steps, (step) => applyStep(step, send), steps);
  };
  const notYet = isBusy.value ? 'In progress.' : whyNotRead(parsed);
  const drop = (event: DragEvent): void => {
    const files = [...(event.dataTransfer?.files ?? [])];
    if (files.length === 0) return;
    event.preventDefault();
    event.stopPropagation();
    attempt(async () => (text.value = (await Promise.all(files.map((file) => file.text()))).join('\n---\n')));
  };
  return (
    <div class="page" onDropCapture={drop} onDragOver={(event) => event.preventDefault()}>
      <PageHead title="Apply YAML">
        <Button
          label="Preview"
          whyNot={notYet ?? (served === undefined ? 'The resource types are still loading.' : undefined)}
          onPress={makePlan}
        />
        <Button label="Apply" look="primary" whyNot={notYet ?? whyNotApply(steps)} onPress={apply} />
      </PageHead>
      <div class="workbench">
        <CodeEditor
          text={text.value}
          hint="Paste YAML here, or drop files."
          marks={'error' in parsed ? [{ line: parsed.line, message: parsed.error }] : []}
          onInput={(input) => (text.value = input)}
        />
        <Card title="Plan">
          {'error' in parsed && <p class="notice bad">{parsed.error}</p>}
          {steps.length === 0 && (
            <p class="muted">
              {count(documents.length, 'document')}. Preview the changes before you apply them.
            </p>
          )}
          <ol class="steps">
            {steps.map((step) => (
              <StepItem step={step} />
            ))}
          </ol>
          {steps.length > 0 && plan.value?.effects !== undefined && <PlanEffects plan={plan.value.effects} />}
        </Card>
      </div>
    </div>
  );
}

function StepItem({ step }: { readonly step: Step }) {
  const { title, target, tone, reason, changes = [], owners = [] } = step;
  return (
    <li>
      <Badge standing={step} />{' '}
      {tone === 'good' && target !== undefined ? (
        <ObjectLink to={referTo(target.resource, target.object)}>{title}</ObjectLink>
      ) : (
        title
      )}
      {reason !== undefined && <p class="hint">{reason}</p>}
      {changes.length > 0 && <ChangeTable changes={changes} owners={owners} />}
    </li>
  );
}

/** Documents are applied in order, so only an `earlier` one can create this document's namespace. */
async function planStep(
  document: JsonObject,
  served: readonly AnyResource[],
  namespace: string,
  earlier: readonly JsonObject[],
): Promise<Step> {
  const [apiVersion, kind, name, given] = ['apiVersion', 'kind', 'metadata.name', 'metadata.namespace'].map(
    (path) => textAt(document, path),
  );
  const title = `${kind ?? 'Document'} ${name ?? ''}`;
  const resource = served.find((one) => one.apiVersion === apiVersion && one.kind === kind);
  const refuse = (reason: string): Step => ({ title, tone: 'bad', word: 'Rejected', reason });
  if (resource === undefined)
    return refuse(`Unknown kind ${kind ?? '(none given)'} in ${apiVersion ?? '(no apiVersion given)'}.`);
  if (name === undefined) return refuse('metadata.name is required.');
  const home = resource.namespaced ? (given ?? namespace) : undefined;
  const object = withValue(document, ['metadata', 'namespace'], home) as unknown as KubernetesObject; // the API checks it
  const target = toApply(resource, object);
  try {
    const before = await readObject(resource, object.metadata).catch(ignoreReasons('NotFound'));
    const after = await tryWrite(target);
    if (before === undefined) return { title, target, tone: 'busy', word: 'Create' };
    const changes = listFineChanges(editablePart(before), editablePart(after));
    if (changes.length === 0) return { title, target, tone: 'idle', word: 'Unchanged' };
    return { title, target, tone: 'busy', word: 'Change', changes, owners: listOwners(before) };
  } catch (error) {
    const isComing = earlier.some(
      (one) => one['kind'] === 'Namespace' && textAt(one, 'metadata.name') === home,
    );
    if (!isApiError(error, 'NotFound') || !isComing) return refuse(describeError(error));
    return {
      title,
      target,
      tone: 'warn',
      word: 'Create',
      reason: 'Not validated, because its namespace does not exist yet.',
    };
  }
}

function isDue(tone: Step['tone']): boolean {
  return tone === 'busy' || tone === 'warn';
}

async function applyStep(step: Step, send: (write: Write) => Promise<unknown>): Promise<Step> {
  const { title, target, tone, word } = step;
  if (target === undefined || !isDue(tone)) return step;
  try {
    await send(target);
    return { title, target, tone: 'good', word: `${word}d` };
  } catch (error) {
    return { title, tone: 'bad', word: 'Failed', reason: describeError(error) };
  }
}

function textAt(document: JsonObject, path: string): string | undefined {
  const found = valueAt(document, path.split('.'));
  return typeof found === 'string' && found !== '' ? found : undefined;
}
