// Field selectors such as `status.phase!=Failed,spec.nodeName=n1`, on the fields that the kind table names.

import { failedWith, ok, type Result } from '../../../runtime/index.ts';
import type { FieldValue, NamedKind } from '../kind-definition.ts';
import type { KindId, ObjectTypes } from '../kinds.ts';

export interface FieldRequirement {
  readonly field: string;
  readonly equal: boolean;
  readonly value: string;
}

/** All requirements must hold; without any, every object matches. */
export type FieldSelector = readonly FieldRequirement[];

/** The parts of a kind that field selectors need. */
type Offer<K extends KindId> = Pick<NamedKind<K>, 'names' | 'selectableFields'>;

const TERM = /^((?:[^\\=!]|\\.)*)(==|=|!=)(.*)$/s;

/** Parses `fieldSelector=`. Errors: invalid, for wrong syntax and for fields that the kind does not support. */
export function parseFieldSelector<K extends KindId>(
  offer: Offer<K>,
  text: string,
): Result<FieldSelector> {
  const requirements: FieldRequirement[] = [];
  for (const term of splitTerms(text)) {
    const match = TERM.exec(term);
    if (match === null) {
      return refused(`invalid selector: '${text}'; can't understand '${term}'`);
    }
    const field = match[1]!.trim();
    const value = unescaped(match[3]!);
    if (value === undefined) {
      return refused(`invalid field selector value '${match[3]}': escape , = and \\ with \\`);
    }
    if (fieldOf(offer, field) === undefined) {
      const known = selectableFieldsOf(offer).map((one) => JSON.stringify(one));
      return refused(
        `${JSON.stringify(field)} is not a known field selector: only ${known.join(', ')}`,
      );
    }
    requirements.push({ field, equal: match[2] !== '!=', value });
  }
  return ok(requirements);
}

/** The object name that a field selector requires, for any kind; undefined if the selector can match several names. */
export function selectedName(text: string): string | undefined {
  const terms = text === '' ? [] : splitTerms(text).map((term) => TERM.exec(term));
  const exact = terms.find((term) => term?.[1]!.trim() === 'metadata.name' && term[2] !== '!=');
  return exact === undefined ? undefined : unescaped(exact![3]!);
}

/** Whether the object fulfils every requirement. */
export const matchesFields = <K extends KindId>(
  offer: Offer<K>,
  selector: FieldSelector,
  object: Readonly<ObjectTypes[K]>,
): boolean =>
  selector.every(({ field, equal, value }) => {
    const found = fieldOf(offer, field)?.(object) ?? '';
    return (typeof found === 'string' ? found === value : found.includes(value)) === equal;
  });

/** The fields that selectors of this kind can use. */
const selectableFieldsOf = <K extends KindId>(offer: Offer<K>): readonly string[] => [
  'metadata.name',
  ...(offer.names.namespaced ? ['metadata.namespace'] : []),
  ...Object.keys(offer.selectableFields),
];

function fieldOf<K extends KindId>(
  { names, selectableFields }: Offer<K>,
  field: string,
): ((object: Readonly<ObjectTypes[K]>) => FieldValue) | undefined {
  if (field === 'metadata.name') return (object) => object.metadata?.name ?? '';
  if (field === 'metadata.namespace' && names.namespaced) {
    return (object) => object.metadata?.namespace ?? '';
  }
  return Object.hasOwn(selectableFields, field) ? selectableFields[field] : undefined;
}

/** Splits at commas that are not escaped; empty terms are dropped. */
function splitTerms(text: string): readonly string[] {
  const terms = text.match(/(?:[^\\,]|\\.)+/gs) ?? [];
  return terms.filter((term) => term.trim() !== '');
}

/** Undefined when anything but a comma, an equals sign or a backslash is escaped. */
function unescaped(text: string): string | undefined {
  if (!/^(?:[^\\,=]|\\[\\,=])*$/s.test(text)) return undefined;
  return text.replaceAll(/\\(.)/gs, '$1');
}

const refused = (message: string): Result<never> => failedWith('invalid', message);
