import { Counter, Gauge, type Registry } from 'prom-client';

/** Adds a metric whose value is read at each scrape. By Prometheus' convention, a name that ends in `_total` is a counter. */
export function addScrapeTimeMetric(
  registers: Registry[],
  name: string,
  help: string,
  read: () => number,
): void {
  function collect(this: Counter | Gauge): void {
    this.reset();
    this.inc(read());
  }
  if (name.endsWith('_total')) new Counter({ name, help, registers, collect });
  else new Gauge({ name, help, registers, collect });
}
