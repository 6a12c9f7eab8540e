// Semantic versions such as `1.2.3-beta.1` in expressions: semver(), isSemver(), major(), compareTo() and others.

import { perCharacter } from '../cost/prices.ts';
import { ExpressionError } from '../expression-error.ts';
import { intOf, OpaqueValue } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';

export const SEMVER = 'kubernetes.Semver';

const PATTERN =
  /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(?:-((?:0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*)(?:\.(?:0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*))*))?(?:\+[0-9a-zA-Z-]+(?:\.[0-9a-zA-Z-]+)*)?$/;
/** Matches short versions such as `v1` and `1.02`. A suffix is allowed only after all three numbers. */
const SHORT = /^v?0*(0|[1-9]\d*)(?!\d)(?:\.0*(0|[1-9]\d*)(?!\d)(?:\.0*(0|[1-9]\d*)(?!\d)(.*))?)?$/s;

function completed(text: string): string {
  const found = SHORT.exec(text);
  if (found === null) return text;
  const [, major, minor = '0', patch = '0', rest = ''] = found;
  return `${major}.${minor}.${patch}${rest}`;
}

function compareStages(one: string, other: string | undefined): number {
  if (other === undefined) return 1;
  if (one === other) return 0;
  const isNumber = /^\d+$/.test(one);
  const isOtherNumber = /^\d+$/.test(other);
  if (isNumber !== isOtherNumber) return isNumber ? -1 : 1;
  if (isNumber) return BigInt(one) < BigInt(other) ? -1 : 1;
  return one < other ? -1 : 1;
}

export class Version extends OpaqueValue {
  readonly typeName = SEMVER;
  readonly numbers: readonly bigint[];
  /** The pre-release identifiers; empty for a release. */
  readonly stages: readonly string[];

  private constructor(numbers: readonly bigint[], stages: readonly string[]) {
    super();
    this.numbers = numbers;
    this.stages = stages;
  }

  /** `mayBeShort` also accepts texts such as `v1` and `1.02`. */
  static parse(text: string, mayBeShort = false): Version {
    const found = PATTERN.exec(mayBeShort ? completed(text) : text);
    if (found === null) throw new ExpressionError(`"${text}" is not a semantic version`);
    return new Version(found.slice(1, 4).map(BigInt), found[4]?.split('.') ?? []);
  }

  static isOne(text: string, mayBeShort = false): boolean {
    return PATTERN.test(mayBeShort ? completed(text) : text);
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof Version && this.compareTo(other) === 0;
  }

  compareTo(other: Version): number {
    const one = this.numbers;
    const two = other.numbers;
    const at = one.findIndex((number, i) => number !== two[i]);
    if (at !== -1) return one[at]! < two[at]! ? -1 : 1;
    if (this.stages.length === 0 || other.stages.length === 0) {
      // A release sorts after its pre-releases.
      return Number(other.stages.length > 0) - Number(this.stages.length > 0);
    }
    for (const [i, stage] of this.stages.entries()) {
      const order = compareStages(stage, other.stages[i]);
      if (order !== 0) return order;
    }
    return this.stages.length < other.stages.length ? -1 : 0;
  }
}

const reading = {
  run: (text: string, mayBeShort?: boolean) => Version.parse(text, mayBeShort),
  cost: (size: number) => perCharacter(size),
};
const testing = {
  run: (text: string, mayBeShort?: boolean) => Version.isOne(text, mayBeShort),
  cost: (size: number) => perCharacter(size),
};
const part =
  (index: number) =>
  ({ numbers }: Version): number | bigint =>
    intOf(numbers[index]!);

export const versions: Library = {
  types: [SEMVER],
  overloads: overloadsOf(
    {
      [`semver(string): ${SEMVER}`]: reading,
      [`semver(string, bool): ${SEMVER}`]: reading,
      'isSemver(string): bool': testing,
      'isSemver(string, bool): bool': testing,
      [`${SEMVER}.major(): int`]: part(0),
      [`${SEMVER}.minor(): int`]: part(1),
      [`${SEMVER}.patch(): int`]: part(2),
      [`${SEMVER}.compareTo(${SEMVER}): int`]: (one: Version, two: Version) => one.compareTo(two),
      [`${SEMVER}.isLessThan(${SEMVER}): bool`]: (one: Version, two: Version) =>
        one.compareTo(two) < 0,
      [`${SEMVER}.isGreaterThan(${SEMVER}): bool`]: (one: Version, two: Version) =>
        one.compareTo(two) > 0,
    },
    [SEMVER],
  ),
};
