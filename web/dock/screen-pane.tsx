import Rfb from '@novnc/novnc';
import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { channels } from '../../src/api/formats/channels.ts';
import { sleep } from '../api/request.ts';
import { ask } from '../widgets/ask.tsx';
import { Button } from '../widgets/button.tsx';
import { openChannel } from './channel.ts';
import type { Pane } from './panes.ts';
import type { PaneProps } from './terminal-pane.tsx';

/** Returns a WebSocket-like object for noVNC. The VNC protocol is carried on a console's stdin and stdout. */
function openScreen(pane: Pane): object {
  type Handler = ((event: object) => void) | null;
  const socket = {
    binaryType: 'arraybuffer',
    protocol: '',
    readyState: 'connecting',
    ...({ onopen: null, onmessage: null, onerror: null, onclose: null } as Record<string, Handler>), // noVNC sets them
    send: (bytes: Uint8Array) => channel.send(channels.stdin, bytes),
    close() {
      channel.close('for good');
      queueMicrotask(() => emit('onclose', { code: 1_000 }));
    },
  };
  const emit = (name: string, event: object): void => (Reflect.get(socket, name) as Handler)?.(event); // one of those above
  const channel = openChannel(
    pane,
    'console',
    { type: 'vnc', stdin: 'true', stdout: 'true' },
    {
      onOpen() {
        socket.readyState = 'open';
        emit('onopen', {});
      },
      onOutput: (bytes) => bytes.length > 0 && emit('onmessage', { data: bytes.buffer }),
      onEnd({ code }) {
        socket.readyState = 'closed';
        emit('onclose', { code });
      },
    },
  );
  return socket;
}

const keysyms = { shift: 0xffe1, enter: 0xff0d, tab: 0xff09 };

/** Types the text key by key with the US layout, because a VM without an agent has no clipboard. */
async function type(screen: Rfb, text: string): Promise<void> {
  if (/[^\t\n -~]/.test(text)) throw new Error('only characters of the US keyboard layout can be sent');
  for (const character of text) {
    const isShifted = /[A-Z~!@#$%^&*()_+{}|:"<>?]/.test(character);
    if (isShifted) screen.sendKey(keysyms.shift, null, true);
    screen.sendKey({ '\n': keysyms.enter, '\t': keysyms.tab }[character] ?? character.charCodeAt(0), null);
    if (isShifted) screen.sendKey(keysyms.shift, null, false);
    await sleep(15); // an emulated keyboard has a small buffer
  }
}

export function ScreenPane({ pane }: PaneProps) {
  const holder = useRef<HTMLDivElement>(null);
  const connected = useSignal<Rfb | undefined>(undefined);
  const round = useSignal(0);
  const hasEnded = useSignal(false);
  useLayoutEffect(() => {
    if (holder.current === null) return undefined;
    const screen = Object.assign(new Rfb(holder.current, openScreen(pane)), {
      scaleViewport: true,
      background: 'none',
    });
    hasEnded.value = false;
    screen.addEventListener('connect', () => {
      connected.value = screen;
      screen.focus();
    });
    screen.addEventListener('disconnect', () => {
      connected.value = undefined;
      hasEnded.value = true;
    });
    return () => {
      if (!hasEnded.peek()) screen.disconnect();
    };
  }, [round.value]);
  const screen = connected.value;
  const askForText = (into: Rfb): void =>
    ask({
      title: `Type into ${pane.name}`,
      prompts: [{ name: 'text', label: 'Text', type: 'long' }],
      confirm: 'Send',
      run: ({ values }) => type(into, values.text),
    });
  return (
    <>
      <div ref={holder} class="screen-holder" />
      <p class="pane-note" role="status">
        {screen !== undefined ? (
          <>
            <Button label="Type text" onPress={() => askForText(screen)} />
            <Button label="Ctrl+Alt+Del" onPress={() => screen.sendCtrlAltDel()} />
          </>
        ) : hasEnded.value ? (
          <>
            Disconnected. <Button label="Reconnect" onPress={() => (round.value += 1)} />
          </>
        ) : (
          'Connecting…'
        )}
      </p>
    </>
  );
}
