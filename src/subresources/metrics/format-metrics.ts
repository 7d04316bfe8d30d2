type Labels = Readonly<Record<string, string>>;

export interface MetricFamily {
  readonly name: string;
  readonly type: 'counter' | 'gauge';
  readonly help: string;
  /** Samples without a value are omitted. */
  readonly samples: readonly (readonly [labels: Labels, value: number | undefined])[];
}

/** Returns Prometheus' text format. */
export function formatMetrics(families: readonly MetricFamily[]): string {
  return families
    .flatMap(({ name, type, help, samples }) => [
      `# HELP ${name} ${help}\n`,
      `# TYPE ${name} ${type}\n`,
      ...samples.map(([labels, value]) =>
        value === undefined ? '' : `${name}{${formatLabels(labels)}} ${value}\n`,
      ),
    ])
    .join('');
}

/** Escapes the values. A guest's root names its interfaces, and an unescaped quote would break the member's whole scrape. */
function formatLabels(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${value.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`)
    .join(',');
}
