// The small components that every page is built from.
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';

import { linkTo } from '../model/links.ts';
import type { Reference } from '../model/kinds.ts';
import type { StatusSummary, StatusTone } from '../../src/api/status-summary.ts';
import { nowMs } from '../model/now.ts';
import { formatSpan, formatSize } from '../model/words.ts';

interface Children {
  readonly children?: ComponentChildren;
}

export function Ago({ at }: { readonly at: number | string | undefined }) {
  const date = new Date(at ?? NaN);
  if (Number.isNaN(date.getTime())) return null;
  const ms = Math.max(nowMs.value, Date.now()) - date.getTime();
  const text = ms < -5_000 ? `in ${formatSpan(ms)}` : ms < 5_000 ? 'just now' : `${formatSpan(ms)} ago`;
  return (
    <time dateTime={date.toISOString()} title={date.toString()}>
      {text}
    </time>
  );
}

/** Each tone also has a shape, for colour-blind users. */
export function Dot({ tone }: { readonly tone: StatusTone }) {
  return <span class={`dot ${tone}`} />;
}

export function Badge({ standing: { tone, word } }: { readonly standing: StatusSummary }) {
  if (word === '') return null;
  return (
    <span class="badge">
      <Dot tone={tone} />
      {word}
    </span>
  );
}

export function ObjectLink({ to, children = to.name }: Children & { readonly to: Reference }) {
  return <a href={linkTo(to)}>{children}</a>;
}

export function PageHead({
  title,
  note,
  children,
}: Children & { readonly title: string; readonly note?: ComponentChildren }) {
  useEffect(() => void (document.title = `${title} · Muster`), [title]);
  return (
    <div class="page-head">
      <h1>{title}</h1>
      {note}
      <div class="buttons">{children}</div>
    </div>
  );
}

export interface Tab {
  readonly label: string;
  readonly href: string;
  readonly isCurrent: boolean;
}

/** Each tab is a link, because it is a view with its own URL. */
export function Tabs({ label, tabs }: { readonly label: string; readonly tabs: readonly Tab[] }) {
  const nav = useRef<HTMLElement>(null);
  // On a narrow screen the current tab can be out of view.
  useLayoutEffect(() => {
    nav.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, []);
  return (
    <nav ref={nav} class="tabs" aria-label={label}>
      {tabs.map(({ label: text, href, isCurrent }) => (
        <a key={href} href={href} aria-current={isCurrent ? 'page' : undefined}>
          {text}
        </a>
      ))}
    </nav>
  );
}

interface CardProps extends Children {
  readonly title: string;
  readonly more?: ComponentChildren;
  readonly isWide?: boolean;
}

export function Card({ title, more, isWide = false, children }: CardProps) {
  return (
    <section class={isWide ? 'card wide' : 'card'} aria-label={title}>
      <div class="card-head">
        <h2>{title}</h2>
        {more}
      </div>
      {children}
    </section>
  );
}

/** Facts without a value are omitted. */
export function Facts({ facts }: { readonly facts: readonly (readonly [string, ComponentChildren])[] }) {
  return (
    <dl class="facts">
      {facts
        .filter(([, value]) => value !== undefined && value !== '' && value !== false)
        .map(([label, value]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

interface SmallTableProps {
  readonly heads: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[];
  readonly empty?: string;
  readonly maxRows?: number;
}

/** For a few rows; lists of objects have `ObjectTable`. */
export function SmallTable({ heads, rows, empty = 'None.', maxRows = 200 }: SmallTableProps) {
  if (rows.length === 0) return <p class="muted">{empty}</p>;
  return (
    <>
      <table class="small-table">
        <thead>
          <tr>
            {heads.map((head) => (
              <th key={head}>{head}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, maxRows).map((cells) => (
            <tr>
              {cells.map((cell) => (
                <td>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > maxRows && <p class="muted">and {(rows.length - maxRows).toLocaleString('en')} more</p>}
    </>
  );
}

export function Meter({
  label,
  share,
  text,
  isProgress = false,
}: {
  /** A full bar is good news, and has no warning colour. */
  readonly isProgress?: boolean;
  readonly label: string;
  readonly share: number;
  readonly text: string;
}) {
  const percent = Number.isFinite(share) ? Math.round(Math.min(Math.max(share, 0), 1) * 100) : 0;
  return (
    <span class="meter">
      <span class="meter-bar" role="meter" aria-label={label} aria-valuenow={percent} aria-valuetext={text}>
        <span class={percent >= 85 && !isProgress ? 'warn' : ''} style={{ width: `${percent}%` }} />
      </span>
      <span class="meter-text">{text}</span>
    </span>
  );
}

export function drawBytesMeter(label: string, usedBytes: number, totalBytes: number) {
  const text = `${formatSize(usedBytes)} of ${formatSize(totalBytes)}`;
  return <Meter label={label} share={usedBytes / totalBytes} text={text} />;
}

export function Notice({ tone, children }: Children & { readonly tone: StatusTone }) {
  return <div class={`notice ${tone}`}>{children}</div>;
}
