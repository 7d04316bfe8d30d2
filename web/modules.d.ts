// Modules that esbuild can import, but that the compiler does not know.
declare module '*.css';

// noVNC has no types. This declares the part that the page uses.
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
