import { useSignal } from '@preact/signals';
import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';

import { count } from '../model/words.ts';
import { ask } from '../widgets/ask.tsx';
import { Button } from '../widgets/button.tsx';
import { isOpen, type Pane } from './panes.ts';
import { TerminalSession } from './terminal-session.ts';

export interface PaneProps {
  readonly pane: Pane;
  readonly isShown: boolean;
}

/** Guest output is untrusted. Without add-ons, xterm.js neither writes to the clipboard nor obeys window commands. */
function createTerminal({ kind }: Pane): Terminal {
  return new Terminal({
    fontFamily: getComputedStyle(document.body).getPropertyValue('--mono'),
    fontSize: 13,
    lineHeight: 1.15,
    scrollback: 5_000,
    minimumContrastRatio: 4.5,
    convertEol: kind === 'log',
    disableStdin: kind === 'log',
    theme: { background: '#101218', foreground: '#e2e4ea' },
    linkHandler: {
      activate(_event, address) {
        const run = () => open(address, '_blank', 'noopener');
        ask({ title: 'Open this link?', text: address, confirm: 'Open', run });
      },
    },
  });
}

export function TerminalPane({ pane, isShown }: PaneProps) {
  const holder = useRef<HTMLDivElement>(null);
  const parts = useSignal<{ readonly terminal: Terminal; readonly session: TerminalSession } | undefined>(
    undefined,
  );
  useLayoutEffect(() => {
    const element = holder.current;
    if (element === null) return undefined;
    const terminal = createTerminal(pane);
    const fit = new FitAddon();
    const session = new TerminalSession(pane, terminal);
    terminal.loadAddon(fit);
    terminal.open(element);
    const observer = new ResizeObserver(() => element.clientHeight > 0 && fit.fit());
    observer.observe(element);
    session.connect();
    parts.value = { terminal, session };
    return () => {
      // The pane is also unmounted when the user's session expires, and its shell must still exist after the next sign-in.
      session.close(isOpen(pane) ? 'for now' : 'for good');
      observer.disconnect();
      terminal.dispose();
    };
  }, []);
  const { terminal, session } = parts.value ?? {};
  useEffect(() => {
    if (isShown) terminal?.focus();
  }, [isShown, terminal]);
  const paste = (event: ClipboardEvent): void => {
    const text = event.clipboardData?.getData('text/plain') ?? '';
    if (!/[\r\n]/.test(text)) return;
    event.preventDefault();
    event.stopPropagation();
    const title = `Paste ${count(text.trimEnd().split('\n').length, 'line')}?`;
    ask({
      title,
      text: <pre class="pasted">{text}</pre>,
      confirm: 'Paste',
      run: () => terminal?.paste(text),
    });
  };
  const trouble = session?.trouble.value;
  return (
    <>
      <div ref={holder} class="terminal-holder" onPasteCapture={paste} />
      {trouble !== undefined && (
        <p class="pane-note" role="status">
          {trouble.text}
          {trouble.isFinal && (
            <Button label="Reconnect" onPress={() => (session?.connect(), terminal?.focus())} />
          )}
        </p>
      )}
    </>
  );
}
