import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { isApiError, type StatusCause } from '../../src/api/api-error.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { isJsonObject } from '../../src/base/json-object.ts';
import { describeError } from '../api/request.ts';
import { applyChanges, isSame, listFineChanges, type Change } from '../model/changes.ts';
import { describeCause } from '../model/form-texts.ts';
import { parseFieldPath, type Schema } from '../model/schema.ts';
import { capitalize } from '../model/words.ts';
import { findLine, listLinePaths } from '../model/yaml-place.ts';
import { Button } from '../widgets/button.tsx';
import { lazy } from '../widgets/lazy.tsx';
import { attempt, Declined } from '../widgets/toasts.tsx';
import { buildFormHelp } from './form-help.ts';
import type { FormHelp } from './schema-form.tsx';
import { formatYaml, parseYaml } from './yaml.ts';

export const CodeEditor = lazy(async () => (await import('./code-editor.tsx')).CodeEditor);

interface WorkbenchProps {
  readonly edited: KubernetesObject;
  readonly schema: Schema;
  readonly theirs?: readonly Change[];
  readonly onEdit: (edited: KubernetesObject) => void;
  readonly drawForm: (help: FormHelp) => ComponentChildren;
  /** Below the YAML. */
  readonly children?: ComponentChildren;
  /** Validates the object with the API. Absent while there is nothing to validate. */
  readonly dryRun: (() => Promise<unknown>) | undefined;
  readonly submit: {
    readonly label: string;
    readonly whyNot: string | undefined;
    readonly run: () => Promise<void>;
  };
  readonly onDiscard?: (() => void) | undefined;
}

/** A form and the YAML of the same object, kept in sync, with the API's validation errors. */
export function ObjectEditor({
  edited,
  schema,
  theirs = [],
  onEdit,
  drawForm,
  children,
  dryRun,
  submit,
  onDiscard,
}: WorkbenchProps) {
  const yaml = useYaml(edited, onEdit);
  const { refusal, endDryRun } = useDryRun(edited, dryRun);
  const isSending = useSignal(false);
  const causes: readonly StatusCause[] =
    (isApiError(refusal.value) && refusal.value.status.details?.causes) || [];
  const paths = causes.length === 0 ? [] : listLinePaths(yaml.text.split('\n'));
  const marks =
    yaml.fault === undefined
      ? causes.map(({ field = '', message }) => ({ line: findLine(paths, parseFieldPath(field)), message }))
      : [{ line: yaml.fault.line, message: yaml.fault.error }];
  const problem =
    yaml.fault?.error ?? (refusal.value === undefined ? undefined : capitalize(describeError(refusal.value)));
  const send = async (): Promise<void> => {
    isSending.value = true;
    // A dry run that arrived after the write would be rejected because of that write.
    await endDryRun();
    await submit.run().catch((error: unknown) => {
      if (!(error instanceof Declined)) refusal.value = error;
    });
    isSending.value = false;
  };
  return (
    <form
      class="workbench"
      onSubmit={(event) => {
        event.preventDefault();
        attempt(send);
      }}
    >
      <div class="stack" role="group" aria-label="Form">
        {drawForm(buildFormHelp(edited, causes, theirs))}
      </div>
      <div class="stack bench-side">
        <div class="bench-buttons">
          {(onDiscard ?? yaml.fault) !== undefined && (
            <Button label="Discard" onPress={() => (yaml.forget(), onDiscard?.())} />
          )}
          <Button
            label={submit.label}
            look="primary"
            whyNot={isSending.value ? 'In progress.' : (yaml.fault?.error ?? submit.whyNot)}
          />
        </div>
        {problem !== undefined && (
          <div class="notice bad" role="alert">
            {yaml.fault === undefined && causes.length > 0 ? <Causes causes={causes} /> : problem}
          </div>
        )}
        {children}
        <CodeEditor text={yaml.text} schema={schema} marks={marks} onInput={yaml.onInput} />
      </div>
    </form>
  );
}

function Causes({ causes }: { readonly causes: readonly StatusCause[] }) {
  return (
    <div>
      {causes.map(({ field, message }) => (
        <p>
          {field && <code>{field}: </code>}
          {describeCause(message)}
        </p>
      ))}
    </div>
  );
}

interface Typed {
  readonly text: string;
  /** The value of the last text that parsed. */
  readonly read: unknown;
  readonly fault?: { readonly error: string; readonly line: number };
}

/**
 * Applies only the difference from the previous text to the object. The text can then lag behind the object while the user
 * is in the middle of a line, without reverting changes that arrived meanwhile.
 */
function useYaml(edited: KubernetesObject, onEdit: (edited: KubernetesObject) => void) {
  const typed = useSignal<Typed | undefined>(undefined);
  const isKept =
    typed.value !== undefined && (typed.value.fault !== undefined || isSame(typed.value.read, edited));
  const { text, read, fault }: Typed = (isKept ? typed.value : undefined) ?? {
    text: formatYaml(edited),
    read: edited,
  };
  const onInput = (input: string): void => {
    const parsed = parseYaml(input);
    const [document, another] = 'error' in parsed ? [] : parsed.documents;
    if (document === undefined || another !== undefined || !isJsonObject(document['metadata'])) {
      const error = 'Expected one object with metadata. To apply several, use “Apply YAML”.';
      typed.value = { text: input, read, fault: 'error' in parsed ? parsed : { error, line: 0 } };
      return;
    }
    typed.value = { text: input, read: document };
    const whole = document as unknown as KubernetesObject; // the API checks the rest
    onEdit(isSame(read, edited) ? whole : applyChanges(edited, listFineChanges(read, document)));
  };
  return { text, fault, onInput, forget: () => (typed.value = undefined) };
}

const restMs = 400;

/** Sends a dry run when the user pauses typing. */
function useDryRun(edited: KubernetesObject, dryRun: WorkbenchProps['dryRun']) {
  const refusal = useSignal<unknown>(undefined);
  const latest = useRef(edited);
  latest.current = edited;
  const due = useRef<{ timer?: number; asked?: Promise<unknown> }>({}).current;
  // A layout effect, because Enter may be pressed before the next paint and has to find the timer.
  useLayoutEffect(() => {
    const describeResult = (error: unknown): void => {
      if (latest.current === edited) refusal.value = error;
    };
    if (dryRun === undefined) describeResult(undefined);
    due.timer = setTimeout(() => {
      due.asked = Promise.all([due.asked, dryRun?.().then(() => describeResult(undefined), describeResult)]);
    }, restMs);
    return () => clearTimeout(due.timer);
  }, [edited, dryRun === undefined]);
  const endDryRun = async (): Promise<void> => {
    clearTimeout(due.timer);
    await due.asked;
  };
  return { refusal, endDryRun };
}
