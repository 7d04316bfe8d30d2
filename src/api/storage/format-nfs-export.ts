/** Returns `SERVER:/PATH`, as `mount` takes it. */
export function formatNfsExport({
  server,
  path,
}: {
  readonly server: string;
  readonly path: string;
}): string {
  return `${server.includes(':') ? `[${server}]` : server}:${path}`;
}
