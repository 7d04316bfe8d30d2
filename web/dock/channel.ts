import type { Status } from '../../src/api/api-error.ts';
import { channelProtocols, channels } from '../../src/api/formats/channels.ts';
import { instances } from '../../src/api/generated/resources.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { openSocket, withQuery } from '../api/request.ts';
import type { Query } from '../model/links.ts';
import type { Pane } from './panes.ts';

export interface ChannelEnd {
  readonly code: number;
  readonly hasOpened: boolean;
  /** Set if the program has exited. */
  readonly status: Status | undefined;
}

interface Listeners {
  readonly onOpen: () => void;
  readonly onOutput: (bytes: Uint8Array<ArrayBuffer>) => void;
  readonly onEnd: (end: ChannelEnd) => void;
}

export interface Channel {
  send(channel: number, bytes: Uint8Array): void;
  /** Closes the channel; no listener is called afterwards. Only 'for good' also ends a shell that its member keeps running. */
  close(how: 'for good' | 'for now'): void;
}

const maxMessageBytes = 32_768;
const openMs = 20_000;

/** Opens Kubernetes' multiplexed streams over one WebSocket, as kubectl does. A log has one stream, without a channel byte. */
export function openChannel(
  pane: Pane,
  subresource: string,
  query: Query,
  { onOpen, onOutput, onEnd }: Listeners,
): Channel {
  const isLog = subresource === 'log';
  const socket = openSocket(
    withQuery(`${resourcePath(instances, pane)}/${subresource}`, query),
    isLog ? 'binary.k8s.io' : channelProtocols[0],
  );
  let hasOpened = false;
  let status: Status | undefined;
  const timer = setTimeout(() => socket.close(), openMs);
  socket.onopen = () => {
    clearTimeout(timer);
    hasOpened = true;
    onOpen();
  };
  socket.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => {
    const bytes = new Uint8Array(data);
    if (isLog) onOutput(bytes);
    else if (bytes[0] === channels.stdout || bytes[0] === channels.stderr) onOutput(bytes.slice(1));
    else if (bytes[0] === channels.outcome)
      status = JSON.parse(new TextDecoder().decode(bytes.subarray(1))) as Status; // defined by the protocol
  };
  socket.onclose = ({ code }) => onEnd({ code, hasOpened, status });
  return {
    send(channel, bytes) {
      if (isLog || socket.readyState !== WebSocket.OPEN) return;
      for (let at = 0; at < bytes.length; at += maxMessageBytes)
        socket.send(Uint8Array.of(channel, ...bytes.subarray(at, at + maxMessageBytes)));
    },
    close(how) {
      clearTimeout(timer);
      socket.onopen = socket.onmessage = socket.onclose = null;
      socket.close(how === 'for good' ? 1_000 : 4_001);
    },
  };
}
