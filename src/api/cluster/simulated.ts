import { isTrue } from '../conditions.ts';
import type { Member } from '../generated/member.ts';

/** Present only on the members of `npm start -- --simulate`. */
export const simulatedCondition = 'Simulated';

export function isSimulated({ status }: Pick<Member, 'status'>): boolean {
  return isTrue(status, simulatedCondition);
}
