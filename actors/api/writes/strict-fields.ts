// Refuses fields that a body contains twice, or warns about them, as the request asks. Parsers silently keep the last.

import { isObject, repeatedKeys } from '../../../runtime/index.ts';
import { isCustom, type KindId } from '../../kinds/kinds.ts';
import { readObject, unknownField } from '../../kinds/object-reading.ts';
import { addWarnings, type Exchange } from '../exchange.ts';
import { PROTOBUF_TYPE } from '../protobuf/messages.ts';
import { isApplyPatch } from '../patch/apply-patch.ts';
import { decodeObject, isYaml, mediaTypeOf, repeatedYamlKeys, textOf } from '../request/body.ts';
import { duplicateField, duplicateFields, strictFaults } from '../request/duplicate-fields.ts';
import { fieldValidation } from '../request/parameters.ts';
import { roundedNumbers } from '../request/rounded-numbers.ts';
import { badRequest, type StatusError } from '../status.ts';
import { invalidPatch } from './preparation.ts';
import { limitsOf } from './write-limits.ts';

/** The error prefix of the Go library with which Kubernetes parses YAML. */
const YAML_ERRORS = 'yaml: unmarshal errors:';

const STRICT = 'strict decoding error';

/** How many rounded numbers a warning lists. */
const NAMED_LIMIT = 5;

/** The body's kind if it differs from the route's kind: `Scale`, for instance. */
type Other = string | undefined;

/** Finds the unknown fields too, so that the user can fix everything at once. */
function unknownFields({ definition }: Exchange, body: unknown, other: Other): readonly string[] {
  if (other !== undefined) return [];
  const read = readObject<KindId>(definition, body, 'Strict');
  const paths = read.ok ? [] : (read.unknownFields ?? []);
  // Directives of strategic merge patches are not fields.
  return paths.filter((path) => !path.includes('$'));
}

/** A YAML body may be plain JSON, which needs no YAML parser as long as it has no errors. */
const repetitionsIn = (body: Uint8Array, text: string): readonly string[] =>
  repeatedYamlKeys(body) ?? (duplicateFields(text).length === 0 ? [] : repeatedKeys(text));

const OPERATION_FIELDS: ReadonlySet<string> = new Set(['op', 'path', 'from', 'value']);

/** The faults of the operations of a JSON patch. */
function operationFaults(text: string): readonly string[] {
  const operations = JSON.parse(text) as readonly unknown[];
  const unknown = operations.flatMap((operation, index) =>
    Object.keys(isObject(operation) ? operation : {})
      .filter((name) => !OPERATION_FIELDS.has(name))
      .map((name) => `[${index}].${name}`),
  );
  return strictFaults(text, unknown).map((fault) => `json patch ${fault}`);
}

/** The error for an object that a strict reader refuses, as in Kubernetes. */
function unreadable(
  { definition }: Exchange,
  faults: readonly string[],
  other: Other,
): StatusError {
  const { kind, version } = other === undefined ? definition.names : { kind: other, version: 'v1' };
  return badRequest(
    `${kind} in version "${version}" cannot be handled as a ${kind}: ${STRICT}: ${faults.join(', ')}`,
  );
}

function checkYaml(exchange: Exchange, text: string, isStrict: boolean, other: Other): void {
  const lines = repetitionsIn(exchange.request.body, text);
  if (lines.length === 0) return;
  if (!isStrict) {
    addWarnings(exchange, 'as-in-kubernetes', lines);
    return;
  }
  const { request, route } = exchange;
  const detail = [YAML_ERRORS, ...lines].join('\n  ');
  if (route.verb === 'patch') {
    throw badRequest(`error strict decoding YAML: error converting YAML to JSON: ${detail}`);
  }
  const body = decodeObject(request.body, request.headers['content-type'], limitsOf(exchange));
  const unknown = unknownFields(exchange, body, other).toSorted().map(unknownField);
  throw unreadable(exchange, [detail, ...unknown], other);
}

function checkPatch(exchange: Exchange, text: string, isStrict: boolean, other: Other): void {
  const isJsonPatch = /^\s*\[/.test(text);
  const faults = isJsonPatch ? operationFaults(text) : duplicateFields(text).map(duplicateField);
  if (faults.length === 0) return;
  if (!isStrict) {
    addWarnings(exchange, 'as-in-kubernetes', faults);
    return;
  }
  const unknown = isJsonPatch ? [] : unknownFields(exchange, JSON.parse(text), other).toSorted();
  const all = [...faults, ...unknown.map(unknownField)];
  throw invalidPatch(exchange, `${STRICT}: ${all.join(', ')}`);
}

function checkJson(exchange: Exchange, text: string, isStrict: boolean, other: Other): void {
  const duplicates = duplicateFields(text);
  if (duplicates.length === 0) return;
  const inOrder = strictFaults(text, unknownFields(exchange, JSON.parse(text), other));
  const faults = inOrder.length > 0 ? inOrder : duplicates.map(duplicateField);
  if (isStrict) throw unreadable(exchange, faults, other);
  addWarnings(exchange, 'as-in-kubernetes', faults);
}

/** In a built-in kind, such a number is a bound or a duration. In a custom resource, it may identify something. */
function checkNumbers(exchange: Exchange, text: string): void {
  const rounded = roundedNumbers(text)
    .slice(0, NAMED_LIMIT)
    .map((number) => `${number} is stored as ${Number(number)}: write it as a string`);
  const isAccepted = exchange.request.query.get('fieldValidation') === 'Warn';
  if (!isAccepted && rounded.length > 0 && isCustom(exchange.definition.id))
    throw badRequest(`${rounded.join(', ')}, or accept that with kubectl's --validate=warn`);
  addWarnings(exchange, 'number-rounded', rounded);
}

/** Throws 400 or 422. The body must be valid otherwise. Checks for numbers that are rounded, too. */
export function checkDuplicateFields(exchange: Exchange, other?: string): void {
  const { request, route } = exchange;
  const validation = fieldValidation(request.query);
  const type = request.headers['content-type'];
  if (validation === 'Ignore' || mediaTypeOf(type) === PROTOBUF_TYPE) return;
  const text = textOf(request.body);
  const isStrict = validation === 'Strict';
  checkNumbers(exchange, text);
  if (route.verb !== 'patch')
    (isYaml(type) ? checkYaml : checkJson)(exchange, text, isStrict, other);
  else (isApplyPatch(request) ? checkYaml : checkPatch)(exchange, text, isStrict, other);
}
