// Applies a CustomResourceDefinition's schema to objects: pruning, defaulting and validation.

import type { ObjectSchema } from '../kind-definition.ts';
import type { KubernetesObject } from '../kinds.ts';
import { invalid, invalidWithout } from '../rules/field-errors.ts';
import type { FieldError, FieldErrorReason } from '../rules/field-errors.ts';
import { embeddedErrors } from './embedded-resources.ts';
import { pruned } from './object-pruning.ts';
import { compileRules, ruleErrors, type RuleTree } from './object-rules.ts';
import { DEFAULTS_LIMIT, fillDefaults } from './schema-defaults.ts';
import { withoutDescriptions } from './structural-schema.ts';
import { uniquenessErrors } from './unique-items.ts';
import { schemaErrors } from './value-checks.ts';

/** The fields of a CustomResourceDefinition version that determine the shape of its objects. */
export interface VersionSchema {
  readonly schema?: { readonly openAPIV3Schema?: object };
}

export interface CustomSchema extends Omit<ObjectSchema, 'written'> {
  readonly setDefaults: (object: KubernetesObject) => void;
  /** Validates an object. Values that an update leaves unchanged are not validated again (ratcheting). */
  readonly problems: (
    next: Readonly<KubernetesObject>,
    old: Readonly<KubernetesObject> | undefined,
  ) => readonly FieldError[];
}

/** The most errors that are reported for one object. */
const ERRORS_LIMIT = 100;

/** After these errors, CEL rules might fail for confusing reasons. */
const STOPPING: ReadonlySet<FieldErrorReason> = new Set<FieldErrorReason>([
  'FieldValueNotSupported',
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
]);

const NOT_ALL_CHECKED = invalid(
  '<nil>',
  null,
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation',
);

const TOO_MANY_DEFAULTS = invalidWithout(
  '<nil>',
  `the defaults of the schema add more than ${DEFAULTS_LIMIT} characters to the object`,
);

/** Objects whose defaulting was stopped at the size limit. */
const overfilled = new WeakSet<object>();

export function compileSchema({ schema }: VersionSchema): CustomSchema {
  const root = withoutDescriptions(schema?.openAPIV3Schema ?? {});
  let compiled: { readonly tree: RuleTree | undefined } | undefined;
  const rules = (): RuleTree | undefined => (compiled ??= { tree: compileRules(root, true) }).tree;
  return {
    read: (given) => pruned(root, given),
    structure: () => root,
    setDefaults: (object) => {
      if (!fillDefaults(object, root)) overfilled.add(object);
    },
    problems: (next, old) => {
      if (overfilled.has(next)) return [TOO_MANY_DEFAULTS];
      const wasUnique = old === undefined || uniquenessErrors(root, old).length === 0;
      const errors = [
        ...schemaErrors(root, next, old),
        ...embeddedErrors(root, next),
        ...(wasUnique ? uniquenessErrors(root, next) : []),
      ];
      const tree = rules();
      if (tree === undefined) return errors.slice(0, ERRORS_LIMIT);
      return errors.some(({ reason }) => STOPPING.has(reason))
        ? [...errors.slice(0, ERRORS_LIMIT), NOT_ALL_CHECKED]
        : [...errors, ...ruleErrors(tree, next, old)].slice(0, ERRORS_LIMIT);
    },
  };
}
