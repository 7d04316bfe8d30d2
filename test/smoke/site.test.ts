import { useExampleSite } from '../support/declared/use-example-site.ts';

describe('smoke: two clusters from one Git repository with encrypted Secrets', function () {
  this.timeout(900_000);
  useExampleSite('docs/how-to/site.md', {
    paris: { name: 'sparis', hosts: 2 },
    rome: { name: 'srome', hosts: 2 },
  });
});
