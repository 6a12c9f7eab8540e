// JSON patch (RFC 6902), through fast-json-patch.

import fastJsonPatch from 'fast-json-patch';
import type { Operation } from 'fast-json-patch';
import { isObject } from '../../../runtime/index.ts';
import { badRequest, tooLarge, unprocessable } from '../status.ts';
import { checkShape, PATCHED_DEPTH_LIMIT, UNLIMITED } from '../request/body-shape.ts';
import { createSpend } from './patch-work.ts';

/** The most operations in one patch, as in Kubernetes. */
const OPERATIONS_LIMIT = 10_000;

/** The most characters that copy operations may add; without a limit, they could make an object larger than any body. */
const COPIED_LENGTH_LIMIT = 3 * 1024 * 1024;

const OPERATIONS: ReadonlySet<unknown> = new Set([
  'add',
  'remove',
  'replace',
  'move',
  'copy',
  'test',
]);

const isPointer = (value: unknown): boolean =>
  typeof value === 'string' && (value === '' || value.startsWith('/'));

function checkOperation(operation: unknown, index: number): Operation {
  const at = `operation ${index} of the JSON patch`;
  if (!isObject(operation)) throw badRequest(`${at} must be an object`);
  const { op, path, from } = operation;
  if (!OPERATIONS.has(op)) throw badRequest(`${at} has an unknown op ${JSON.stringify(op)}`);
  if (!isPointer(path)) throw badRequest(`${at} needs a path that starts with "/"`);
  if ((op === 'move' || op === 'copy') && !isPointer(from)) {
    throw badRequest(`${at} needs a from that starts with "/"`);
  }
  if (['add', 'replace', 'test'].includes(String(op)) && !('value' in operation)) {
    throw badRequest(`${at} needs a value`);
  }
  return operation as unknown as Operation;
}

const segmentsOf = (pointer: string): string[] =>
  pointer
    .split('/')
    .slice(1)
    .map((segment) => segment.replaceAll('~1', '/').replaceAll('~0', '~'));

/** The document's own value at a path; undefined when it is missing or only inherited. */
function valueAt(document: unknown, segments: readonly string[]): unknown {
  let value = document;
  for (const segment of segments) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, segment)) {
      return undefined;
    }
    if (Array.isArray(value) && !/^(0|[1-9]\d*)$/.test(segment)) return undefined;
    value = (value as Record<string, unknown>)[segment];
  }
  return value;
}

const holds = (document: unknown, segments: readonly string[]): boolean =>
  valueAt(document, segments) !== undefined;

/**
 * Returns an operation's JSON pointer if it does not resolve. The library would follow such a pointer into prototypes.
 */
function unresolved(document: unknown, operation: Operation): string | undefined {
  const { op, path } = operation;
  const segments = segmentsOf(path);
  if ((op === 'copy' || op === 'move') && !holds(document, segmentsOf(operation.from))) {
    return operation.from;
  }
  const mayBeNew = op === 'add' || op === 'copy' || op === 'move';
  return holds(document, mayBeNew ? segments.slice(0, -1) : segments) ? undefined : path;
}

/** The cost in steps of each copied value, which stays in memory. */
const COPY_STEPS = 5;
/** Moving an item of a list is this much cheaper than copying a value. */
const SHIFTS_PER_STEP = 100;

/** How many items of a list may have to move for an operation. */
function shiftsOf(document: unknown, { op, path }: Operation): number {
  const segments = segmentsOf(path);
  const list =
    op === 'add' || op === 'remove' ? valueAt(document, segments.slice(0, -1)) : undefined;
  return Array.isArray(list) ? Math.max(0, list.length - Number(segments.at(-1))) || 0 : 0;
}

/** Rewrites `move` and `copy` as `remove` and `add`. The library would copy the whole document to check either. */
function stepsOf(document: unknown, operation: Operation): readonly Operation[] {
  if (operation.op !== 'move' && operation.op !== 'copy') return [structuredClone(operation)];
  const { op, from, path } = operation;
  const value = valueAt(document, segmentsOf(from));
  if (op === 'copy') return [{ op: 'add', path, value: structuredClone(value) }];
  return [
    { op: 'remove', path: from },
    { op: 'add', path, value },
  ];
}

/**
 * Returns the target after all operations. Throws 400 for an invalid patch, and 422 for one that cannot be applied to
 * the target.
 */
export function jsonPatch(target: unknown, patch: unknown): unknown {
  if (!Array.isArray(patch)) throw badRequest('a JSON patch must be an array of operations');
  if (patch.length > OPERATIONS_LIMIT) {
    throw tooLarge(
      `The allowed maximum operations in a JSON patch is ${OPERATIONS_LIMIT}, got ${patch.length}`,
    );
  }
  const operations = patch.map(checkOperation);
  let document = structuredClone(target);
  let copied = 0;
  const spend = createSpend();
  for (const [index, operation] of operations.entries()) {
    const missing = unresolved(document, operation);
    if (missing !== undefined) {
      throw unprocessable(
        `operation ${index} of the JSON patch (${operation.op}): there is nothing at ${missing}`,
      );
    }
    if (operation.op === 'copy' || operation.op === 'move') {
      const value = valueAt(document, segmentsOf(operation.from));
      const what = `the value at ${operation.from}`;
      const { values } = checkShape(value, what, UNLIMITED, PATCHED_DEPTH_LIMIT);
      spend(values * (operation.op === 'copy' ? COPY_STEPS : 1));
      if (operation.op === 'copy') copied += JSON.stringify(value).length;
      if (copied > COPIED_LENGTH_LIMIT) {
        throw tooLarge(`the JSON patch copies more than ${COPIED_LENGTH_LIMIT} characters`);
      }
    }
    for (const step of stepsOf(document, operation)) {
      spend(shiftsOf(document, step) / SHIFTS_PER_STEP);
      try {
        // The `remove` step of a `move` may have changed the target of the operation's path.
        if (operation.op === 'move' && unresolved(document, step) !== undefined)
          throw new Error('its path no longer exists after the removal');
        document = fastJsonPatch.applyOperation(document, step, true, true, true).newDocument;
      } catch (error) {
        const why = (error as Error).message.split('\n', 1)[0]!;
        throw unprocessable(
          `operation ${index} of the JSON patch (${operation.op} ${operation.path}) cannot be applied: ${why}`,
        );
      }
    }
  }
  return document;
}
