import { apiError } from '../api/api-error.ts';
import type { Network } from '../api/generated/network.ts';
import { networks } from '../api/generated/resources.ts';
import { musterGroup } from '../api/meta.ts';
import type { StreamedSubresource } from '../apiserver/subresources/streamed-subresource.ts';
import { createDeadline } from '../base/deadline.ts';
import type { Host } from '../hostagent/host/host.ts';
import { networkInterfaceName } from '../hostagent/shared/network-names.ts';
import { forwardRequest, requireStarted, type ServingDeps } from './forward-request.ts';
import { sendState } from './serve-state.ts';

const lookMs = 10_000;

/** `networks/NAME/state?member=MEMBER`. The default is the member that receives the request. */
export function createNetworkState(deps: ServingDeps<{ readonly host: Host }>): StreamedSubresource {
  const { clock, memberName } = deps;
  return {
    group: musterGroup,
    plural: networks.plural,
    name: 'state',
    verbs: ['get'],
    async handle(asked) {
      const { metadata, spec, status } = asked.object as unknown as Network; // the Network was validated when stored
      const member = asked.query.get('member') ?? memberName;
      if (status?.members?.some(({ name }) => name === member) !== true)
        throw apiError('NotFound', `network ${metadata.name} is not on member "${member}"`);
      const { host, ...started } = requireStarted(deps);
      if (member !== memberName) return forwardRequest(asked, member, { ...started, what: 'network' });
      if (spec.type !== 'bridge')
        throw apiError(
          'BadRequest',
          `members have no state for a network of type ${spec.type}; see the NICs of each instance`,
        );
      using deadline = createDeadline(clock, lookMs, `inspecting network ${metadata.name}`, asked.signal);
      const network = { name: metadata.name, interface: networkInterfaceName(metadata.name) };
      sendState(asked, await host.networks.bridge.readState?.(network, deadline.signal));
    },
  };
}
