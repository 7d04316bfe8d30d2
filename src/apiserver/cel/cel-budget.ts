import { CelBudgetError } from './cel-error.ts';

/** The remaining evaluation cost. All evaluations of one request share a budget. */
export class CelBudget {
  #remaining: number;

  constructor(steps: number) {
    this.#remaining = steps;
  }

  get remaining(): number {
    return this.#remaining;
  }

  spend(steps: number): void {
    this.#remaining -= steps;
    if (this.#remaining < 0) throw new CelBudgetError();
  }
}
