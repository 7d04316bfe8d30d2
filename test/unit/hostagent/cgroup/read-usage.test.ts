import assert from 'node:assert/strict';
import { parseUsage } from '../../../../src/hostagent/instance/backend/read-usage.ts';

const network = `Inter-|   Receive                                                |  Transmit
 face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
    lo:     500       5    0    0    0     0          0         0      500       5    0    0    0     0       0          0
  eth0: 1000      10    1    2    0     0          0         0     2000      20    3    4    0     0       0          0
`;
const interfaces = {
  eth0: {
    received: { bytes: 1000, packets: 10, errors: 1, dropped: 2 },
    sent: { bytes: 2000, packets: 20, errors: 3, dropped: 4 },
  },
};

describe('hostagent/instance/backend/read-usage', () => {
  it('reads the files of cgroup v1', () => {
    const texts = {
      cpu: '2500000000\n',
      memory: '5000\n',
      memoryStat: 'inactive_file 1\nactive_file 9\ntotal_inactive_file 1000\n',
      memoryLimit: '9223372036854771712\n',
      processes: '7\n',
      disk: '8:0 Read 100\n8:0 Write 20\n8:0 Total 120\n8:16 Read 5\n8:16 Write 0\nTotal 125\n',
      network,
    };
    assert.deepEqual(parseUsage(texts), {
      cpuSeconds: 2.5,
      memoryBytes: 4000,
      processCount: 7,
      interfaces,
      disk: { readBytes: 105, writtenBytes: 20 },
    });
  });

  it('reads the files of cgroup v2', () => {
    const texts = {
      cpu: 'usage_usec 1500000\nuser_usec 1000000\n',
      memory: '5000\n',
      memoryStat: 'anon 9\ninactive_file 6000\n',
      memoryLimit: '8000\n',
      processes: '7\n',
      disk: '8:0 rbytes=100 wbytes=20 rios=1 wios=1 dbytes=0 dios=0\n8:16 rbytes=5 wbytes=0 rios=1 wios=0\n',
      network,
    };
    assert.deepEqual(parseUsage(texts), {
      cpuSeconds: 1.5,
      memoryBytes: 0,
      memoryLimitBytes: 8000,
      processCount: 7,
      interfaces,
      disk: { readBytes: 105, writtenBytes: 20 },
    });
  });

  it('reports nothing if the host has no accounting', () => {
    const texts = {
      cpu: '',
      memory: '',
      memoryStat: '',
      memoryLimit: 'max\n',
      processes: '',
      disk: '',
      network: '',
    };
    assert.deepEqual(parseUsage(texts), {
      cpuSeconds: 0,
      memoryBytes: 0,
      processCount: 0,
      interfaces: {},
      disk: { readBytes: 0, writtenBytes: 0 },
    });
  });
});
