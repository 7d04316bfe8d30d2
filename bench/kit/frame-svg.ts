// Told apart by people who do not see all colours, on white and on black.
const colors = [
  ['#0b62a4', '#6cb4ee'],
  ['#c2571a', '#f2a65a'],
  ['#2e7d4f', '#6fcf97'],
  ['#7b4ea3', '#c39be8'],
] as const;
const styles = colors.map(([light], index) => `.c${index}{stroke:${light};fill:${light}}`);
const darkStyles = colors.map(([, dark], index) => `.c${index}{stroke:${dark};fill:${dark}}`);

/** An SVG that is readable in a light and in a dark page. Its classes are `title`, `grid`, `line`, and the colours `c0` to `c3`. */
export function frameSvg(width: number, height: number, body: readonly string[]): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img">`,
    '<style>',
    'text{font:12px system-ui,sans-serif;fill:#222}.title{font-weight:600}.grid{stroke:#ccc}.line{fill:none;stroke-width:2}',
    ...styles,
    '@media(prefers-color-scheme:dark){text{fill:#ddd}.grid{stroke:#444}',
    ...darkStyles,
    '}.line{fill:none}text{stroke:none}',
    '</style>',
    ...body,
    '</svg>',
    '',
  ].join('\n');
}

export function round(value: number): number {
  return Math.round(value * 100) / 100;
}

export function escapeText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
