import assert from 'node:assert/strict';
import { isApiError } from '../../../src/api/api-error.ts';
import { maxSessions, SessionSlots } from '../../../src/subresources/session-slots.ts';

describe('subresources/session-slots', () => {
  /** Takes as much as there is, and answers how much that was. */
  function fill(capacity: SessionSlots, namespace: string): readonly (() => void)[] {
    const taken: (() => void)[] = [];
    try {
      for (;;) taken.push(capacity.enter({ metadata: { name: 'a', namespace } }));
    } catch (error) {
      assert.ok(isApiError(error, 'TooManyRequests'));
      return taken;
    }
  }

  it('keeps slots for other namespaces, however many sessions one opens', () => {
    const capacity = new SessionSlots();
    assert.equal(fill(capacity, 'blue').length, maxSessions / 2);
    assert.equal(fill(capacity, 'red').length, maxSessions / 4);
  });

  it('frees the slots of ended sessions', () => {
    const capacity = new SessionSlots();
    for (const leave of fill(capacity, 'blue')) leave();
    assert.equal(fill(capacity, 'red').length, maxSessions / 2);
  });
});
