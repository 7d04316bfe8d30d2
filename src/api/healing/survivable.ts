/** The condition of an instance or a set with `spec.mustSurvive`. */
export const survivableCondition = 'Survivable';
