import assert from 'node:assert/strict';
import { nameFromFieldSelector } from '../../../../src/apiserver/authz/request-attributes.ts';

describe('apiserver/authz/request-attributes', () => {
  const selectors = [
    { selector: 'metadata.name=a', want: 'a' },
    { selector: 'x=y,metadata.name==a', want: 'a' },
    { selector: 'metadata.name!=a', want: undefined },
    { selector: 'spec.name=a', want: undefined },
    { selector: 'type!=x\\,metadata.name=a', want: undefined },
    { selector: 'type!=x\\,metadata.name\\=a', want: undefined },
    { selector: 'metadata.name=a\\,b', want: 'a,b' },
  ];
  for (const { selector, want } of selectors) {
    it(`extracts the object name from the field selector ${selector}`, () => {
      assert.equal(nameFromFieldSelector(new URLSearchParams({ fieldSelector: selector })), want);
    });
  }
});
