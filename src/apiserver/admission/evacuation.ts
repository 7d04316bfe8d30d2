import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { evaluateQuorum } from '../../api/placement/evacuation.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { AdmissionRule } from './admission-rule.ts';

const memberPrefix = storagePrefix(musterGroup, members.plural);

/** An evacuated member is about to be powered off, so reject the evacuation if the database needs its vote. */
export const admitEvacuation: AdmissionRule = ({ kind, place, object, stored }, { store }) => {
  if (kind.prefix !== memberPrefix || object === undefined || stored === undefined) return undefined;
  const { spec: before } = stored as unknown as Member; // validated before admission
  const { spec } = object as unknown as Member; // validated before admission
  if (before.evacuated === true || spec.evacuated !== true || spec.evacuation?.ignoreQuorum === true)
    return undefined;
  const { entries } = store.range(memberPrefix);
  const all = entries.map(({ value }) => decodeStoredJson(value) as Member); // validated when written
  const { problem, reliesOn } = evaluateQuorum(place.name, all);
  if (problem !== undefined)
    throw forbiddenWrite(
      kind,
      place.name,
      `${problem}; set spec.evacuation.ignoreQuorum to evacuate it anyway`,
    );
  // Two concurrent evacuations must not each rely on the other member's vote.
  const relied = entries.filter(({ key }) => reliesOn.includes(key.slice(memberPrefix.length)));
  return { conditions: relied.map(({ key, revision }) => ({ key, revision })) };
};
