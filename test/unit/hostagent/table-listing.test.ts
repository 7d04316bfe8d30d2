import assert from 'node:assert/strict';
import { digestListing } from '../../../src/hostagent/drift/table-listing.ts';

function digest(size: string, elements = ''): string {
  const set = `\tset asked {\n\t\ttype ipv4_addr\n\t\t${size}\n\t\tflags dynamic,timeout\n${elements}\t}`;
  return digestListing(`table netdev t {\n${set}\n}`, { name: 'netdev t', text: '', links: [] });
}

describe('the digest of an nftables listing', () => {
  it("ignores the count that newer nft prints of a set's elements, but not the set's size", () => {
    assert.equal(digest('size 65535\t# count 1', '\t\telements = { 192.0.2.1 }\n'), digest('size 65535'));
    assert.notEqual(digest('size 1\t# count 1'), digest('size 65535'));
  });
});
