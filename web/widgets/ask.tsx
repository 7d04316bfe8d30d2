import { useSignal } from '@preact/signals';
import { isValidElement, type ComponentChildren } from 'preact';
import { useId, useLayoutEffect } from 'preact/hooks';

import { describeError } from '../api/request.ts';
import { capitalize, formatCommand } from '../model/words.ts';
import { Button, Command } from './button.tsx';
import { closeDialog, Dialog, showDialog } from './dialog.tsx';
import { Declined, report } from './toasts.tsx';

export interface Prompt<Name extends string> {
  readonly name: Name;
  readonly label: string;
  readonly hint?: string;
  readonly initial?: string;
  readonly isOptional?: boolean;
  readonly type?: 'file' | 'long' | 'password';
  readonly choices?: readonly string[];
  /** Suggestions only. Any value can be typed, because a user may use objects that they may not list. */
  readonly suggest?: (values: Readonly<Record<Name, string>>) => readonly string[];
  /** The only answer that is accepted. */
  readonly mustBe?: string;
}

export interface Answers<Name extends string> {
  readonly values: Readonly<Record<Name, string>>;
  readonly files: readonly File[];
  readonly showProgress: (text: string) => void;
}

export interface Question<Name extends string> {
  readonly title: string;
  readonly text?: ComponentChildren;
  readonly prompts?: readonly Prompt<Name>[];
  readonly confirm: string;
  readonly isDanger?: boolean;
  /** Returns the equivalent shell command. */
  readonly command?: (values: Readonly<Record<Name, string>>) => readonly string[];
  /** If it returns an element, that replaces the form; otherwise the dialog closes. After an error the input is kept. */
  readonly run: (answers: Answers<Name>) => unknown;
  /** Called when the dialog is gone, however that happened. */
  readonly onClose?: () => void;
}

/** A confirmation prompt for actions that lose data. */
export function typeToGoOn(mustBe: string): Prompt<'name'> {
  return { name: 'name', label: `Type “${mustBe}” to confirm`, mustBe };
}

export function ask<Name extends string = never>(question: Question<Name>): void {
  showDialog(<Asking key={question} question={question} />);
}

function Asking<Name extends string>({ question }: { readonly question: Question<Name> }) {
  const { title, text, prompts = [], confirm, isDanger = false, command, run } = question;
  const initial = Object.fromEntries(prompts.map((prompt) => [prompt.name, prompt.initial ?? '']));
  const values = useSignal(initial as Record<Name, string>); // one for each name
  const state = useSignal<{ progress?: string; error?: string; result?: ComponentChildren }>({});
  const { progress, error, result } = state.value;
  useLayoutEffect(() => question.onClose, []);
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const showProgress = (now: string): void => void (state.value = { progress: now });
    const files = [...(form.querySelector<HTMLInputElement>('[type=file]')?.files ?? [])];
    showProgress('');
    try {
      const outcome = await run({ values: values.value, files, showProgress });
      const answer = isValidElement(outcome) ? outcome : undefined;
      state.value = { result: answer };
      if (answer === undefined && form.isConnected) closeDialog();
    } catch (failure) {
      if (failure instanceof Declined) return;
      state.value = { error: capitalize(describeError(failure)) };
      if (!form.isConnected) report({ text: `${title}: ${describeError(failure)}`, isError: true });
    }
  };
  const unmet = prompts.find(({ name, mustBe }) => mustBe !== undefined && values.value[name] !== mustBe);
  const whyNot = progress === undefined ? unmet && `Type ${unmet.mustBe ?? ''} first.` : 'In progress.';
  return (
    <Dialog title={title}>
      <form
        class="stack"
        onSubmit={(event) => {
          event.preventDefault();
          void submit(event.currentTarget);
        }}
      >
        {result ?? (
          <>
            {typeof text === 'string' ? <p>{text}</p> : text}
            {prompts.map((prompt) => (
              <PromptField
                key={prompt.name}
                prompt={prompt}
                values={values.value}
                onInput={(value) => (values.value = { ...values.value, [prompt.name]: value })}
              />
            ))}
            {command !== undefined && <Command text={formatCommand(command(values.value))} />}
          </>
        )}
        {error !== undefined && (
          <p class="notice bad" role="alert">
            {error}
          </p>
        )}
        <div class="dialog-buttons">
          <span class="muted" role="status">
            {progress}
          </span>
          <Button
            label={result === undefined && progress === undefined ? 'Cancel' : 'Close'}
            onPress={closeDialog}
          />
          {result === undefined && (
            <Button label={confirm} look={isDanger ? 'danger' : 'primary'} whyNot={whyNot} />
          )}
        </div>
      </form>
    </Dialog>
  );
}

interface PromptFieldProps<Name extends string> {
  readonly prompt: Prompt<Name>;
  readonly values: Readonly<Record<Name, string>>;
  readonly onInput: (value: string) => void;
}

function PromptField<Name extends string>({ prompt, values, onInput }: PromptFieldProps<Name>) {
  const { name, label, hint, type, isOptional = false, choices, suggest } = prompt;
  const id = useId();
  const common = {
    id,
    required: !isOptional,
    'aria-describedby': hint === undefined ? undefined : `${id}-hint`,
    onInput: (event: { currentTarget: { value: string } }) => onInput(event.currentTarget.value),
  };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {type === 'file' && <input {...common} type="file" multiple />}
      {type === 'password' && <input {...common} type="password" value={values[name]} autocomplete="off" />}
      {type === 'long' && <textarea {...common} rows={5} value={values[name]} spellcheck={false} />}
      {choices !== undefined && (
        <select {...common} value={values[name]}>
          {choices.map((choice) => (
            <option>{choice}</option>
          ))}
        </select>
      )}
      {type === undefined && choices === undefined && (
        <TextInput {...common} value={values[name]} suggestions={suggest?.(values)} />
      )}
      {hint !== undefined && (
        <p id={`${id}-hint`} class="hint">
          {hint}
        </p>
      )}
    </div>
  );
}

interface TextInputProps {
  readonly id: string;
  readonly value: string;
  readonly suggestions?: readonly string[] | undefined;
  readonly placeholder?: string | undefined;
  readonly onInput: (event: { currentTarget: { value: string } }) => void;
}

const maxSuggestions = 500;

export function TextInput({ suggestions, ...props }: TextInputProps) {
  const list = suggestions === undefined ? undefined : `${props.id}-list`;
  return (
    <>
      <input
        {...props}
        type="text"
        list={list ?? ''}
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
      />
      {list !== undefined && (
        <datalist id={list}>
          {suggestions?.slice(0, maxSuggestions).map((one) => (
            <option key={one} value={one} />
          ))}
        </datalist>
      )}
    </>
  );
}
