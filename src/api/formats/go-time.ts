export const goZeroTime = '0001-01-01T00:00:00Z';

const readByGo =
  /^\d{4}-\d\d-\d\dT([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d{1,9})?(Z|[+-]([01]\d|2[0-3]):[0-5]\d)$/;

/**
 * Returns a time that a user has written in the form that Go reads, or else the zero time. The schemas accept more forms,
 * and one of them in a list makes a Go client reject the whole list.
 */
export function toGoTime(text = goZeroTime): string {
  const time = new Date(text.toUpperCase());
  if (Number.isNaN(time.getTime())) return goZeroTime;
  // Date takes February 30 for a day in March.
  const isRealDay = new Date(text.slice(0, 10)).getUTCDate() === Number(text.slice(8, 10));
  return [...(isRealDay ? [text] : []), time.toISOString()].find((one) => readByGo.test(one)) ?? goZeroTime;
}
