import { autocompletion, type CompletionContext, type CompletionResult } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { setDiagnostics } from '@codemirror/lint';
import { Annotation, EditorState, Transaction } from '@codemirror/state';
import {
  EditorView,
  highlightSpecialChars,
  hoverTooltip,
  keymap,
  lineNumbers,
  placeholder,
} from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { schemaAt, type Schema } from '../model/schema.ts';
import { listLinePaths } from '../model/yaml-place.ts';

export interface CodeEditorProps {
  readonly text: string;
  readonly schema?: Schema | undefined;
  readonly hint?: string;
  /** Lines count from 0. */
  readonly marks: readonly { readonly line: number; readonly message: string }[];
  readonly onInput: (text: string) => void;
}

const fromOutside = Annotation.define<true>();
const colours = HighlightStyle.define([
  { tag: tags.definition(tags.propertyName), class: 'yaml-key' },
  { tag: [tags.comment, tags.separator, tags.meta], class: 'muted' },
]);

export function CodeEditor(props: CodeEditorProps) {
  const parent = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(null);
  const latest = useRef(props);
  latest.current = props;
  useLayoutEffect(() => {
    const extensions = [
      lineNumbers(),
      history(),
      highlightSpecialChars(),
      yaml(),
      syntaxHighlighting(colours),
      EditorView.lineWrapping,
      placeholder(props.hint ?? ''),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      EditorView.contentAttributes.of({ 'aria-label': 'YAML', tabindex: '0' }),
      autocompletion({ override: [(context) => complete(context, latest.current.schema)], icons: false }),
      hoverTooltip((view, at) => describe(view.state, at, latest.current.schema)),
      EditorView.updateListener.of(({ docChanged, transactions, state }) => {
        if (docChanged && !transactions.some((one) => one.annotation(fromOutside)))
          latest.current.onInput(state.doc.toString());
      }),
    ];
    const view = new EditorView({ state: EditorState.create({ doc: props.text, extensions }) });
    parent.current?.append(view.dom);
    editor.current = view;
    return () => view.destroy();
  }, []);
  useLayoutEffect(() => {
    if (editor.current !== null) showText(editor.current, props.text);
  }, [props.text]);
  useLayoutEffect(() => {
    const view = editor.current;
    if (view === null) return;
    const diagnostics = props.marks.map(({ line, message }) => {
      const { from, to, text } = view.state.doc.line(Math.min(line + 1, view.state.doc.lines));
      return { from: from + Math.max(0, text.search(/\S/)), to, message, severity: 'error' as const };
    });
    view.dispatch(setDiagnostics(view.state, diagnostics));
  }, [JSON.stringify(props.marks)]);
  return <div ref={parent} class="code" />;
}

/** Replaces only what differs, so that the cursor stays where it is. */
function showText(view: EditorView, text: string): void {
  const shown = view.state.doc.toString();
  if (shown === text) return;
  let from = 0;
  let kept = 0;
  const shortest = Math.min(shown.length, text.length);
  while (from < shortest && shown[from] === text[from]) from += 1;
  while (kept < shortest - from && shown.at(-1 - kept) === text.at(-1 - kept)) kept += 1;
  view.dispatch({
    changes: { from, to: shown.length - kept, insert: text.slice(from, text.length - kept) },
    annotations: [fromOutside.of(true), Transaction.addToHistory.of(false)],
  });
}

function pathOfLast(text: string) {
  return listLinePaths(text.split('\n')).at(-1) ?? [];
}

function complete(context: CompletionContext, schema: Schema | undefined): CompletionResult | null {
  const { from, text } = context.matchBefore(/[\w-]*/) ?? { from: context.pos, text: '' };
  if (text === '' && !context.explicit) return null;
  const before = context.state.sliceDoc(0, from);
  const found = schemaAt(schema, pathOfLast(before));
  const values = found?.enum ?? (found?.type === 'boolean' ? [true, false] : []);
  const options = before.endsWith(': ')
    ? values.map((value) => ({ label: String(value) }))
    : Object.entries(found?.properties ?? {}).map(([label, { description = '' }]) => ({
        label,
        apply: `${label}: `,
        info: description,
      }));
  return { from, options, validFor: /^[\w-]*$/ };
}

function describe(state: EditorState, at: number, schema: Schema | undefined) {
  const { from, to, text } = state.doc.lineAt(at);
  const description = schemaAt(schema, pathOfLast(state.sliceDoc(0, to)))?.description;
  if (description === undefined || at - from > text.indexOf(':')) return null;
  const dom = Object.assign(document.createElement('p'), {
    className: 'code-hint',
    textContent: description,
  });
  return { pos: at, create: () => ({ dom }) };
}
