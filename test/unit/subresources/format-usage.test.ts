import assert from 'node:assert/strict';
import { formatUsage } from '../../../src/subresources/metrics/format-usage.ts';

describe('subresources/metrics/format-usage', () => {
  it("exports each instance's usage under LXD's metric names", () => {
    const traffic = { bytes: 7, packets: 1, errors: 0, dropped: 0 };
    const web = {
      namespace: 'shop',
      type: 'container' as const,
      name: 'web',
      cpuCount: 1,
      bytesPerSecond: { read: 0, written: 0, received: 0, sent: 0 },
      cpuSeconds: 2.5,
      memoryBytes: 100,
      memoryLimitBytes: 300,
      processCount: 3,
      disk: { readBytes: 1, writtenBytes: 2 },
      interfaces: { eth0: { received: traffic, sent: traffic }, 'a"b': { received: traffic, sent: traffic } },
    };
    const text = formatUsage('n1', {
      atMs: 0,
      windowMs: 1,
      host: { ...web, processCount: 90 },
      instances: {
        u1: { ...web, space: { usedBytes: 10, availableBytes: 20, sizeBytes: 50 } },
        u2: { ...web, name: 'plain' },
      },
    });
    const labels = 'name="web",project="shop",type="container"';
    for (const line of [
      '# TYPE lxd_cpu_seconds_total counter',
      `lxd_cpu_seconds_total{${labels}} 2.5`,
      `lxd_memory_MemTotal_bytes{${labels}} 300`,
      `lxd_memory_MemAvailable_bytes{${labels}} 200`,
      `lxd_network_receive_bytes_total{${labels},device="eth0"} 7`,
      `lxd_network_receive_bytes_total{${labels},device="a\\"b"} 7`,
      `lxd_filesystem_size_bytes{${labels},mountpoint="/"} 50`,
      `lxd_filesystem_free_bytes{${labels},mountpoint="/"} 40`,
      `lxd_filesystem_avail_bytes{${labels},mountpoint="/"} 20`,
      'muster_member_procs_total{member="n1"} 90',
    ]) {
      assert.ok(text.split('\n').includes(line), `${line} is not in\n${text}`);
    }
    assert.doesNotMatch(text, /lxd_filesystem.*name="plain"/);
  });
});
