// The CEL format library, for named string formats: format.dns1123Label().validate("a"), format.named("uuid") and
// others.

import {
  label1035Problems,
  labelProblems,
  labelValueProblems,
  qualifiedNameProblems,
  subdomainProblems,
} from '../../values/name-rules.ts';
import { PATTERN_COST, perCharacter } from '../cost/prices.ts';
import { parseTimestamp } from '../times.ts';
import { List, OpaqueValue, Optional } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';
import { urlProblem } from './urls.ts';

const FORMAT = 'kubernetes.NamedFormat';

type Problems = (text: string) => readonly string[];

/** A name prefix may end in a dash. */
const asPrefix =
  (problems: Problems): Problems =>
  (text) =>
    problems(text.length > 1 && text.endsWith('-') ? `${text.slice(0, -2)}a` : text);

const matching =
  (test: (text: string) => boolean, problem: string): Problems =>
  (text) =>
    test(text) ? [] : [problem];

const UUID = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

function isMoment(text: string): boolean {
  try {
    parseTimestamp(text);
    return true;
  } catch {
    return false;
  }
}

const PROBLEMS: Readonly<Record<string, Problems>> = {
  dns1123Label: labelProblems,
  dns1123Subdomain: subdomainProblems,
  dns1035Label: label1035Problems,
  qualifiedName: qualifiedNameProblems,
  dns1123LabelPrefix: asPrefix(labelProblems),
  dns1123SubdomainPrefix: asPrefix(subdomainProblems),
  dns1035LabelPrefix: asPrefix(label1035Problems),
  labelValue: labelValueProblems,
  uri: (text) => [urlProblem(text)].filter((problem) => problem !== undefined),
  uuid: matching((text) => UUID.test(text), 'does not match the UUID format'),
  byte: matching((text) => BASE64.test(text), 'invalid base64'),
  date: matching((text) => isMoment(`${text}T00:00:00Z`), 'invalid date'),
  datetime: matching(isMoment, 'invalid datetime'),
};

class NamedFormat extends OpaqueValue {
  readonly typeName = FORMAT;
  readonly name: string;
  readonly problems: Problems;

  constructor(name: string, problems: Problems) {
    super();
    this.name = name;
    this.problems = problems;
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof NamedFormat && this.name === other.name;
  }
}

const known = new Map(
  Object.entries(PROBLEMS).map(([name, problems]) => [name, new NamedFormat(name, problems)]),
);

function validate({ problems }: NamedFormat, text: string): Optional {
  const found = problems(text);
  return found.length === 0 ? Optional.none : new Optional(new List(found));
}

/** For the cost: the length of the longest regular expression behind a named format. */
const PATTERN_LENGTH = 128;

export const formats: Library = {
  types: [FORMAT],
  overloads: overloadsOf(
    {
      ...Object.fromEntries(
        [...known].map(([name, format]) => [`format.${name}(): ${FORMAT}`, () => format]),
      ),
      [`format.named(string): optional(${FORMAT})`]: (name: string) => {
        const format = known.get(name);
        return format === undefined ? Optional.none : new Optional(format);
      },
      [`${FORMAT}.validate(string): optional(list(string))`]: {
        run: validate,
        cost: (_, text) => Math.ceil(perCharacter(text) * PATTERN_LENGTH * PATTERN_COST),
      },
    },
    [FORMAT],
  ),
};
