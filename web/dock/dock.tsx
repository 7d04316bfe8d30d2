import { ChevronDown, ChevronUp, Maximize2, Minimize2, X } from 'lucide';

import { nameClearly } from '../api/namespace.ts';
import { Button } from '../widgets/button.tsx';
import { lazy } from '../widgets/lazy.tsx';
import { closePane, dock, dockSize, type Pane } from './panes.ts';

const TerminalPane = lazy(async () => (await import('./terminal-pane.tsx')).TerminalPane);
const ScreenPane = lazy(async () => (await import('./screen-pane.tsx')).ScreenPane);

/** Rendered below every view, so that its sessions continue while the user navigates. */
export function Dock() {
  const { panes, currentId } = dock.value;
  if (panes.length === 0) return null;
  const size = dockSize.value;
  const sizer = (wanted: typeof size) => () => (dockSize.value = size === wanted ? 'usual' : wanted);
  return (
    <section class={`dock ${size}`} aria-label="Dock">
      <div class="dock-bar">
        <div class="dock-tabs">
          {panes.map((pane) => (
            <span key={pane.id} class={pane.id === currentId ? 'dock-tab current' : 'dock-tab'}>
              <button
                aria-pressed={pane.id === currentId}
                title={`${pane.namespace}/${pane.name}`}
                onClick={() => {
                  dock.value = { panes, currentId: pane.id };
                  if (size === 'folded') dockSize.value = 'usual';
                }}
              >
                {nameClearly(pane)} <span class="muted">{pane.kind}</span>
              </button>
              <Button
                label={`Close ${pane.kind} of ${nameClearly(pane)}`}
                icon={X}
                isIconOnly
                look="quiet"
                onPress={() => closePane(pane)}
              />
            </span>
          ))}
        </div>
        <span class="hint dock-hint">F6 leaves the terminal</span>
        <Button
          label={size === 'full' ? 'Restore dock size' : 'Maximize dock'}
          icon={size === 'full' ? Minimize2 : Maximize2}
          isIconOnly
          look="quiet"
          onPress={sizer('full')}
        />
        <Button
          label={size === 'folded' ? 'Expand dock' : 'Collapse dock'}
          icon={size === 'folded' ? ChevronUp : ChevronDown}
          isIconOnly
          look="quiet"
          onPress={sizer('folded')}
        />
      </div>
      {panes.map((pane) => (
        <PaneView
          key={pane.id}
          pane={pane}
          isShown={pane.id === currentId && size !== 'folded'}
          exit=".dock-tab.current button"
        />
      ))}
    </section>
  );
}

interface PaneViewProps {
  readonly pane: Pane;
  readonly isShown: boolean;
  /** Selects the element that F6 moves the focus to. Tab and Escape go to the program in the pane. */
  readonly exit: string;
}

export function PaneView({ pane, isShown, exit }: PaneViewProps) {
  const Content = pane.kind === 'screen' ? ScreenPane : TerminalPane;
  const leave = (event: KeyboardEvent): void => {
    if (event.key !== 'F6') return;
    event.preventDefault();
    event.stopPropagation();
    document.querySelector<HTMLElement>(exit)?.focus();
  };
  return (
    <div class="pane" hidden={!isShown} onKeyDownCapture={leave}>
      <Content pane={pane} isShown={isShown} />
    </div>
  );
}
