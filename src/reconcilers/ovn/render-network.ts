import { logicalName } from '../../api/network/ovn.ts';
import { renderAcls } from './acls.ts';
import { renderBalancers, renderDrainingBalancer } from './balancers.ts';
import type { LogicalNetwork } from './logical-network.ts';
import { renderRouter, renderRouterLink } from './router.ts';
import { row, type Row } from './rows.ts';
import { renderNames, renderPorts } from './switch-ports.ts';

export interface RenderedNetwork {
  readonly rows: readonly Row[];
  /** What exceeds OVN's limits, and is omitted or blocked. */
  readonly problems: readonly string[];
}

/** Returns all northbound rows of one network. */
export function renderNetwork(logical: LogicalNetwork): RenderedNetwork {
  const { network } = logical;
  const problems: string[] = [];
  const ports = renderPorts(logical);
  const balancers = renderBalancers(logical, problems);
  const inside = row('Logical_Switch', 'inside', {
    name: logicalName(network.metadata),
    ports: [renderRouterLink(network, 'inside'), ...ports.values()],
    dns_records: renderNames(logical),
    load_balancer: balancers,
  });
  return {
    rows: [
      inside,
      ...renderRouter(logical, [...balancers, ...renderDrainingBalancer(logical)]),
      ...renderAcls(logical, ports, problems),
    ],
    problems,
  };
}
