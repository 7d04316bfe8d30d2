export function Logo() {
  return (
    <span class="logo">
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <rect x="1" y="9" width="6" height="6" rx="1.5" />
        <rect x="9" y="9" width="6" height="6" rx="1.5" />
        <rect x="5" y="1" width="6" height="6" rx="1.5" />
      </svg>
      Muster
    </span>
  );
}
