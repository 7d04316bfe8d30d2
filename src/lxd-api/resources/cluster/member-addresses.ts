import type { Member } from '../../../api/generated/member.ts';
import { members } from '../../../api/generated/resources.ts';
import { asText, type JsonObject } from '../../../base/json-object.ts';
import { withDefaultPort, type MemberChange } from '../../../lxd/member-settings.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';
import { waitForCondition } from '../../../runtime/wait-for.ts';
import type { Call } from '../../call.ts';
import { listObjects } from '../../objects.ts';
import { LxdError } from '../../reply.ts';
import { changeOrRevert } from '../writes.ts';

export const memberAddressKey = 'cluster.https_address';
const clientAddressKey = 'core.https_address';

/** Makes the member listen on the `given` address, and on a `core.https_address` that has changed. A wildcard adds no listener. */
export async function changeAddresses(
  call: Call,
  member: Member,
  given: string | undefined,
  [before, after]: readonly [JsonObject, JsonObject],
): Promise<void> {
  const read = (text: unknown): string | undefined => (text ? withDefaultPort(asText(text)) : undefined);
  const address = read(given) ?? member.spec.address;
  if (address !== member.spec.address && (await listObjects(call, members)).length > 1)
    throw new LxdError(
      400,
      `In a cluster of several members, change ${memberAddressKey} with "muster cluster set MEMBER"`,
    );
  const former = read(before[clientAddressKey]);
  const wanted = read(after[clientAddressKey]);
  const isServed = wanted === undefined || /^(0\.0\.0\.0|\[::\]):/.test(wanted);
  const { clientAddresses: stored = [] } = member.spec;
  const listed =
    former === wanted ? stored : [...stored.filter((one) => one !== former), ...(isServed ? [] : [wanted])];
  const others = [...new Set(listed)].filter((one) => one !== address);
  const clientAddresses = others.length === 0 ? null : others;
  if (address === member.spec.address && (listed === stored || String(others) === String(stored))) return;
  // A member cannot move to the address of its own client listener.
  if (stored.includes(address)) await changeMember(call, member, { clientAddresses });
  await changeMember(call, member, { address, clientAddresses });
}

function changeMember(call: Call, member: Member, spec: MemberChange): Promise<void> {
  return changeOrRevert(call, members, member, {
    change: (stored) => patchSpec(stored, { spec }),
    settle: (changed) =>
      waitForCondition(call, members, changed, 'Listening', ({ status, message }) => {
        if (status !== 'True') throw new LxdError(400, `Member ${member.metadata.name}: ${message}`);
        return true;
      }),
  });
}
