import { isApiError } from '../api/api-error.ts';

const maxAttempts = 10;

/** Repeats a read and a conditional write until no other write comes between them. `attempt` must do both. */
export async function retryOnConflict<T>(attempt: () => Promise<T>): Promise<T> {
  for (let count = 1; ; count += 1) {
    try {
      return await attempt();
    } catch (error) {
      if (!isApiError(error, 'Conflict') || count === maxAttempts) throw error;
    }
  }
}
