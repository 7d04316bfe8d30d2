import assert from 'node:assert/strict';
import { isPublicAddress } from '../../../../../src/hostagent/image/remote/is-public-address.ts';

describe('hostagent/image/remote/is-public-address', () => {
  for (const address of ['1.1.1.1', '151.101.2.132', '2606:4700::1111', '::ffff:1.1.1.1']) {
    it(`accepts ${address} as public`, () => {
      assert(isPublicAddress(address));
    });
  }

  const refused = {
    'this host': [
      '127.0.0.1',
      '127.9.9.9',
      '::1',
      '0.0.0.0',
      '::',
      '::ffff:127.0.0.1',
      '::ffff:7f00:1',
      '::7f00:1',
    ],
    'who gives out secrets to machines': ['169.254.169.254', 'fe80::1', 'fd00:ec2::254', '168.63.129.16'],
    'private networks': ['10.0.0.1', '172.16.0.1', '192.168.1.1', '100.64.0.1', 'fc00::1', 'fec0::1'],
    'what stands for an IPv4 address': ['64:ff9b::7f00:1', '2002:7f00:1::', '2001::1'],
    'nobody in particular': ['224.0.0.1', '255.255.255.255', 'ff02::1', '198.18.0.1', '240.0.0.1'],
    'no address': ['', 'localhost', '999.1.1.1'],
  };
  for (const [what, addresses] of Object.entries(refused)) {
    it(`refuses ${what}`, () => {
      assert.deepEqual(addresses.filter(isPublicAddress), []);
    });
  }
});
