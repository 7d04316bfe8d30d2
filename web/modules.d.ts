// What esbuild can import, and the compiler does not know.
declare module '*.css';

// noVNC comes without types; this is what we use of it.
declare module '@novnc/novnc' {
  // oxlint-disable-next-line muster/no-default-export -- the package's own form
  export default class Rfb extends EventTarget {
    constructor(target: HTMLElement, channel: object);
    scaleViewport: boolean;
    background: string;
    sendKey(keysym: number, code: string | null, isDown?: boolean): void;
    sendCtrlAltDel(): void;
    disconnect(): void;
    focus(): void;
  }
}
