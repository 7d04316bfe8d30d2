type Labels = Readonly<Record<string, string>>;

export interface MetricFamily {
  readonly name: string;
  readonly type: 'counter' | 'gauge';
  readonly help: string;
  /** Samples without a value are omitted. */
  readonly samples: readonly (readonly [labels: Labels, value: number | undefined])[];
}

/** In Prometheus' form. */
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

/** Root inside names its interfaces: a quote in one would cost the whole member its metrics. */
function formatLabels(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${value.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`)
    .join(',');
}
