import assert from 'node:assert/strict';

import type { BareHost } from './bare-host.ts';

/** A monitor can keep a request from the cloud's setup listed as blocked, while Ceph serves all I/O. */
const stuckMonitorRequest =
  /^WARN +Ceph +\d+ slow ops, oldest one blocked for \d+ sec, (?:mon\.\w+ has|daemons \[(?:mon\.\w+,?)+\] have) slow ops\.?$/;

/** Fails on any finding of `muster cloud status` but that one. */
export async function assertCloudHealthy(host: BareHost): Promise<void> {
  const { code, stdout, stderr } = await host.try('muster cloud status');
  if (code === 0) return;
  const findings = stdout.split('\n').filter((line) => /^(?:WARN|FAIL) /.test(line));
  const isTolerated = code === 3 && findings.length === 1 && stuckMonitorRequest.test(findings[0] ?? '');
  assert(isTolerated, `muster cloud status exited with ${code}:\n${stdout}${stderr}`);
}
