import { listBundled, readManifest } from './list-bundled.ts';

/** Returns a CycloneDX SBOM of the bundled libraries, which a scanner could not identify in the minified code. */
export async function formatSbom(tree: string, release: string): Promise<string> {
  const manifests = await Promise.all((await listBundled(tree, release)).map(readManifest));
  const components = new Map(
    manifests.map(({ name, version }) => {
      const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
      return [purl, { type: 'library', name, version, purl }];
    }),
  );
  const { name, version } = await readManifest(tree);
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', name, version } },
    components: [...components.values()],
  };
  return `${JSON.stringify(sbom, undefined, 2)}\n`;
}
