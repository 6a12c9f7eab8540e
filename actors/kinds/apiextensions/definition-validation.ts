// Validates a definition: its names, its versions, and how objects are converted between them.

import type {
  CustomResourceConversion,
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
} from 'kubernetes-types/apiextensions/v1.d.ts';
import {
  REVIEW_VERSIONS,
  validateClientConfig,
} from '../admissionregistration/webhook-validation.ts';
import { isConditionTrue } from '../meta/conditions.ts';
import { forbidden, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { invalidBecause, unchanged } from '../rules/field-rules.ts';
import { label1035Problems, subdomainProblems } from '../../values/name-rules.ts';
import { canonicalJson } from '../values/canonical-json.ts';
import { approvalErrors } from './api-approval.ts';
import { versionErrors } from './version-validation.ts';
import { firstIndex } from '../values/first-index.ts';

type Errors = readonly FieldError[];
type Definition = Readonly<CustomResourceDefinition>;
type Names = Readonly<CustomResourceDefinitionNames>;
type Spec = Definition['spec'];

/** Joins all problems into one error, as is done for the names of CustomResourceDefinitions. */
const joined = (path: string, value: string, problems: readonly string[], before = ''): Errors =>
  problems.length === 0 ? [] : [invalid(path, value, before + problems.join(','))];

function groupErrors(group: string): Errors {
  const problems = subdomainProblems(group);
  if (problems.length > 0 || group.includes('.')) return joined('spec.group', group, problems);
  return [invalid('spec.group', group, 'should be a domain with at least one dot')];
}

function nameErrors(names: Names): Errors {
  const at = 'spec.names';
  const { kind, listKind = '', plural, singular = '', shortNames = [] } = names;
  const mixed = 'may have mixed case, but should otherwise match: ';
  const checkName = (path: string, name: string): Errors =>
    name === '' ? [] : joined(path, name, label1035Problems(name));
  const checkKindName = (path: string, name: string): Errors =>
    name === '' ? [] : joined(path, name, label1035Problems(name.toLowerCase()), mixed);
  return [
    ...checkName(`${at}.plural`, plural),
    ...checkName(`${at}.singular`, singular),
    ...checkKindName(`${at}.kind`, kind),
    ...checkKindName(`${at}.listKind`, listKind),
    ...shortNames.flatMap((name, i) => checkName(`${at}.shortNames[${i}]`, name)),
    ...(names.categories ?? []).flatMap((name, i) => checkName(`${at}.categories[${i}]`, name)),
    ...(kind !== '' && kind === listKind
      ? [invalid(`${at}.listKind`, listKind, 'kind and listKind may not be the same')]
      : []),
  ];
}

const SCOPES = ['Cluster', 'Namespaced'];
const STRATEGIES = ['None', 'Webhook'];

function conversionErrors({ strategy, webhook }: Readonly<CustomResourceConversion>): Errors {
  const at = 'spec.conversion';
  if (!STRATEGIES.includes(strategy)) {
    return [notSupported(`${at}.strategy`, strategy, STRATEGIES)];
  }
  if (strategy === 'None') {
    const why = 'should not be set when strategy is not set to Webhook';
    return webhook === undefined ? [] : [forbidden(`${at}.webhook`, why)];
  }
  const { clientConfig, conversionReviewVersions: versions = [] } = webhook ?? {};
  const config = `${at}.webhook.clientConfig`;
  const errors: FieldError[] = [];
  if (clientConfig === undefined) {
    errors.push(required(config, 'required when strategy is set to Webhook'));
  } else errors.push(...validateClientConfig(config, clientConfig));
  const reviews = `${at}.webhook.conversionReviewVersions`;
  if (versions.length === 0) return [...errors, required(reviews)];
  for (const [i, version] of versions.entries()) {
    const isTwice = firstIndex(versions, version) < i;
    if (isTwice) errors.push(invalid(`${reviews}[${i}]`, version, 'duplicate version'));
    else errors.push(...invalidBecause(`${reviews}[${i}]`, version, label1035Problems(version)));
  }
  return versions.some((version) => REVIEW_VERSIONS.includes(version))
    ? errors
    : [
        ...errors,
        invalid(reviews, versions, `must include at least one of ${REVIEW_VERSIONS.join(', ')}`),
      ];
}

type Version = Spec['versions'][number];

/** Versions with the same key need only one check of their schema. */
const schemaKey = ({ subresources, schema }: Version): string =>
  canonicalJson([subresources?.status === undefined, schema ?? null]);

function versionsErrors({ versions }: Spec, old: Definition | undefined): Errors {
  const names = versions.map(({ name }) => name);
  const errors: FieldError[] = [];
  const before = new Map((old?.spec.versions ?? []).map((one) => [one.name, one]));
  const keys = versions.map(schemaKey);
  for (const [i, version] of versions.entries()) {
    const stored = before.get(version.name);
    const isSame =
      firstIndex(keys, keys[i]!) < i || (stored !== undefined && schemaKey(stored) === keys[i]);
    errors.push(...versionErrors(version, `spec.versions[${i}]`, isSame));
  }
  if (new Set(names).size < names.length) {
    errors.push(invalid('spec.versions', names, 'must contain unique version names'));
  }
  if (versions.filter(({ storage }) => storage).length !== 1) {
    const why = 'must have exactly one version marked as storage version';
    errors.push(invalid('spec.versions', names, why));
  }
  return errors;
}

/** Objects may still be stored in a former storage version. */
function storedErrors({ spec, status }: Definition): Errors {
  const names = new Set(spec.versions.map(({ name }) => name));
  return (status?.storedVersions ?? []).flatMap((version, i) => {
    if (names.has(version)) return [];
    const why = `missing from spec.versions; ${version} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${version} and removes ${version} from status.storedVersions`;
    return [invalid(`status.storedVersions[${i}]`, version, why)];
  });
}

/** A CustomResourceDefinition's name must be `PLURAL.GROUP`. */
const misnamed = ({ metadata, spec }: Definition): Errors =>
  metadata?.name === `${spec.names.plural}.${spec.group}`
    ? []
    : invalidBecause('metadata.name', metadata?.name ?? '', [
        `must be spec.names.plural+"."+spec.group`,
      ]);

/** Validates a new or updated definition. Schemas that have not changed are not validated again. */
export function definitionErrors(next: Definition, old: Definition | undefined): Errors {
  const { spec } = next;
  // Missing required fields have been reported already.
  if (spec?.names === undefined || spec.versions === undefined) return [];
  const { group, scope, names, conversion } = spec;
  const kept =
    'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead';
  return [
    ...misnamed(next),
    ...(group === '' ? [] : groupErrors(group)),
    ...(SCOPES.includes(scope) || (scope ?? '') === ''
      ? []
      : [notSupported('spec.scope', scope, SCOPES)]),
    ...nameErrors(names),
    ...versionsErrors(spec, old),
    ...(conversion === undefined ? [] : conversionErrors(conversion)),
    ...(spec.preserveUnknownFields === true
      ? [invalid('spec.preserveUnknownFields', true, kept)]
      : []),
    ...approvalErrors(next, old),
    ...(old === undefined ? [] : [...storedErrors(next), ...fixedErrors(next, old)]),
  ];
}

/** The fields that determine how objects are stored are immutable. */
function fixedErrors({ spec }: Definition, old: Definition): Errors {
  const isServed = isConditionTrue(old.status?.conditions, 'Established');
  return [
    ...unchanged('spec.group', spec.group, old.spec.group),
    ...unchanged('spec.names.plural', spec.names.plural, old.spec.names.plural),
    ...(isServed ? unchanged('spec.scope', spec.scope, old.spec.scope) : []),
    ...(isServed ? unchanged('spec.names.kind', spec.names.kind, old.spec.names.kind) : []),
  ];
}
