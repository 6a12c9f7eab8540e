// Reads a namespace's Pod Security Standards from its labels.

import { invalid, type FieldError } from '../../kinds/rules/field-errors.ts';
import type { Labels } from '../../kinds/values/label-selectors.ts';

/** In order of increasing strictness. */
const LEVELS = ['privileged', 'baseline', 'restricted'] as const;
export type Level = (typeof LEVELS)[number];

export const MODES = ['enforce', 'audit', 'warn'] as const;
export type Mode = (typeof MODES)[number];

export interface Standard {
  readonly level: Level;
  /** The Kubernetes minor version whose rules apply; Infinity for the latest. */
  readonly version: number;
}
export type Standards = Readonly<Record<Mode, Standard>>;

export const PREFIX = 'pod-security.kubernetes.io/';

export const standardText = ({ level, version }: Standard): string =>
  `${level}:${version === Infinity ? 'latest' : `v1.${version}`}`;

export const isSame = (one: Standard, other: Standard): boolean =>
  one.level === other.level && one.version === other.version;

export const isStricter = (one: Level, other: Level): boolean =>
  LEVELS.indexOf(one) > LEVELS.indexOf(other);

export const hasStandards = (labels: Labels = {}): boolean =>
  Object.keys(labels).some((name) => name.startsWith(PREFIX));

/** An invalid label is reported as an error and gets the safe meaning: for `enforce`, the strictest level. */
export function standardsOf(labels: Labels = {}): {
  readonly standards: Standards;
  readonly errors: readonly FieldError[];
} {
  const errors: FieldError[] = [];
  const labelOf = (name: string): string | undefined => labels[`${PREFIX}${name}`];
  const refuse = (name: string, why: string): void => {
    errors.push(invalid(`metadata.labels[${PREFIX}${name}]`, labelOf(name), why));
  };
  const read = (mode: Mode): Standard => {
    const level = labelOf(mode);
    const version = labelOf(`${mode}-version`);
    const known = LEVELS.find((one) => one === level);
    if (level !== undefined && known === undefined) {
      refuse(mode, `must be one of ${LEVELS.join(', ')}`);
    }
    const number = /^v1\.(0|[1-9]\d*)$/.exec(version ?? '')?.[1];
    if (version !== undefined && version !== 'latest' && number === undefined) {
      refuse(`${mode}-version`, 'must be "latest" or "v1.x"');
    }
    const otherwise = level !== undefined && mode === 'enforce' ? 'restricted' : 'privileged';
    return { level: known ?? otherwise, version: number === undefined ? Infinity : Number(number) };
  };
  const standards = { enforce: read('enforce'), audit: read('audit'), warn: read('warn') };
  const isWarnSet = labelOf('warn') !== undefined;
  const isEnforced = standards.enforce.level === labelOf('enforce');
  if (isWarnSet || !isEnforced || !isStricter(standards.enforce.level, standards.warn.level)) {
    return { standards, errors };
  }
  // A namespace that enforces a standard also warns about workloads whose pods would be refused.
  const { level, version } = standards.enforce;
  const isVersionSet = labelOf('warn-version') !== undefined;
  const warn = { level, version: isVersionSet ? standards.warn.version : version };
  return { standards: { ...standards, warn }, errors };
}

export const isOpen = (standards: Standards): boolean =>
  MODES.every((mode) => standards[mode].level === 'privileged');
