import { useSignal } from '@preact/signals';
import { Check, Copy, type IconNode } from 'lucide';

import { Icon } from './icon.tsx';
import { attempt, report } from './toasts.tsx';

interface ButtonProps {
  readonly label: string;
  readonly icon?: IconNode | undefined;
  /** The label is only announced by screen readers, and shown on hover. */
  readonly isIconOnly?: boolean;
  readonly look?: 'danger' | 'primary' | 'quiet' | undefined;
  /** Why the button is disabled. It stays focusable, and shows this text when it is pressed. */
  readonly whyNot?: string | undefined;
  readonly opensMenu?: boolean;
  /** If absent, the button submits its form. */
  readonly onPress?: (button: HTMLElement) => unknown;
}

export function Button({
  label,
  icon,
  isIconOnly = false,
  look,
  whyNot,
  opensMenu = false,
  onPress,
}: ButtonProps) {
  const isBusy = useSignal(false);
  const press = async (button: HTMLElement): Promise<void> => {
    isBusy.value = true;
    try {
      await onPress?.(button);
    } finally {
      isBusy.value = false;
    }
  };
  return (
    <button
      type={onPress === undefined ? 'submit' : 'button'}
      class={`button ${look ?? ''} ${isIconOnly ? 'square' : ''}`}
      aria-label={isIconOnly ? label : undefined}
      aria-disabled={whyNot !== undefined}
      aria-busy={isBusy.value}
      aria-haspopup={opensMenu ? 'menu' : undefined}
      title={whyNot ?? (isIconOnly ? label : undefined)}
      onClick={(event) => {
        const button = event.currentTarget;
        if (whyNot === undefined && !isBusy.value) attempt(() => press(button));
        else event.preventDefault();
        if (whyNot !== undefined) report({ text: whyNot });
      }}
    >
      {icon !== undefined && <Icon of={icon} />}
      {!isIconOnly && label}
    </button>
  );
}

/** A line to paste into a shell. */
export function Command({ text }: { readonly text: string }) {
  const copied = useSignal('');
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    copied.value = text;
  };
  return (
    <div class="command">
      <code>{text}</code>
      <Button
        label="Copy"
        icon={copied.value === text ? Check : Copy}
        isIconOnly
        look="quiet"
        onPress={copy}
      />
    </div>
  );
}
