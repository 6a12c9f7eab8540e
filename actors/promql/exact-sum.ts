// A sum that does not lose small numbers beside large ones: Neumaier's form of Kahan's summation.

export class ExactSum {
  #sum = 0;
  #rest = 0;

  add(value: number): void {
    const next = this.#sum + value;
    if (!Number.isFinite(next)) this.#rest = 0;
    else if (Math.abs(this.#sum) >= Math.abs(value)) this.#rest += this.#sum - next + value;
    else this.#rest += value - next + this.#sum;
    this.#sum = next;
  }

  get value(): number {
    return Number.isFinite(this.#sum) ? this.#sum + this.#rest : this.#sum;
  }
}

/** Computes the mean, even if the sum of the numbers would overflow. */
export function exactMean(count: number, at: (index: number) => number): number {
  const sum = new ExactSum();
  let infinite = false;
  for (let index = 0; index < count; index++) {
    const value = at(index);
    infinite ||= !Number.isFinite(value);
    sum.add(value);
  }
  if (infinite || Number.isFinite(sum.value)) return sum.value / count;
  const parts = new ExactSum();
  for (let index = 0; index < count; index++) parts.add(at(index) / count);
  return parts.value;
}

/** The variance, by Welford's algorithm: exactly 0 if all values are equal. */
export function exactVariance(count: number, at: (index: number) => number): number {
  let mean = 0;
  let squares = 0;
  for (let index = 0; index < count; index++) {
    const distance = at(index) - mean;
    mean += distance / (index + 1);
    squares += distance * (at(index) - mean);
  }
  return squares / count;
}
