/** The mutable copy of an object that reconcile steps edit. It always has a status, which may be empty. */
export type Draft<T extends { status?: unknown }> = T & { status: NonNullable<T['status']> };
